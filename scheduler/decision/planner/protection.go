package planner

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A job's own keys protect it from higher bids, for as long as its tenant's terms allow. Under enforced
// limits they never protect it from another tenant's guarantee.

// protection returns for how long after a start a job's own keys protect it.
func (b *base) protection(j *state.Job) time.Duration {
	span := j.Spec.Limits.Protected
	if limit := j.Spec.Limits.Preemptions; limit > 0 && preemptions(j) >= limit {
		span = config.Forever
	}
	return min(span, b.gate.TermsOf(j).MaxProtected)
}

// protectedBy names what protects a running job beyond its dwell, or returns "".
func (b *Board) protectedBy(e *jobEntry) string {
	switch {
	case b.inWindow(e.job):
		return "reservation"
	case b.queue.owed[e.id] && !b.terms.replicas[e.id]:
		return "guarantee"
	case b.Now < e.protectedUntil:
		return "limits"
	}
	return ""
}

// keepGuarantees decides again if a guaranteed job stays queued, with the protected jobs of other tenants
// open to preemption. Higher bids could take those jobs too, so a last decision opens only the ones whose
// devices went to a guaranteed job.
func (r *Round) keepGuarantees(solver solver) *Round {
	b := solver.first
	owed := b.owedInQueue()
	if r.countStarts(owed) == len(owed) || !b.Policy.EnforcesLimits() {
		return r
	}
	shielded := b.shieldedFrom(owed)
	if len(shielded) == 0 && r.Result.Stage != decide.StageHeld {
		return r
	}
	ask := func(yielding map[workload.JobID]bool) *Round {
		t := b.terms
		t.yielding = yielding
		return solver.again(r, t)
	}
	all := ask(shielded)
	if all.countStarts(owed) <= r.countStarts(owed) {
		return r
	}
	if few := ask(all.displacedBy(owed)); few.countStarts(owed) >= all.countStarts(owed) {
		all = few
	}
	return r.choose(all, forGuarantees, true)
}

// owedInQueue lists the guaranteed jobs that wait for nothing but devices.
func (b *Board) owedInQueue() (owed []workload.JobID) {
	for _, id := range b.queue.asked {
		switch b.offering.waits[id].Code {
		case workload.CodeBudget, workload.CodeLater, workload.CodeQuota, workload.CodeNoModel:
		default:
			if b.queue.owed[id] {
				owed = append(owed, id)
			}
		}
	}
	return owed
}

// countStarts counts those of the queued jobs that the round starts.
func (r *Round) countStarts(queued []workload.JobID) (n int) {
	for _, id := range queued {
		if len(r.devicesOf(id)) > 0 {
			n++
		}
	}
	return n
}

// shieldedFrom finds the running jobs that only their own keys, or a start that drags on, protect from the
// guaranteed jobs of another tenant.
func (b *Board) shieldedFrom(owed []workload.JobID) map[workload.JobID]bool {
	shielded := map[workload.JobID]bool{}
	for _, e := range b.activeJobs {
		id, j, a, runs := e.id, e.job, e.attempt, e.runs
		starting := a.Phase != workload.Running && b.Now < a.Created.Add(b.Cluster.MaxGrace+2*startMargin)
		if !runs || starting || b.queue.owed[id] || b.queue.preemptible(e) {
			continue
		}
		if slices.ContainsFunc(owed, func(o workload.JobID) bool { return b.View.Jobs.Ref(o).Spec.Tenant != j.Spec.Tenant }) {
			shielded[id] = true
		}
	}
	return shielded
}

// displacedBy finds the running jobs whose devices the round gives to the queued ones.
func (r *Round) displacedBy(queued []workload.JobID) map[workload.JobID]bool {
	b := r.Board
	displaced := map[workload.JobID]bool{}
	for _, id := range queued {
		pos, offered := b.offering.jobAt[id]
		if !offered {
			continue
		}
		for _, i := range r.Jobs[pos] {
			if holder := b.inventory.states[i].Assigned.Job; b.terms.yielding[holder] {
				displaced[holder] = true
			}
		}
	}
	return displaced
}

// leaveRoomForLift caps what any one job counts for, so that the lift of the guaranteed jobs stays within
// the solver's limits. Otherwise an absurd bid would tie with a guarantee.
func (ob *offerBuilder) leaveRoomForLift() {
	p := &ob.numbers
	owedDevices := 0
	for pos, id := range ob.jobs {
		if ob.queue.lifts(p.jobs[pos]) {
			owedDevices += narrowest(ob.View.Jobs.Ref(id).Spec.Gang)
		}
	}
	if owedDevices == 0 || !ob.Policy.EnforcesLimits() {
		return
	}
	// The lift of a device is at most a job's value plus its loss, and what the device would mine.
	most := min(maxBidMicro, maxOffersMicro/int64(len(ob.jobs)+owedDevices)) / 4
	for i := range p.offers {
		p.offers[i].NetMicroPerHour = min(p.offers[i].NetMicroPerHour, most)
	}
	for i := range p.jobs {
		p.jobs[i].KillMicro = min(p.jobs[i].KillMicro, workload.MulDiv(most, ob.horizonMinutes(), 60, workload.Down))
	}
}
