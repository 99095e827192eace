package planner

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// The solver compares sums, in which a wide job beats a replica that bids more. Needed replicas therefore get
// their devices in trial solves, in which the work that they outrank counts for almost nothing.

const (
	// outrankedFactor leaves an outranked job just enough value to keep the devices that no replica wants.
	outrankedFactor = workload.One / 10_000
	// maxRankTrials bounds the trials of one round. The replicas of one rank share a trial.
	maxRankTrials = 8
)

// These break the tie between equal claims.
const (
	tieJob = iota
	tieWaitingExtra
	tieRunningExtra
	tieWaitingReplica
	tieRunningReplica
	ties
)

// rank orders work by its claim for one GPU, without any wait.
func (b *base) rank(j *state.Job, c claim) int64 {
	rank := min(c.base(), maxBidMicro) * ties
	switch {
	case !needed(j):
		return rank + tieJob
	case b.minimums.extra[j.ID] && j.Phase == workload.Active:
		return rank + tieRunningExtra
	case b.minimums.extra[j.ID]:
		return rank + tieWaitingExtra
	case j.Phase == workload.Active:
		return rank + tieRunningReplica
	}
	return rank + tieWaitingReplica
}

// outranked reports whether a job gives way in the board's trial.
func (b *base) outranked(j *state.Job) bool {
	if b.terms.movable {
		return b.canRelocate(j)
	}
	if b.terms.minRank == 0 {
		return false
	}
	c := b.ownClaim(j)
	return c.level == plain && b.rank(j, c) < b.terms.minRank
}

// skipsTrial reports whether a queued job can take nothing from a replica. A long queue would slow the trial.
func (b *base) skipsTrial(j *state.Job) bool {
	if !b.outranked(j) || j.Reserved != nil {
		return false
	}
	tenant := b.Policy.Tenant(j.Spec.Tenant)
	return tenant == nil || tenant.Guarantee == 0
}

// liftsReplicas reports whether a replica that has won its trial still waits. No plan may then be held.
func (b *base) liftsReplicas() bool {
	for id := range b.terms.replicas { // Any match will do.
		if b.View.Jobs.At(id).Phase != workload.Active {
			return true
		}
	}
	return false
}

func (b *base) rankOf(id workload.JobID) int64 {
	j := b.View.Jobs.Ref(id)
	return b.rank(j, b.ownClaim(j))
}

// keepReplicas finds devices for the needed replicas that the round leaves without, the highest rank first.
func (r *Round) keepReplicas(solver solver) *Round {
	b := solver.first
	if b.terms.movable {
		return r
	}
	tried := map[int64]bool{}
	var kept map[workload.JobID]bool
	for range maxRankTrials {
		missing := slices.DeleteFunc(r.missingReplicas(b), func(id workload.JobID) bool { return tried[b.rankOf(id)] })
		if len(missing) == 0 {
			break
		}
		rank := b.rankOf(missing[0])
		for _, id := range missing {
			rank = max(rank, b.rankOf(id))
		}
		tried[rank] = true
		missing = slices.DeleteFunc(missing, func(id workload.JobID) bool { return b.rankOf(id) != rank })
		if result := r.placeReplicas(solver, missing, kept); result != r {
			r, kept = result, result.Board.terms.replicas
		}
	}
	if kept != nil && r.Board.terms.sides != nil { // Those sides suited the work that the replicas have displaced.
		return r.weighPeaks(solver)
	}
	return r
}

