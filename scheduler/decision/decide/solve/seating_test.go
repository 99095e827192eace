package solve

import (
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/test/testenv"
)

// seatingOf is a search at the prices that reseat would start with.
func seatingOf(t *testing.T, p *decide.Problem) (*ladder, *seating) {
	t.Helper()
	in := compile(p)
	l := &ladder{in: in, g: newPricer(in), b: withDefaults(decide.Budget{})}
	l.warmUp()
	l.first()
	l.serveTiers()
	if !l.relax() {
		t.Fatal("the relaxation was not solved")
	}
	lead, price := l.leads()
	r := newRemining(l)
	s, ok := r.best(l.s)
	if !ok {
		t.Fatal("the mining was not solved")
	}
	l.offer(s)
	return l, newSeating(l.s, r.x.g, lead, price)
}

// checkSeating recomputes all that a seating keeps count of and its limits.
func checkSeating(t *testing.T, h *seating) {
	t.Helper()
	in, p := h.in, h.in.p
	room, quota, place, watts := make([]int64, len(p.Classes)), make([]int64, p.Tenants), make([]int64, len(in.places)), make([]int64, len(p.Zones))
	for c := range room {
		room[c] = in.awake[c]
	}
	for k, n := range in.lock {
		room[p.Mining[k].Class] -= n
	}
	for i, r := range in.places {
		place[i] = r.limit
	}
	for x := range quota {
		quota[x] = decide.MaxScalar
		for _, r := range in.tenRow[x] {
			quota[x] = min(quota[x], p.Rows[r].Limit)
		}
	}
	value := int64(0)
	for j, f := range h.at {
		if f == decide.None {
			if in.must[j] {
				t.Errorf("job %d has to run and does not", j)
			}
			continue
		}
		o := p.Offers[f]
		if o.Job != j || !in.usable[f] || in.must[j] && f != p.Jobs[j].Current {
			t.Errorf("job %d runs offer %d", j, f)
		}
		value += h.gain[f]
		room[o.Class] -= o.Width
		quota[p.Jobs[j].Tenant] -= o.Width
		for _, u := range in.placesAt(f) {
			place[u.row] -= u.n
		}
		for _, z := range in.above[o.Class] {
			watts[z] += in.offW[f]
		}
		if !slices.Contains(h.runs[o.Class], f) {
			t.Errorf("offer %d is not listed with its class", f)
		}
	}
	for c, n := range room {
		value += h.earns(c, n)
		if in.gangs[c] && !in.packs(c, h.runs[c]) {
			t.Errorf("the jobs of class %d do not fit its nodes", c)
		}
	}
	for _, n := range slices.Concat(room, quota, place) {
		if n < 0 {
			t.Error("a class, a contract or a place is used twice")
		}
	}
	for z, w := range watts {
		if in.capZ[z] >= 0 && w > in.capZ[z] {
			t.Errorf("zone %d draws %d of %d watts", z, w, in.capZ[z])
		}
	}
	if !slices.Equal(room, h.room) || !slices.Equal(quota, h.quota) || !slices.Equal(place, h.place) || !slices.Equal(watts, h.watts) || value != h.value {
		t.Errorf("the count is off: value %d, want %d", h.value, value)
	}
}

func TestSeatingKeepsItsLimitsAndItsCount(t *testing.T) {
	gained := 0
	for seed := range uint64(6) {
		p := Generate(100+20*int(seed), 20+5*int(seed), Shapes[seed%2], seed+1)
		if seed >= 3 { // as in a later round: some run, some have to, some miners are locked
			r, _ := Solve(&p, nil, Quick)
			p = follow(p, &r)
		}
		_, h := seatingOf(t, &p)
		checkSeating(t, h)
		h.choose(1e15)
		before := h.value
		rng := splitmix(seed)
		h.run(200_000, &rng)
		checkSeating(t, h)
		if h.value < before {
			t.Errorf("seed %d: ends with %d, began with %d", seed, h.value, before)
		}
		if h.value > before {
			gained++
		}
	}
	if gained < 2 {
		t.Errorf("the search gained on %d of 6 fleets", gained)
	}
}

// follow is the problem of the round after a plan.
func follow(p decide.Problem, r *decide.Result) decide.Problem {
	p.Jobs, p.Mining = slices.Clone(p.Jobs), slices.Clone(p.Mining)
	for j, f := range r.Plan.Jobs {
		p.Jobs[j].Current = f
		p.Jobs[j].Protected = f != decide.None && j%5 == 0
	}
	for k, c := range r.Plan.Cells {
		p.Mining[k].Current = c.Keep + c.Enter
		p.Mining[k].Locked = p.Mining[k].Current / 3
	}
	return p
}

