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
	return &base{View: v, Policy: policy, Now: now, Wall: wall, gate: admission.NewGate(v, policy.Rules), reservesRequests: v.ReservesRequests()}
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
	var shares *fairShare // Most extensions meet no other user's job, and a batch may have thousands.
	atStart := func(job *state.Job, limit time.Duration) member { return b.claimOf(job).member(job.ID, limit) }
	device := v.Devices.At(a.Devices[0])
	for _, id := range v.JobIDs() {
		other := v.Jobs.Ref(id)
		if other.Phase != workload.Queued || !hasKnownEnd(other.Reason.Code) || !state.Eligible(other.Spec, device) {
			continue
		}
		last, _ := attemptOf(other)
		waited := max(other.Submitted, other.Queued, last.Ended) <= a.Created && other.NotBefore <= wall
		sibling := other.Actor == j.Actor && other.Spec.Limits.Time == j.Spec.Limits.Time // A sweep is extended as a whole.
		if !waited || sibling {
			continue
		}
		own, rival := atStart(j, limit), atStart(other, other.Spec.Limits.Time)
		mayHaveTurn := other.Spec.Gang.GPUs > 1 && a.Created.Sub(other.Submitted) >= turnAfter // A turn goes before fair share.
		if v.SharesByUser() && other.Account() != j.Account() && !mayHaveTurn {
			if shares == nil {
				shares = claimsBase(v, v.At, wall).fairShareWithout(j.ID)
			}
			rival.accountUse = shares.useOf(other)
			own.accountUse = shares.useOf(j)
		}
		if stronger(rival, own) < 0 {
			return id
		}
	}
	return 0
}

// fairShareWithout returns the accounts as they would be if a running job had not started.
func (b *base) fairShareWithout(id workload.JobID) *fairShare {
	var others []workload.JobID
	for _, other := range b.View.JobIDs() {
		if other != id && b.View.Jobs.Ref(other).Phase == workload.Active {
			others = append(others, other)
		}
	}
	shares := b.newFairShare(others)
	for _, other := range others {
		shares.addHeld(b.View.Jobs.Ref(other))
	}
	return shares
}

func (f *fairShare) useOf(j *state.Job) accountUse {
	return accountUse{tenantUse: f.tenantUse(j.Spec.Tenant, f.View.Unpriced(&j.Spec)), userUse: f.userUse(j.Account())}
}