// placeReplicas holds the trial for some replicas of one rank. The replicas that run there are kept like guaranteed
// jobs, beside those of earlier trials, and another solve shares out the rest.
func (r *Round) placeReplicas(solver solver, missing []workload.JobID, earlier map[workload.JobID]bool) *Round {
	b, rank := r.Board, r.Board.rankOf(missing[0])
	t := b.terms
	t.withheld, t.replicas = maps.Clone(t.withheld), earlier
	for _, id := range missing {
		delete(t.withheld, id)
	}
	above := slices.DeleteFunc(r.placedReplicas(), func(id workload.JobID) bool { return b.rankOf(id) <= rank })
	trialTerms := t.keeping(slices.Concat(above, r.safeFromExtras(missing[0])))
	trialTerms.ageless = true
	if slices.ContainsFunc(missing, b.goesByRank) {
		trialTerms.minRank = rank
	}
	trial := solver.again(r, trialTerms)
	if trial.countStarts(missing) == 0 {
		return r
	}
	t.replicas = map[workload.JobID]bool{}
	for _, id := range trial.placedReplicas() {
		// A replica that must pay for its victims gains nothing from another's trial.
		won := b.goesByRank(id) || slices.Contains(missing, id) || len(r.devicesOf(id)) > 0
		if (won && b.rankOf(id) >= rank) || earlier[id] {
			t.replicas[id] = true
		}
	}
	return r.choose(solver.again(r, t), forMoney, true)
}

// safeFromExtras lists the running jobs that must not stop in the place of an extra replica which makes room for a minimum: those
// that it could not preempt once it waits.
func (r *Round) safeFromExtras(replica workload.JobID) (safe []workload.JobID) {
	b := r.Board
	isMinimum := func(id workload.JobID) bool { return b.minimums.within[id] }
	if !b.minimums.extra[replica] || !b.entryOf(replica).active || !slices.ContainsFunc(r.startingIDs(), isMinimum) {
		return nil
	}
	rank := b.waitingRank(b.entryOf(replica), false)
	for _, e := range b.activeJobs {
		if e.runs && !e.replica && !r.Stops(e.id) && !rank.outranks(b.queue.runningRank(e)) {
			safe = append(safe, e.id)
		}
	}
	return safe
}

// goesByRank reports whether a needed replica beats lower ranks without paying for their lost work. A new loan does not,
// as a guest's jobs can wait like any others.
func (b *base) goesByRank(id workload.JobID) bool {
	j := b.View.Jobs.Ref(id)
	patient := b.minimums.extra[id] && b.View.Keeps(legacy.PatientReplicas)
	return j.Phase == workload.Active || (j.Spec.Serving() != nil && !patient)
}

// missingReplicas lists the needed replicas of a board that the round stops or leaves waiting, although they could
// have devices.
func (r *Round) missingReplicas(first *Board) (missing []workload.JobID) {
	b := r.Board
	if len(b.View.Services) == 0 {
		return nil
	}
	for _, id := range slices.Concat(b.active, first.queue.asked) {
		j := b.View.Jobs.Ref(id)
		if !needed(j) || len(r.devicesOf(id)) > 0 {
			continue
		}
		_, offered := b.offering.jobAt[id]
		code := b.offering.waits[id].Code
		lacksNode := j.Spec.Serving() != nil && (code == workload.CodeNoFit || code == workload.CodeNodeResources || b.destinations(j) != nil)
		if offered || lacksNode || code == workload.CodeReserved || b.exchanges.yields(id) {
			missing = append(missing, id)
		}
	}
	return missing
}

// placedReplicas lists the needed replicas that the round starts or keeps.
func (r *Round) placedReplicas() (placed []workload.JobID) {
	for pos, id := range r.Board.offering.jobs {
		if len(r.Jobs[pos]) > 0 && needed(r.Board.View.Jobs.Ref(id)) {
			placed = append(placed, id)
		}
	}
	return placed
}

// nodeOf returns the node that the round gives a replica, or "".
func (r *Round) nodeOf(id workload.JobID) workload.NodeID {
	devices := r.devicesOf(id)
	if len(devices) == 0 {
		return ""
	}
	return r.Board.inventory.devices[devices[0]].Node()
}

func (b *base) baseClaim(id workload.JobID) int64 { return b.ownClaim(b.View.Jobs.Ref(id)).base() }
