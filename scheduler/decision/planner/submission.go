package planner

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Submission is the round that follows the submission or the update of a job. Previews, quotes and advice about a
// job all begin with it.
type Submission struct {
	Job   state.Job
	Round *Round
	last  *Round
}

// TrySubmit decides the round after this one, on a view with one more job. The round begins from this
// one, as it would on the leader. For waived, see state.Job.Waived.
func (r *Round) TrySubmit(v *state.View, spec workload.Spec, now, wall workload.Instant, waived ...string) Submission {
	return r.TrySubmitMany(v, spec, 1, now, wall, waived...)
}

// TrySubmitMany is TrySubmit for several like jobs. The submission is that of the last.
func (r *Round) TrySubmitMany(v *state.View, spec workload.Spec, jobs int, now, wall workload.Instant, waived ...string) Submission {
	job, with := newJob(v, spec, now, waived), *v
	with.Jobs = v.Jobs.Clone()
	for range min(jobs, maxAsked) - 1 {
		with.Jobs.Put(job.ID, job)
		job.ID++
	}
	return r.decideWith(&with, job, now, wall)
}

func newJob(v *state.View, spec workload.Spec, now workload.Instant, waived []string) state.Job {
	return state.Job{ID: v.NextJob, Spec: spec.Default(), Phase: workload.Queued, Reason: workload.Why(workload.CodeNew), Submitted: now, Waived: waived}
}

// MayPreempt reports, without a solve, whether a new job could outrank a running one.
func MayPreempt(v *state.View, spec workload.Spec, now, wall workload.Instant, waived ...string) bool {
	b, job := claimsBase(v, now, wall), newJob(v, spec, now, waived)
	own, tenant := b.claimOf(&job), b.Policy.Tenant(job.Spec.Tenant)
	first := own.level != plain || needed(&job) || tenant != nil && tenant.Guarantee > 0
	for _, j := range v.Jobs.Refs() { // Any match will do.
		if j.Phase == workload.Active && (first || b.claimOf(j).base() < own.base()) {
			return true
		}
	}
	return false
}

// TryQueued decides the round after this one, on a later view in which a job is queued.
func (r *Round) TryQueued(v *state.View, id workload.JobID, now, wall workload.Instant) Submission {
	return r.decideWith(v, v.Jobs.At(id), now, wall)
}

// TryUpdate decides the round after `sluice job update` has changed a queued job. Only the clocks move during the delay.
func (r *Round) TryUpdate(id workload.JobID, delay time.Duration, change func(*workload.Spec)) Submission {
	b := r.Board
	job := b.View.Jobs.At(id)
	change(&job.Spec)
	job.Changes, job.Reason = job.Changes+1, workload.Why(workload.CodeNew)
	return r.decideWith(b.View, job, b.Now.Add(delay), b.Wall.Add(delay))
}

// decideWith decides the next round on a view in which job is new or replaced. If that starts nothing, and the round
// after it would find the job's victims, it returns that one.
func (r *Round) decideWith(v *state.View, job state.Job, now, wall workload.Instant) Submission {
	first := r.decideOnce(v, job, now, wall)
	b := first.Round.Board
	if len(first.Round.startingJobs()) > 0 || len(b.active) == 0 || b.resources == nil || lackedPowerOrRoom(job.Reason.Code) {
		return first
	}
	if job.Reason, _ = first.WhyWaits(); !lackedPowerOrRoom(job.Reason.Code) {
		return first
	}
	if second := r.decideOnce(v, job, now, wall); second.Starts() {
		return second
	}
	return first
}

func (r *Round) decideOnce(v *state.View, job state.Job, now, wall workload.Instant) Submission {
	with := *v
	with.Jobs, with.NextJob = v.Jobs.Clone(), max(v.NextJob, job.ID+1)
	with.Jobs.Put(job.ID, job)
	next, _ := composeAfter(r.Board, &with, v.Policy, now, wall, terms{}).Decide(r.warm, decide.Budget{})
	return Submission{Job: job, Round: next, last: r}
}

// Warm returns what the next round's solver begins from. A nil round has nothing.
func (r *Round) Warm() *solve.Warm {
	if r == nil {
		return nil
	}
	return r.warm
}

// placed returns the positions of the devices that the round gives the job.
func (s Submission) placed() []int {
	if pos, on := s.Round.Board.offering.jobAt[s.Job.ID]; on {
		return s.Round.Jobs[pos]
	}
	return nil
}

// Starts reports whether the round starts the job.
func (s Submission) Starts() bool { return len(s.placed()) > 0 }

// WhyWaits returns why the job does not start, and whether its wait ends when the jobs before it end.
func (s Submission) WhyWaits() (_ workload.Reason, knownEnd bool) {
	waiting := Waiting{Round: s.Round}
	why, known := waiting.Why(s.Job.ID)
	if !known {
		why = s.Job.Reason
	}
	if why.Code == workload.CodeNew {
		why = workload.Why(workload.CodeQueue)
	}
	return why, hasKnownEnd(why.Code)
}