// seat finds what looking at all sets of the class finds.
func TestSeatAgainstEnumeration(t *testing.T) {
	compared, gained := 0, 0
	for seed := range uint64(24) {
		p := Generate(60, 14, ShapeDefault, seed+1)
		if seed%2 == 1 {
			r, _ := Solve(&p, nil, Quick)
			p = follow(p, &r)
		}
		_, h := seatingOf(t, &p)
		h.choose(1e15)
		for c := range p.Classes {
			// Jobs of other classes stay there: with two taken from one class, what
			// each is worth there depends on the other.
			var mine []int
			for _, f := range h.cands[c] {
				if at := h.at[p.Offers[f].Job]; at == decide.None || p.Offers[at].Class == c {
					mine = append(mine, f)
				}
			}
			if len(mine) == 0 || len(mine) > 14 {
				continue
			}
			all := h.cands[c]
			h.cands[c] = mine
			for _, f := range slices.Clone(h.runs[c]) { // else there is hardly anything to gain
				if j := p.Offers[f].Job; !h.in.must[j] && j%2 == 0 {
					h.move(j, decide.None)
				}
			}
			want := h.value
			mark := len(h.log)
			for _, f := range slices.Clone(h.runs[c]) {
				if j := p.Offers[f].Job; !h.in.must[j] {
					h.move(j, decide.None)
				}
			}
			for mask := range 1 << len(mine) {
				inner := len(h.log)
				ok := true
				for i, f := range mine {
					if mask>>i&1 == 1 {
						ok = ok && h.at[p.Offers[f].Job] == decide.None
						if ok {
							h.move(p.Offers[f].Job, f)
						}
					}
				}
				ok = ok && h.powered(c) && h.room[c] >= 0 && (!h.in.gangs[c] || h.in.packs(c, h.runs[c])) &&
					!slices.ContainsFunc(slices.Concat(h.place, h.quota), func(n int64) bool { return n < 0 })
				if ok {
					want = max(want, h.value)
				}
				h.back(inner)
			}
			h.back(mark)
			before := h.value
			if h.seat(c, false) {
				gained++
			}
			if h.value < before {
				t.Fatalf("seed %d class %d: seating lost %d", seed, c, before-h.value)
			}
			if h.value != want && h.set.steps > 0 {
				t.Fatalf("seed %d class %d: seated for %d, the best set is worth %d", seed, c, h.value, want)
			}
			compared++
			h.cands[c] = all
		}
	}
	if compared < 40 || gained < 5 {
		t.Errorf("%d classes compared, %d with something to gain", compared, gained)
	}
}

// The mining of remining keeps what was promised and all limits, earns no less,
// and no more than its program says.
func TestReminingIsLegalAndNoWorse(t *testing.T) {
	better := 0
	for seed := range uint64(12) {
		p := Generate(200, 30, Shapes[seed%3], seed+1)
		r, _ := Solve(&p, nil, Quick)
		p = follow(p, &r)
		rng := splitmix(seed)
		for range 5 {
			p = coinTick(p, &rng)
		}
		in := compile(&p)
		l := &ladder{in: in, g: newPricer(in)}
		l.g.run(40, 0.15, 0.0005)
		s := greedy(in, l.g, l.g.candidates(1))
		rm := newRemining(l)
		out, ok := rm.best(s)
		if !ok {
			t.Fatalf("seed %d: not solved", seed)
		}
		if out.value > s.value {
			better++
		}
		if !out.legal() || out.value < s.value && slices.Equal(out.shorts(), s.shorts()) {
			t.Errorf("seed %d: worth %d, was %d", seed, out.value, s.value)
		}
		if top := rm.x.value - float64(in.base); !anyPositive(s.shorts()) && float64(out.value) > top+float64(1e-6*top) {
			t.Errorf("seed %d: worth %d, the program says %.0f", seed, out.value, top)
		}
		if !slices.Equal(out.offer, s.offer) {
			t.Errorf("seed %d: jobs were moved", seed)
		}
		for k, n := range in.lock {
			if out.count[k] < n {
				t.Errorf("seed %d: cell %d keeps %d of %d locked", seed, k, out.count[k], n)
			}
		}
		done := newState(in)
		pl := out.plan()
		if !done.load(&pl) || done.value != out.value {
			t.Errorf("seed %d: the plan cannot be loaded again", seed)
		}
	}
	if better == 0 {
		t.Error("nothing was ever gained")
	}
}

// Small fleets are solved to half a percent: of fleets on which nothing was tuned
// most are, and this test would notice a search that no longer searches.
func TestSmallFleetsAreSolvedClosely(t *testing.T) {
	for _, c := range []struct {
		devices, jobs int
		seed          uint64
	}{{1000, 120, 9}, {2000, 200, 1}}[:testenv.Size[uint64](1, 2)] {
		p := Generate(c.devices, c.jobs, ShapeDefault, c.seed)
		p.Policy.HoldGapPPM = 0
		r, w := Solve(&p, nil, decide.Budget{})
		mustVerify(t, &p, &r)
		if r.GapPPM > 2500 {
			t.Errorf("%d devices, seed %d: gap %d ppm", c.devices, c.seed, r.GapPPM)
		}
		rng := splitmix(1)
		q := coinTick(p, &rng)
		r, _ = Solve(&q, w, decide.Budget{})
		mustVerify(t, &q, &r)
		if r.GapPPM > 2500 {
			t.Errorf("%d devices, seed %d: gap %d ppm after a tick", c.devices, c.seed, r.GapPPM)
		}
	}
}
