package planner

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A job may draw more than its profile says. Miners make room for that first. If the jobs alone exceed a cap, the
// round counts them as measured, so that they slow down, wait or stop as under any other lack of power.

// overdrawTolerance is the share of a cap by which jobs may read above it, so that a sensor's noise stops none.
const overdrawTolerance workload.PPM = 10_000

// leaveRoomForOverdraw decides again under lower caps if the jobs' measured draw would break a cap.
func (r *Round) leaveRoomForOverdraw(solver solver) *Round {
	if r.Board.terms.capCuts != nil {
		return r
	}
	next := r.cutCaps(solver)
	if next == r {
		return r
	}
	return next.cutCaps(solver) // It may keep a job that the first round stopped, and so did not count.
}

// cutCaps returns a round that leaves room for this one's overdraw.
func (r *Round) cutCaps(solver solver) *Round {
	t := r.Board.terms
	t.capCuts = r.overdrawCuts()
	if t.capCuts == nil {
		return r
	}
	next := solver.again(r, t)
	if !next.placesJobsOf(r) { // Some miner earns more per watt. Protection comes second, as it shows in other jobs' reasons.
		t = t.keeping(slices.DeleteFunc(slices.Clone(r.Board.active), r.Stops))
		next = solver.again(r, t)
	}
	return r.choose(next, forLimits, next.placesJobsOf(r))
}

// overdrawCuts returns by how much each cap must fall in all, as far as the round's jobs still fit. It returns nil if no
// miner has to give way.
func (r *Round) overdrawCuts() map[zoneKey]int64 {
	b := r.Board
	excess := r.overdrawByZone()
	if excess == nil {
		return nil
	}
	withoutMiners := r.drawWithoutMiners()
	cuts, exceeds := map[zoneKey]int64{}, false
	maps.Copy(cuts, b.terms.capCuts)
	for z, limit := range b.headroom.capW {
		key := b.zones.list[z].key
		if cut := min(excess[z]-cuts[key], limit-withoutMiners[z]); cut > 0 {
			cuts[key] += cut
			exceeds = exceeds || r.draw[z] > limit-cut
		}
	}
	if !exceeds {
		return nil
	}
	return cuts
}

// drawWithoutMiners returns the planned draw of each zone if its miners rested.
func (r *Round) drawWithoutMiners() []int64 {
	b := r.Board
	draw := slices.Clone(b.headroom.idle)
	for _, devices := range r.Jobs {
		for _, i := range devices {
			ci := b.inventory.units[i].class
			b.addToZones(draw, ci, r.watts(i)-b.inventory.classes[ci].idle.Watts)
		}
	}
	return draw
}

// overdrawByZone sums what each zone's jobs will draw beyond the plan. It returns nil without a cap or an excess.
func (r *Round) overdrawByZone() []int64 {
	b := r.Board
	if !slices.ContainsFunc(b.headroom.capW, func(limit int64) bool { return limit >= 0 }) {
		return nil
	}
	excess := b.excluded.overdrawByZone()
	for pos, devices := range r.Jobs {
		if len(devices) == 0 || !b.inventory.mayBeMeasured(b.offering.entries[pos], devices) {
			continue
		}
		j, o := b.offering.entries[pos].job, r.offerOf(pos)
		mean := b.measuredDraw(j, b.inventory.states[devices[0]].Model)
		if mean == 0 {
			continue
		}
		for _, i := range devices {
			ci, d := b.inventory.units[i].class, b.inventory.states[i]
			step := b.paces.step(ci, o.flex, o.money.Unpriced())
			if b.paces.bounds(ci, step) {
				continue // The power limit keeps the job to the plan.
			}
			c := &b.inventory.classes[ci]
			watts := max(underLimit(mean, step.Cap).AtMeter(c.pue)+c.nodeRise, r.watts(i))
			if d.Assigned.Job == j.ID && d.JobDraw() > 0 {
				watts = d.JobDraw().AtMeter(c.pue) + c.nodeRise
			}
			b.addToZones(excess, ci, watts-r.watts(i))
		}
	}
	if slices.Max(excess) <= 0 {
		return nil
	}
	return excess
}

// overdrawByZone sums what the jobs outside the decision draw beyond their orders.
func (as *excluded) overdrawByZone() []int64 {
	excess := make([]int64, len(as.zones.list))
	for _, at := range as.positions {
		watts := as.overdraw(as.refs[at])
		for z := as.survey.findings[at].key.zone; watts != 0 && z != decide.None; z = as.zones.parent[z] {
			excess[z] += watts
		}
	}
	return excess
}

