package planner

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The solver's sum does not say which start needs which stop. If mayStop refuses a victim, narrower trials find the
// stops that have a cause, and the last solve pins all other jobs.

// maxRanksTried bounds the ranks for which one round seeks victims.
const maxRanksTried = 4

// stopTerms narrow a problem to one cause.
type stopTerms struct {
	// successors may stop jobs, and get no more than their guarantees cover. With exclusive, no other job starts.
	successors map[workload.JobID]bool
	exclusive  bool
	payback    workload.Instant // It replaces the horizon for lost work, unless it is 0.
	// leastWidths starts elastic jobs at their narrowest.
	leastWidths bool
	// fewestStops puts the number of stops after the targets, and before money.
	fewestStops bool
	// opensNewJobs lifts the protection of jobs that start, or are within their dwell.
	opensNewJobs bool
	// overLimit holds the jobs that a limit stops. If they stayed protected, the solver would lift every protection under that limit.
	overLimit map[workload.JobID]bool
}

// successorRule defers the other jobs of a trial to the next round. They keep their holds.
var successorRule = startRule{
	checkJob: func(f *startFilter, r startRequest) (workload.Reason, bool) {
		return workload.Why(workload.CodeQueue), f.terms.exclusive && !r.waits && !f.terms.successors[r.job.ID]
	},
}

type stopSearch struct {
	solver
	proposed *Round
	allowed  map[workload.JobID]stop
	spared   []stopRank // A target would take these jobs, but they back off or are too new.
}

// checkStops returns a round in which every stop has a cause.
func (r *Round) checkStops(solver solver) *Round {
	if len(r.preempted()) == 0 || solver.first.terms.movable {
		return r
	}
	s := &stopSearch{solver: solver, proposed: r, allowed: map[workload.JobID]stop{}}
	for _, e := range solver.first.activeJobs {
		if b := solver.first; e.runs && b.resumedLately(e) && (r.Stops(e.id) || b.isNew(e)) {
			s.spared = append(s.spared, b.queue.runningRank(e))
		}
	}
	result := *s.search()
	forced, _ := s.causes(&result, nil)
	maps.Copy(s.allowed, forced)
	result.stops = s.allowed
	return &result
}

func (s *stopSearch) search() *Round {
	r := s.proposed
	var pinned *Round
	var row *servedRow
	if slices.ContainsFunc(r.Board.Problem.Rows, steers) {
		check := s.check(r, nil)
		pinned = s.try(stopTerms{}, func(e *jobEntry) bool {
			_, exceeds := check.exceedsLimit(e.id)
			return exceeds && r.Stops(e.id)
		})
		row = r.rowServed(pinned)
	}
	if row != nil && row.cause == state.StopTarget {
		s.spareNewJobs()
	}
	quiet := len(r.startingJobs()) == 0
	if row == nil && quiet && pinned != nil && pinned.objective() > r.objective() { // The search for a share has missed this plan.
		s.allowAll(pinned, nil)
		return s.serveRanks(pinned)
	}
	if (row == nil || quiet) && s.allowAll(r, row) {
		return r
	}
	s.allowOwnCauses(row)
	if row != nil && row.cause != "" {
		s.allowForRow(row, pinned)
	}
	if pinned == nil || len(s.allowed)+len(pinned.preempted()) > 0 {
		pinned = s.try(stopTerms{}, noJob)
	}
	return s.serveRanks(pinned)
}

// isNew reports whether a job starts, or is within its dwell.
func (b *base) isNew(e *jobEntry) bool { return e.started == 0 || b.withinDwell(e.started) }

// spareNewJobs finds the new jobs that a target would take if it could. A higher rank that stopped in their place would
// preempt them next, so the target waits for them.
func (s *stopSearch) spareNewJobs() {
	b := s.first
	var victims []stopRank
	for _, id := range s.proposed.preempted() {
		victims = append(victims, b.waitingRank(b.entryOf(id), b.queue.owed[id]))
	}
	isOutranked := func(e *jobEntry) bool {
		return e.runs && b.isNew(e) && slices.ContainsFunc(victims, func(v stopRank) bool { return v.outranks(b.queue.runningRank(e)) })
	}
	if b.terms.later || !slices.ContainsFunc(b.activeJobs, isOutranked) {
		return
	}
	trial := s.try(stopTerms{opensNewJobs: true}, anyJob)
	for _, e := range b.activeJobs {
		if trial.Stops(e.id) && isOutranked(e) {
			s.spared = append(s.spared, b.queue.runningRank(e))
		}
	}
}

func noJob(*jobEntry) bool  { return false }
func anyJob(*jobEntry) bool { return true }

