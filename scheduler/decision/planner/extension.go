package planner

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/admission"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// claimsBase returns as much of a base as claims and ranks need.
func claimsBase(v *state.View, now, wall workload.Instant) *base {
	policy := v.EffectiveOf(v.Policy)
	return &base{View: v, Policy: policy, Now: now, Wall: wall, gate: admission.NewGate(v, policy.Rules)}
}

// Overtaken returns a job that still waits for room, and that would have gone before a running job if that had asked
// for a longer time limit. It returns 0 if there is none, so that the extension gains the job nothing. A limit of 0 is none.
func Overtaken(v *state.View, id workload.JobID, limit time.Duration, wall workload.Instant) workload.JobID {
	j := v.Jobs.Ref(id)
	a, runs := attemptOf(j)
	if !runs || a.Passed != 0 || v.Keeps(legacy.ArrivalOrder) || j.Spec.Limits.Time == 0 || (limit != 0 && limit <= j.Spec.Limits.Time) {
		return 0
	}
	b := claimsBase(v, a.Created, wall)
	atStart := func(j *state.Job, limit time.Duration) member { return b.claimOf(j).member(j.ID, limit) }
	own, device := atStart(j, limit), v.Devices.At(a.Devices[0])
	for _, id := range v.JobIDs() {
		other := v.Jobs.Ref(id)
		if other.Phase != workload.Queued || !hasKnownEnd(other.Reason.Code) || !state.Eligible(other.Spec, device) {
			continue
		}
		last, _ := attemptOf(other)
		waited := max(other.Submitted, other.Queued, last.Ended) <= a.Created && other.NotBefore <= wall
		sibling := other.Actor == j.Actor && other.Spec.Limits.Time == j.Spec.Limits.Time // A sweep is extended one by one.
		if waited && !sibling && stronger(atStart(other, other.Spec.Limits.Time), own) < 0 {
			return id
		}
	}
	return 0
}
