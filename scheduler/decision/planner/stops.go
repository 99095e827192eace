package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// maxBackoffDoublings bounds the back-off from targets at 32 horizons.
const maxBackoffDoublings = 5

// stop is the cause for which a running job may lose its devices, and the reason that people read.
type stop struct {
	cause state.StopCause
	why   workload.Reason
}

// stopCheck examines the victims of one round.
type stopCheck struct {
	*Round
	*stopSearch
	successors []workload.JobID
	keptDraw   []int64
	dwells     bool // A miner may have its power only by its dwell, which yields to a pinned job.
	// row is the row that the round misses by less than a plan without stops, or nil.
	row *servedRow
	// longRun is the trial of wouldResume, or nil until a victim needs it.
	longRun *Round
}

// mayStop is the whole rule by which a round stops a running job. The solver only proposes victims.
func (c *stopCheck) mayStop(id workload.JobID) (stop, bool) {
	if why, exceeds := c.exceedsLimit(id); exceeds {
		return stop{state.StopLimit, why}, true
	}
	e := c.first.entryOf(id)
	switch {
	case c.isOutranked(e) && !c.takesGuaranteedRoom(e) && !c.wouldResume(e):
		taker := cmp.Or(cmp.Or(c.takersOf(*e.attempt)...), c.successors[0])
		return stop{state.StopRank, preemptedBy(workload.FigForJob.Of(int64(taker)))}, true
	case len(c.successors) == 0 && c.losesMoney(id):
		return stop{state.StopPrice, preemptedBy(workload.FigBid.Of(e.claim.bid))}, true
	case c.row != nil && c.row.cause != "" && !c.backsOff(e, c.row):
		return c.row.stop, true
	}
	return stop{}, false
}

// preemptedBy returns the reason of a stop. Every cause has the code PREEMPTED, from which Slurm's job state follows.
func preemptedBy(figures ...workload.Figure) workload.Reason {
	return workload.Why(workload.CodePreempted, figures...)
}

func (b *Board) preemptedByCap(zone int) workload.Reason {
	return preemptedBy(b.whyCapped(zone).Without(workload.FigLoweredSince, workload.FigUntil).Figures...)
}

// exceedsLimit reports whether a victim could not go on beside the jobs that stay, even if nothing started or mined.
func (c *stopCheck) exceedsLimit(id workload.JobID) (workload.Reason, bool) {
	b := c.Board
	pos, offered := b.offering.jobAt[id]
	if !offered { // An exchange has taken it.
		return workload.Reason{}, false
	}
	segments := b.Problem.SegmentsOf(b.Problem.Jobs[pos].Current)
	for _, s := range segments {
		if class := &b.inventory.classes[s.Class]; class.key.noTrain {
			return class.whyNoTrain, true
		}
	}
	if why, zone := b.whyNoPower(b.View.Jobs.Ref(id), segments, c.keptDraw); why.Code == workload.CodeCap {
		return b.preemptedByCap(zone), true
	}
	for i, row := range b.Problem.Rows {
		if row.Kind == decide.RowTenant && row.Tenant == b.Problem.Jobs[pos].Tenant && c.keptDevicesWith(pos) > row.Limit {
			return b.rows[i].whyPreempts(), true
		}
	}
	return workload.Reason{}, false
}

// keep adds a victim to the jobs whose power exceedsLimit counts.
func (c *stopCheck) keep(id workload.JobID) {
	b := c.Board
	pos, offered := b.offering.jobAt[id]
	if !offered {
		return
	}
	for _, s := range b.Problem.SegmentsOf(b.Problem.Jobs[pos].Current) {
		b.addToZones(c.keptDraw, s.Class, s.WattsMeter-s.Width*b.Problem.Classes[s.Class].IdleWatts)
	}
}

// keptDevicesWith counts the devices of a victim, and of the running jobs that its tenant keeps.
func (c *stopCheck) keptDevicesWith(victim int) (devices int64) {
	entries := c.Board.offering.entries
	for pos, e := range entries {
		if e.tenant == entries[victim].tenant && (pos == victim || len(c.Jobs[pos]) > 0) {
			devices += int64(e.width)
		}
	}
	return devices
}

