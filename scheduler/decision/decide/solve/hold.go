package solve

import (
	"cmp"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// hold keeps the previous plan when it is still allowed and the bound at the old
// prices proves it within Policy.HoldGapPPM. Jobs that arrived are inserted
// first, at those prices; where one that should run finds no room the round is
// not held. Where anything came or went, those that wait start as far as there is
// room: one job is little beside a large fleet, and would wait for as long as the
// plan is held. The Warm is nil when the plan is what it was.
func hold(in *instance, w *start) (decide.Result, *Warm, bool) {
	s := newState(in)
	if !w.whole || !s.load(&w.plan) {
		return decide.Result{}, nil, false
	}
	duals, tree := cloneDuals(&w.duals), w.tree
	if in.p.Policy.MaxMoves > 0 {
		// Far from the best plan is what counts, not from the best next step: a fleet
		// that may move little is always close to that.
		duals.Moves, tree = 0, nil
	}
	in.repair(&duals)
	came := s.waiting(func(j int) bool { return in.p.Jobs[j].Arrived || w.fresh != nil && w.fresh[j] })
	var arrived []candidate
	if len(came) > 0 {
		arrived = in.paying(came, in.billsAt(&duals))
	}
	stage := decide.StageHeld
	if len(arrived) > 0 && !insertAll(s, arrived) {
		return decide.Result{}, nil, false
	}
	if w.eased || len(arrived) > 0 {
		s.fill(nil)
		stage = decide.StageImproved
	}
	short := s.shorts()
	for t, v := range short {
		if v > w.short(t) {
			return decide.Result{}, nil, false
		}
	}
	if anyPositive(short) && w.roomier(in) {
		return decide.Result{}, nil, false
	}
	bound := in.bound(&duals, short)
	if len(tree) == 0 && bound > in.base+s.value && share(bound-in.base-s.value, in.turnover(s)) > in.p.Policy.HoldGapPPM {
		return decide.Result{}, nil, false // before anything is reported
	}
	// Parked devices that would gain start at once, however little they are beside the fleet.
	before := s.value
	if s.fill(nil); s.value != before {
		stage = decide.StageImproved
	}
	if (w.eased || len(came) > 0) && s.letIn(&duals, in.awaits) {
		s.fill(nil)
		stage = decide.StageImproved
	}
	if s.stopsSpan() { // Only a full round may decide that.
		return decide.Result{}, nil, false
	}
	if stage == decide.StageImproved {
		s.compactSpans()
		s.firstComeFirst()
	}
	if now := s.shorts(); !slices.Equal(now, short) {
		short, bound = now, in.bound(&duals, now)
	}
	r := report(in, s, &duals, bound, nil, short, stage, false)
	if far := r.Stage != decide.StageOptimal && r.GapPPM > in.p.Policy.HoldGapPPM; far && len(tree) > 0 {
		r = report(in, s, &duals, bound, cloneTree(tree), short, stage, false)
	}
	if r.Stage != decide.StageOptimal && r.GapPPM > in.p.Policy.HoldGapPPM {
		return decide.Result{}, nil, false
	}
	if stage == decide.StageHeld {
		return r, nil, true
	}
	next := store(in, duals, &r.Plan, short, w.tree)
	next.s.Basis, next.s.Settled = w.basis().named(in), w.settled
	return r, next, true
}

// billsAt prices all kinds.
func (in *instance) billsAt(d *decide.Duals) *kindBills {
	moves := int64(0)
	if in.p.Policy.MaxMoves > 0 {
		moves = d.Moves
	}
	return in.priceKinds(d, in.zonePrices(d), moves)
}

// waiting lists the jobs without an offer that may be asked about.
func (s *state) waiting(asked func(j int) bool) []int {
	var list []int
	for j, f := range s.offer {
		if f == decide.None && !s.in.must[j] && asked(j) {
			list = append(list, j)
		}
	}
	return list
}

// paying lists those of the jobs that pay at the given prices: the ones that pay most
// per device first, each with its best offers.
func (in *instance) paying(jobs []int, bills *kindBills) []candidate {
	p := in.p
	var pay []candidate
	for _, j := range jobs {
		var list []scored
		tenant, out := float64(bills.tenant(j)), float64(in.out[j])
		for f := in.offLo[j]; f < in.offLo[j+1]; f++ {
			k := &bills.quick[in.kind[f]]
			v := float64(in.value[f]) + k.exact + float64(k.watt*float64(in.offW[f])) - float64(k.width*tenant)
			if in.wide != nil {
				v, _ = bills.about(f, tenant)
			}
			if v > out { // not of kind 0
				list = append(list, scored{f, v - out})
			}
		}
		if len(list) == 0 {
			continue
		}
		slices.SortStableFunc(list, func(a, b scored) int { return cmp.Compare(b.v, a.v) })
		c := candidate{job: j, rank: list[0].v / float64(p.Offers[list[0].f].Width)}
		for _, x := range list[:min(len(list), leadOffers)] {
			c.offers = append(c.offers, x.f)
		}
		pay = append(pay, c)
	}
	slices.SortStableFunc(pay, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(b.rank, a.rank), cmp.Compare(p.Jobs[b.job].Priority, p.Jobs[a.job].Priority))
	})
	return pay
}

// insertAll puts every candidate on one of its offers, in place of miners or, if
// need be, of jobs, where that earns more; it stops at the first that finds none.
func insertAll(s *state, list []candidate) bool {
	im := newImprover(s, math.MaxInt64)
	s.undo = true
	defer func() { s.undo, s.log = false, nil }()
	for _, c := range list {
		enters := func(evict bool) bool {
			return slices.ContainsFunc(c.offers, func(f int) bool {
				return im.trial(func() bool { return im.insert(c.job, f, evict) })
			})
		}
		if !enters(false) && !enters(true) {
			return false
		}
		s.log = s.log[:0]
	}
	return true
}

// letIn starts waiting jobs that bring more than the devices without a job do today,
// and reports whether there were any. The old price of a class may be that of a job
// that has ended, or of a coin that has fallen.
func (s *state) letIn(d *decide.Duals, asked func(job int) bool) bool {
	in := s.in
	waiting := s.waiting(asked)
	if len(waiting) == 0 {
		return false
	}
	now, free := cloneDuals(d), make([]int64, len(d.Class))
	for c := range free {
		free[c] = s.availableDevices(c)
		if free[c] > 0 {
			now.Class[c] = 0
		}
	}
	least := in.leastWatts(waiting)
	for z, limit := range in.capZ {
		if s.usedW[z]+least <= limit { // The price may be that of a miner which does not fit.
			now.Zone[z] = 0
		}
	}
	in.repair(&now)
	bills := in.billsAt(&now)
	for i := range in.kinds[1:] {
		if k := &in.kinds[i+1]; k.span == nil && k.width > free[k.class] {
			bills.kinds[i+1].exact, bills.quick[i+1].exact = math.Inf(-1), math.Inf(-1)
		}
	}
	im := newImprover(s, math.MaxInt64)
	s.undo = true
	defer func() { s.undo, s.log = false, nil }()
	some := false
	for _, c := range in.paying(waiting, bills) {
		some = slices.ContainsFunc(c.offers, func(f int) bool {
			return im.trial(func() bool { return im.insert(c.job, f, false) })
		}) || some
	}
	return some
}

// leastWatts returns the least that an offer of some jobs adds to the draw.
func (in *instance) leastWatts(jobs []int) int64 {
	least := int64(math.MaxInt32)
	for _, j := range jobs {
		for f := in.offLo[j]; f < in.offLo[j+1]; f++ {
			least = min(least, in.offW[f])
		}
	}
	return least
}