// overdraw returns what the job on an excluded device draws beyond its order, unless that job ends.
func (as *excluded) overdraw(d *state.Device) int64 {
	if _, ends := as.ends[d.Assigned.Job]; ends || d.JobDraw() == 0 {
		return 0
	}
	return power.Overdraw(d, as.rate(*d))
}

// fitMeasuredJobs decides again by the jobs' measured draw if they would break a cap even without miners.
func (r *Round) fitMeasuredJobs(solver solver) *Round {
	t := solver.first.terms
	if t.measured || !r.Board.View.Has(state.FeaturePeakDraw) || !r.jobsExceedCap() {
		return r
	}
	t.measured = true
	next := solver.again(r, t)
	if len(next.startingJobs()) == 0 && len(next.StoppedJobs()) > 0 { // No job may stop for a miner's sake.
		stopsInBoth := func(id workload.JobID) bool { return r.Stops(id) && next.Stops(id) }
		kept := solver.again(r, t.keeping(slices.DeleteFunc(slices.Clone(r.Board.active), stopsInBoth)))
		next = next.choose(kept, forLimits, len(kept.StoppedJobs()) < len(next.StoppedJobs()))
	}
	return r.choose(next, forLimits, true)
}

// jobsExceedCap reports whether the measured draw of the round's jobs clearly breaks a cap.
func (r *Round) jobsExceedCap() bool {
	b, excess := r.Board, r.overdrawByZone()
	if excess == nil {
		return false
	}
	for z, planned := range r.drawWithoutMiners() {
		zone := b.zones.list[z]
		limit := zone.capW + overdrawTolerance.Of(zone.capW, workload.Down)
		if zone.capW >= 0 && excess[z] > 0 && undecided(b.inventory.account.byZone[z])+planned+excess[z] > limit {
			return true
		}
	}
	return false
}

// mayBeMeasured reports whether measuredDraw could know a job's draw. It looks nothing up.
func (s *inventory) mayBeMeasured(e *jobEntry, devices []int) bool {
	return e.hasPeakDraw || slices.ContainsFunc(devices, func(i int) bool { return s.like(i).Draw > 0 })
}

// measuredDraw returns what a job draws on one device of a model at full speed, or 0 if that is unknown. A slowed or
// stopped job counts by its last peak, or it would resume by its profile and break the cap again.
func (b *base) measuredDraw(j *state.Job, model workload.ModelName) workload.BoardWatts {
	for _, a := range slices.Backward(j.Attempts) {
		watts := cmp.Or(b.View.MeanDraw(a), a.PeakDraw)
		if watts > 0 && len(a.Devices) > 0 && b.View.Devices.At(a.Devices[0]).Model == model {
			return watts
		}
	}
	return 0
}

// measuredDrawIn is measuredDraw for one class. A gang may draw more there than its mean, and so break a rack's cap.
func (ps *paces) measuredDrawIn(j *state.Job, ci int) workload.BoardWatts {
	s := ps.inventory
	var inClass []workload.DeviceID
	if a, _ := j.Current(); a.Phase == workload.Running {
		for _, id := range a.Devices {
			if i, inside := s.place(id); inside && s.units[i].class == ci {
				inClass = append(inClass, id)
			}
		}
	}
	return cmp.Or(ps.View.MeanDrawOf(inClass), ps.measuredDraw(j, s.classes[ci].key.model))
}

// jobMoney is training for one job, whose measured draw counts if the terms say so.
func (ps *paces) jobMoney(j *state.Job, ci int) (market.Money, bool) {
	flex := ps.flexOf(j.Spec)
	money, trains := ps.training(ci, ps.payerOf(j), flex)
	if !trains || !ps.terms.measured {
		return money, trains
	}
	if step := ps.step(ci, flex, money.Unpriced()); !ps.bounds(ci, step) {
		c := &ps.inventory.classes[ci]
		money.Watts = max(money.Watts, underLimit(ps.measuredDrawIn(j, ci), step.Cap).AtMeter(c.pue)+c.nodeRise)
	}
	return money, trains
}

// overdraw returns the watts that jobMoney has added on every device of a job's segments. A floor must not count them. It
// would prefer the hungrier of two jobs, and the next round, which goes by the profiles, would undo that.
func (ps *paces) overdraw(j *state.Job, segments []segment) int64 {
	if !ps.terms.measured {
		return 0
	}
	least := int64(math.MaxInt64)
	for _, s := range segments {
		profile, _ := ps.training(s.class, ps.payerOf(j), ps.flexOf(j.Spec))
		least = min(least, s.money.Watts-profile.Watts)
	}
	return max(least, 0)
}
