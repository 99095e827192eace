package planner

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// These rules limit what the rank of waiting replicas costs jobs.

// maxUnsaved is the most run time that a job loses to an extra replica which bids no more.
const maxUnsaved = time.Hour

// findExtraReplicas returns the queued replicas that their services do not need for their minimum.
func (b *base) findExtraReplicas(queued []*state.Job) map[workload.JobID]bool {
	if len(queued) == 0 {
		return nil
	}
	counts := map[workload.ServiceID]int{}
	for _, id := range b.active {
		if j, a, runs := b.attempt(id); runs && needed(j) && !b.needsSuccessor(j, *a) {
			counts[j.Spec.Service()]++
		}
	}
	slices.SortFunc(queued, func(x, y *state.Job) int { return cmp.Compare(x.ID, y.ID) })
	extra := map[workload.JobID]bool{}
	for _, j := range queued {
		if service := j.Spec.Service(); needed(j) {
			counts[service]++
			extra[j.ID] = counts[service] > b.View.Services[service].Spec.Replicas.Min
		}
	}
	return extra
}

// needsSuccessor reports whether a placed replica has stopped serving, or must leave its node.
func (b *base) needsSuccessor(j *state.Job, a state.Attempt) bool {
	node := b.View.Nodes.At(a.Devices[0].Node())
	unready := a.Readiness.Startup > 0 && !a.Readiness.Ready
	return unready || node.Silent || node.Drained() || b.relocations.replicas[j.ID] != nil
}

// safeFrom lists those of some running jobs that would lose too much work to give way to a replica.
func (b *base) safeFrom(replica workload.JobID, running []workload.JobID) (safe []workload.JobID) {
	if !b.extraReplicas[replica] || b.View.Keeps(legacy.PatientReplicas) {
		return nil
	}
	claim := b.baseClaim(replica)
	for _, id := range running {
		j, a, _ := b.attempt(id)
		lost := int64(unsavedClockOf(j, a).at(b.Now))
		if j.Spec.Replica == nil && lost > maxUnsaved.Milliseconds() && b.baseClaim(id) >= claim {
			safe = append(safe, id)
		}
	}
	return safe
}

func (b *base) baseClaim(id workload.JobID) int64 { return b.ownClaim(b.View.Jobs.Ref(id)).base() }

// keepUnsavedWork withholds the replicas that may have displaced a job which is safe from them, as a wide replica can by
// its sum. Their trial then looks for other devices.
func (r *Round) keepUnsavedWork(solver solver) *Round {
	b := r.Board
	if len(b.extraReplicas) == 0 {
		return r
	}
	victims, refused := r.preempted(), map[workload.JobID]workload.Reason{}
	for _, id := range r.placedReplicas() {
		if !b.queue.owed[id] && len(b.safeFrom(id, victims)) > 0 {
			refused[id] = workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(int64(len(r.devicesOf(id)))))
		}
	}
	if len(refused) == 0 {
		return r
	}
	return r.choose(solver.again(r, b.terms.withholding(refused)), forMoney, true)
}

// survivors lists the running jobs to which the round leaves their devices.
func (r *Round) survivors() []workload.JobID {
	return slices.DeleteFunc(slices.Clone(r.Board.active), func(id workload.JobID) bool { return len(r.devicesOf(id)) == 0 })
}