// isOutranked reports whether all starts of the round outrank a victim, and run for long enough to repay the stop.
// A start on other devices counts too, as it may have taken those that the true successor could have had.
func (c *stopCheck) isOutranked(victim *jobEntry) bool {
	b, defence := c.first, c.first.queue.runningRank(victim)
	return len(c.successors) > 0 && !slices.ContainsFunc(c.successors, func(id workload.JobID) bool {
		e := b.entryOf(id)
		borrows := len(c.devicesOf(id)) > max(narrowest(e.job.Spec.Gang), c.Board.queue.maxWidths[id])
		rank := b.waitingRank(e, b.queue.owed[id] && !borrows)
		return !rank.outranks(defence) || rank.payback < c.Board.payback()
	})
}

// takesGuaranteedRoom reports whether an elastic victim would return within its guarantee, and stop a successor for that.
func (c *stopCheck) takesGuaranteedRoom(victim *jobEntry) bool {
	b, owed, spec := c.Board, c.first.queue.owed, &victim.job.Spec
	tenant, width := b.Policy.Tenant(victim.tenant), narrowest(spec.Gang)
	if tenant == nil || width == victim.width || slices.ContainsFunc(c.successors, func(id workload.JobID) bool { return owed[id] }) {
		return false
	}
	left, room := tenant.Guarantee, b.inventory.classSizes()
	for pos, e := range b.offering.entries {
		if owed[e.id] && e.tenant == victim.tenant {
			left -= len(c.Jobs[pos])
		}
		if owed[e.id] || c.starts(pos) {
			for _, i := range c.Jobs[pos] {
				room[b.inventory.units[i].class]--
			}
		}
	}
	return width <= left && !slices.ContainsFunc(b.inventory.groups, func(g placementGroup) bool {
		return b.inventory.trainsOn(spec, g) && g.sum(room) >= width
	})
}

// losesMoney reports whether mining or rest nets more with a victim's devices, or with its power where that is scarce.
func (c *stopCheck) losesMoney(id workload.JobID) bool {
	b := c.Board
	pos, offered := b.offering.jobAt[id]
	if !offered || b.offering.entries[pos].claim.unpriced || c.wouldBeReplaced(pos) {
		return false
	}
	job := b.Problem.Jobs[pos]
	if int64(b.gainOf(job.Current))+workload.MulDiv(job.KillMicro, 60, b.horizonMinutes(), workload.Down) < 0 {
		return true
	}
	if c.row != nil {
		return false
	}
	if site, e := b.inventory.classes[b.Problem.Offers[job.Current].Class].site, b.offering.entries[pos]; b.pricesPower(site) {
		// The price of a peak or a quota is a forecast, which drifts with the clock. The grid's offer is a fact.
		backsOff := b.sites.byName[site].offer.name == "" && !b.terms.later && b.resumedLately(e)
		return !backsOff && !c.minesForRow(e)
	}
	return !c.dwells && !b.outbidsMiners(job.Current, map[int64]int64{})
}

// minesForRow reports whether a victim's device would mine under a target or floor. Its stop then only serves that row more
// cheaply, and no price would forbid its restart.
func (c *stopCheck) minesForRow(e *jobEntry) bool {
	for i := range c.Board.inventory.devicesOfJob(e) {
		if c.Placed.Uses[i].Kind == decide.UseMining {
			return slices.ContainsFunc(c.Board.Problem.Rows, steers)
		}
	}
	return false
}

// wouldBeReplaced reports whether a victim counts for a minimum that would start the next job at a loss, or that may just
// have started this one again. A price then forbids no restart, so such stops would not end.
func (c *stopCheck) wouldBeReplaced(pos int) bool {
	b, e := c.Board, c.Board.offering.entries[pos]
	f := b.Problem.Jobs[pos].Current
	zone := b.Problem.Classes[b.Problem.Offers[f].Class].Zone
	for i, row := range b.Problem.Rows {
		counts := row.Kind == decide.RowPower && b.zones.below(zone, row.Zones[0]) || b.rows[i].goal != nil && b.countsOffer(b.countedBy(i), f)
		if counts && row.Sense == decide.AtLeast {
			resumed := !b.terms.later && b.resumedLately(e) && b.Now < e.attempt.Created+b.horizon()
			return resumed || c.compareShort(c.proposed) > 0
		}
	}
	return false
}