// try decides with all running jobs pinned, except the open ones and those that have a cause.
func (s *stopSearch) try(narrow stopTerms, open func(*jobEntry) bool) *Round {
	var pinned []workload.JobID
	for _, e := range s.first.activeJobs {
		if _, allowed := s.allowed[e.id]; e.runs && !allowed && !open(e) {
			pinned = append(pinned, e.id)
		}
	}
	t := s.first.terms.keeping(pinned)
	t.stopTerms = narrow
	t.overLimit = map[workload.JobID]bool{}
	for id, stop := range s.allowed { // The order does not matter for a set.
		t.overLimit[id] = stop.cause == state.StopLimit
	}
	return s.restart(s.proposed, t)
}

func (s *stopSearch) check(r *Round, row *servedRow) *stopCheck {
	return &stopCheck{Round: r, stopSearch: s, successors: r.startingIDs(), keptDraw: r.keptJobDraw(), dwells: r.keepsDwellUnderCap(), row: row}
}

func (r *Round) startingIDs() (ids []workload.JobID) {
	for _, pos := range r.startingJobs() {
		ids = append(ids, r.Board.offering.jobs[pos])
	}
	return ids
}

// causes asks mayStop about a round's new victims, and reports whether it allows all. A victim without a cause stays, and
// so leaves less room under a cap to the lower ranks.
func (s *stopSearch) causes(r *Round, row *servedRow) (found map[workload.JobID]stop, all bool) {
	found, all = map[workload.JobID]stop{}, true
	check := s.check(r, row)
	rank := func(id workload.JobID) stopRank { return s.first.queue.runningRank(s.first.entryOf(id)) }
	victims := r.preempted()
	slices.SortStableFunc(victims, func(x, y workload.JobID) int { return rank(y).compare(rank(x)) })
	for _, id := range victims {
		if _, known := s.allowed[id]; known {
			continue
		}
		if stop, allowed := check.mayStop(id); allowed {
			found[id] = stop
		} else {
			check.keep(id)
			all = false
		}
	}
	return found, all
}

// allowAll records a round's stops if it has new ones, and each has a cause.
func (s *stopSearch) allowAll(r *Round, row *servedRow) bool {
	found, all := s.causes(r, row)
	if all {
		maps.Copy(s.allowed, found)
	}
	return all && len(found) > 0
}

// allowOwnCauses records the stops for limits and prices, which happen even if no job starts.
func (s *stopSearch) allowOwnCauses(row *servedRow) {
	trial := s.proposed
	if len(trial.startingJobs()) > 0 {
		trial = s.try(stopTerms{exclusive: true}, anyJob)
	}
	if row != nil {
		row = &servedRow{}
	}
	found, _ := s.causes(trial, row)
	maps.Copy(s.allowed, found)
}

// allowForRow records the stops that a quota, a floor or a target needs.
func (s *stopSearch) allowForRow(row *servedRow, pinned *Round) {
	trial := s.proposed
	if _, all := s.causes(trial, row); !all {
		trial = s.try(stopTerms{}, func(e *jobEntry) bool { return !s.backsOff(e, row) })
	}
	if victims := trial.preempted(); len(victims) > 1 && len(trial.startingJobs()) > 0 {
		trial = s.try(stopTerms{fewestStops: true}, func(e *jobEntry) bool { return slices.Contains(victims, e.id) })
	}
	s.allowAll(trial, trial.rowServed(pinned))
}

// serveRanks lets the waiting jobs of one rank stop lower ones. The next round serves the next rank.
func (s *stopSearch) serveRanks(pinned *Round) *Round {
	b := s.first
	for _, rank := range s.ranksToTry(pinned) {
		narrow := stopTerms{successors: map[workload.JobID]bool{}, exclusive: true, payback: rank.payback}
		for _, id := range b.queue.asked {
			own := b.waitingRank(b.entryOf(id), b.queue.owed[id])
			narrow.successors[id] = own.compare(rank) >= 0 && own.payback >= rank.payback && !s.lacksReplicaRank(own, rank)
		}
		if trial := s.serveRank(rank, narrow, pinned); trial != nil {
			return s.fill(trial)
		}
	}
	return s.serveGuarantees(pinned)
}

// serveRank returns a round in which the successors of a rank start, or nil. If they would take the room that a victim's
// guarantee keeps, elastic successors try their least widths.
func (s *stopSearch) serveRank(rank stopRank, narrow stopTerms, pinned *Round) *Round {
	b := s.first
	trial := s.try(narrow, func(e *jobEntry) bool { return rank.outranks(b.queue.runningRank(e)) })
	starts := trial.startingIDs()
	isWide := func(id workload.JobID) bool { return len(trial.devicesOf(id)) > narrowest(b.entryOf(id).job.Spec.Gang) }
	switch {
	case pinned.countStarts(starts) == len(starts):
	case s.allowAll(trial, &servedRow{}):
		return trial
	case !narrow.leastWidths && slices.ContainsFunc(starts, isWide):
		narrow.leastWidths = true
		return s.serveRank(rank, narrow, pinned)
	}
	return nil
}

