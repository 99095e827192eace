package faultsim

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

// checkQueue holds the rules of fair share, of users' limits and of held GPUs for a plan.
func (w *world) checkQueue(p *state.Plan) {
	for _, start := range p.Starts {
		j := w.state.Jobs.Ref(start.Job)
		if j == nil || j.Phase != workload.Active || j.Spec.Replica != nil || j.Spec.Reserve {
			continue
		}
		w.checkUserLimits(j)
		w.checkBid(j)
		if w.o.Quiet && start.Passed == 0 {
			w.checkFairShare(j, p.Basis)
		}
	}
	for _, wait := range p.Waits {
		j := w.state.Jobs.Ref(wait.Job)
		_, unknownStart := wait.Reason.Value(workload.FigShortJobs)
		if j != nil && unknownStart && j.Spec.Limits.Time > 0 && j.Spec.Limits.Time <= 2*time.Hour {
			w.fail(ruleHeldGPUs, "job %d of %s waits: %s", j.ID, j.Spec.Limits.Time, wait.Reason.Sentence("USD"))
		}
	}
}

// gpuTimeOf returns the GPUs that some jobs keep, and all their time on GPUs so far.
func (w *world) gpuTimeOf(counts func(*state.Job) bool) (gpus int, used time.Duration) {
	for _, j := range w.state.Jobs.Refs() { // The order does not matter for sums.
		for _, a := range j.Attempts {
			switch {
			case !counts(j):
			case a.Ended == 0:
				gpus += valueIf(a.Phase == workload.Stopping, 0, len(a.Devices))
				used += time.Duration(len(a.Devices)) * w.state.At.Sub(a.Created)
			default:
				used += time.Duration(len(a.Devices)) * a.Ended.Sub(a.Created)
			}
		}
	}
	return gpus, used
}

func ofSameUser(j *state.Job) func(*state.Job) bool {
	return func(other *state.Job) bool {
		return other.Actor == j.Actor && other.Spec.Tenant == j.Spec.Tenant && other.Spec.Replica == nil
	}
}

// checkUserLimits relies on limits that are older than the jobs.
func (w *world) checkUserLimits(j *state.Job) {
	limits := w.state.Policy.WrittenLimits(j.Spec.Tenant)
	if runs := j.Spec.Limits.Time; limits.MaxTime > 0 && (runs == 0 || runs > limits.MaxTime) {
		w.fail(ruleUserLimits, "job %d starts with a time limit of %s, want at most %s", j.ID, runs, limits.MaxTime)
	}
	if limits.UserGPUs == 0 {
		return
	}
	if gpus, _ := w.gpuTimeOf(ofSameUser(j)); gpus > limits.UserGPUs {
		w.fail(ruleUserLimits, "job %d gives %s %d GPUs, want at most %d", j.ID, j.Actor, gpus, limits.UserGPUs)
	}
}

// needsBid is the manual's rule for a job of a tenant without a price. An upgraded cluster keeps free-starts.
func (w *world) needsBid(j *state.Job) bool {
	t := w.state.Policy.Tenant(j.Spec.Tenant)
	if t == nil || j.Spec.Tenant == "default" || j.Spec.Value.Bid != 0 || w.features[withUpgrade] {
		return false
	}
	return t.Billing != "internal" && t.TransferPrice == nil && len(t.Prices) == 0
}

// checkBid judges a start. A job of low priority gives up its part of the guarantee, and then runs only until something pays more.
func (w *world) checkBid(j *state.Job) {
	if !w.needsBid(j) {
		return
	}
	t := w.state.Policy.Tenant(j.Spec.Tenant)
	isFree := func(other *state.Job) bool {
		losesCover := other.Spec.Value.Priority == workload.Low && j.Spec.Value.Priority != workload.Low
		return other.Spec.Tenant == j.Spec.Tenant && other.Spec.Value.Bid == 0 && !losesCover
	}
	if gpus, _ := w.gpuTimeOf(isFree); gpus > t.Guarantee {
		w.fail(ruleNeedsBid, "job %d gives tenant %s %d GPUs for nothing, want at most %d", j.ID, j.Spec.Tenant, gpus, t.Guarantee)
	}
}

// checkFairShare fails only where a colleague is behind by both measures, past use and held GPUs.
func (w *world) checkFairShare(j *state.Job, basis uint64) {
	for _, id := range w.state.JobIDs() {
		other := w.state.Jobs.Ref(id)
		isColleague := other.Spec.Tenant == j.Spec.Tenant && other.Actor != j.Actor
		if !isColleague || other.Phase != workload.Queued || other.CostChanged > basis || other.Spec.Value != j.Spec.Value || !fitsInPlaceOf(other, j) {
			continue
		}
		gpus, used := w.gpuTimeOf(ofSameUser(j))
		otherGPUs, otherUsed := w.gpuTimeOf(ofSameUser(other))
		if otherGPUs < gpus-j.Spec.Gang.GPUs && otherUsed <= used {
			w.fail(ruleFairShare, "job %d gives %s %d GPUs, while %s waits with %d", j.ID, j.Actor, gpus, other.Actor, otherGPUs)
		}
	}
}

// hasLongReservedJob reports whether a job has waited for hours, and is kept off GPUs by another.
func (w *world) hasLongReservedJob() bool {
	return slices.ContainsFunc(w.state.JobIDs(), func(id workload.JobID) bool {
		j := w.state.Jobs.Ref(id)
		return j.Phase == workload.Queued && j.Reason.Code == workload.CodeReserved && w.wall().Sub(j.Submitted) >= incident.HeldAfter
	})
}