// backsOff reports whether a job is safe from a row. It also is if it would stop in the place of a lower rank that backs
// off, as it would then take that job's devices.
func (s *stopSearch) backsOff(e *jobEntry, row *servedRow) bool {
	b := s.first
	if row.cause != state.StopTarget || b.terms.later {
		return false
	}
	return b.resumedLately(e) || slices.ContainsFunc(s.spared, b.waitingRank(e, b.queue.owed[e.id]).outranks)
}

// resumedLately reports whether a preempted job has resumed within its back-off, under the present policy and floors.
func (b *base) resumedLately(e *jobEntry) bool {
	v, a, earlier := b.View, e.attempt, e.job.Attempts[:len(e.job.Attempts)-1]
	if len(earlier) == 0 || !earlier[len(earlier)-1].Preempted {
		return false
	}
	if !v.Has(state.FeaturePolicyIndex) || v.PolicyIndex > uint64(a.Epoch) || b.written != v.Policy {
		return false
	}
	stops := 0
	for i := range earlier {
		if earlier[i].StopCause() == state.StopTarget {
			stops++
		}
	}
	site := v.Devices.Ref(a.Devices[0]).Site
	until := a.Created.Add(b.Cluster.Horizon << min(max(stops-1, 0), maxBackoffDoublings))
	return b.Now < until && slices.Equal(Floors(b.Policy.Set, site, a.Created), Floors(b.Policy.Set, site, b.Now))
}

// servedRow is a quota, floor or target that stops bring closer. Its cause is empty if that is not worth a stop.
type servedRow struct{ stop }

// rowServed returns the strongest row that the round misses by less than one in which its victims stay, or nil.
func (r *Round) rowServed(stay *Round) (served *servedRow) {
	b := stay.Board
	byTier := func(x, y decide.TargetReport) int { return b.Problem.Rows[x.Row].Tier - b.Problem.Rows[y.Row].Tier }
	for _, t := range slices.SortedStableFunc(slices.Values(stay.Result.Targets), byTier) {
		n, twin := b.rows[t.Row], r.Board.twinOf(b.rows[t.Row])
		at := slices.IndexFunc(r.Result.Targets, func(own decide.TargetReport) bool { return own.Row == twin })
		if at < 0 || !steers(b.Problem.Rows[t.Row]) {
			continue
		}
		short := r.shortBeside(r.Result.Targets[at], stay)
		gain := stay.shortBeside(t, r) - short
		switch {
		case gain <= 0:
		case b.isPace(n), n.isMovingFloor() && gain <= r.floorDeadband(stay, short == 0):
			served = &servedRow{}
		case n.kind == config.KindSite, n.pacesJobs():
			return &servedRow{stop{state.StopLimit, n.whyPreempts()}}
		default:
			return &servedRow{stop{state.StopTarget, n.whyPreempts()}}
		}
	}
	return served
}

// isMovingFloor reports whether a row asks for watts whose amount follows a meter or a period's pace.
func (n rowName) isMovingFloor() bool {
	return n.kind == config.KindCalendar || n.sense == decide.AtLeast && n.goal != nil && n.goal.period != nil && n.goal.draws != nil
}

// steers reports whether a row may ask for a stop that money would not.
func steers(row decide.Row) bool {
	return row.Kind != decide.RowTenant && row.Kind != decide.RowPreempt
}

// floorDeadband returns the millionths of a watt that a floor must gain by the stops which another round spares.
// Less would follow each meter reading.
func (r *Round) floorDeadband(stay *Round, met bool) int64 {
	var watts int64
	for _, id := range r.preempted() {
		for _, i := range stay.devicesOf(id) {
			watts += stay.watts(i)
		}
	}
	if met {
		return watts * int64(drawDeadband)
	}
	return watts * int64(workload.One/2)
}

func (n rowName) whyPreempts() workload.Reason {
	return preemptedBy(workload.FigRule.Of(config.Key{Kind: n.kind, Name: n.name}.String()))
}