// lacksReplicaRank reports whether a job must stay out of a needed replica's trial, as it may not stop that replica's unpriced
// victims, whatever it bids.
func (s *stopSearch) lacksReplicaRank(own, trial stopRank) bool {
	if !trial.replica || (own.replica && (own.minimum || !trial.minimum)) || own.level == guaranteed {
		return false
	}
	return slices.ContainsFunc(s.first.activeJobs, func(e *jobEntry) bool { return e.claim.unpriced })
}

// serveGuarantees allows the proposed stops for covered jobs that no trial could start. A minimum may need other jobs on the
// rest of a victim's devices.
func (s *stopSearch) serveGuarantees(pinned *Round) *Round {
	check, before := s.check(s.proposed, &servedRow{}), len(s.allowed)
	check.successors = slices.DeleteFunc(check.successors, func(id workload.JobID) bool { return !s.first.queue.owed[id] || pinned.Places(id) })
	for _, id := range s.proposed.preempted() {
		stop, _ := check.mayStop(id)
		victim := s.first.entryOf(id)
		needsIt := func(covered workload.JobID) bool { // It takes the victim's devices, or its place under their tenant's limit.
			return slices.Contains(s.proposed.takersOf(*victim.attempt), covered) || s.first.entryOf(covered).tenant == victim.tenant
		}
		if stop.cause == state.StopRank && slices.ContainsFunc(check.successors, needsIt) {
			s.allowed[id] = stop
		}
	}
	if len(s.allowed) == before {
		return pinned
	}
	result := s.try(stopTerms{}, noJob)
	return pinned.choose(result, forLimits, result.guaranteesKept(s.first) > pinned.guaranteesKept(s.first))
}

// fill lets other jobs start beside a trial's successors. They wait for the next round if one would take a successor's
// place, or a victim would return and stop one.
func (s *stopSearch) fill(trial *Round) *Round {
	b, filled := s.first, s.try(stopTerms{successors: trial.Board.terms.successors}, noJob)
	lowest := int64(math.MaxInt64)
	for _, id := range filled.startingIDs() {
		if !trial.Places(id) {
			lowest = min(lowest, b.baseClaim(id))
		}
	}
	returns := func(victim workload.JobID) bool { return b.baseClaim(victim) > lowest }
	return trial.choose(filled, forLimits, filled.placesJobsOf(trial) && !slices.ContainsFunc(filled.preempted(), returns))
}

// ranksToTry lists the ranks of the jobs that need a victim and outrank one. Those that the solver proposed go first.
func (s *stopSearch) ranksToTry(pinned *Round) []stopRank {
	b := s.first
	running := map[stopRank]bool{}
	for _, e := range b.activeJobs {
		if e.runs {
			running[b.queue.runningRank(e)] = true
		}
	}
	victims, proposed := slices.Collect(maps.Keys(running)), map[stopRank]bool{}
	for _, id := range b.queue.asked {
		if pinned.Places(id) || !b.decides(id) && !s.proposed.Places(id) {
			continue
		}
		if rank := b.waitingRank(b.entryOf(id), b.queue.owed[id]); slices.ContainsFunc(victims, rank.outranks) {
			proposed[rank] = proposed[rank] || s.proposed.Places(id)
		}
	}
	ranks := slices.SortedFunc(maps.Keys(proposed), func(x, y stopRank) int {
		return cmp.Or(workload.CompareBool(proposed[y], proposed[x]), y.compare(x), cmp.Compare(y.payback, x.payback),
			cmp.Compare(y.priority, x.priority))
	})
	return ranks[:min(len(ranks), maxRanksTried)]
}

// keeping returns the terms with some more running jobs protected.
func (t terms) keeping(jobs []workload.JobID) terms {
	kept := map[workload.JobID]bool{}
	maps.Copy(kept, t.kept)
	for _, id := range jobs {
		kept[id] = true
	}
	t.kept = kept
	return t
}

// preempted lists the running jobs that the round stops by choice.
func (r *Round) preempted() (ids []workload.JobID) {
	b := r.Board
	for pos, id := range b.offering.jobs {
		if len(r.Jobs[pos]) == 0 && b.offering.entries[pos].active {
			ids = append(ids, id)
		}
	}
	for _, x := range b.exchanges {
		ids = append(ids, x.victims...)
	}
	return ids
}
