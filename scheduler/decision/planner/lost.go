package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// restartSeconds is the run time that a preempted job loses besides what it
// needs to save itself: starting again and reading its checkpoint.
const restartSeconds = 60

// killMicro is what stopping a running job loses: the time to save, the restart,
// and the work since the last checkpoint that can be relied on. weight is that of own work on the job's class.
func (b *base) killMicro(e *jobEntry, money market.Money, weight workload.Rate) int64 {
	if b.outranked(e.job) {
		return 0
	}
	if money.Unpriced() { // Its lost work only chooses among victims, and stays below one step of priority.
		limit, lost := int64((weight/2).Over(int64(b.horizon()), workload.Down)), b.lostMillis(e)
		return workload.MulDiv(min(limit, maxBidMicro), lost, lost+workload.HourMillis, workload.Up) * int64(e.width)
	}
	lost := int64(money.Gross.Over(b.lostMillis(e), workload.Up))
	if b.terms.payback > 0 { // The solver spreads it over the horizon.
		lost = workload.MulDiv(lost, int64(b.horizon()), int64(b.terms.payback), workload.Up)
	}
	return min(lost, maxBidMicro) * int64(e.width)
}

// lostMillis is the run time that a stop loses on each of an attempt's devices.
func (b *base) lostMillis(e *jobEntry) int64 {
	if e.replica {
		return b.replicaStop(e.job, e.attempt)
	}
	return e.stopMillis + int64(e.unsaved.at(b.Now))
}

// StopMillis is the run time that a running job needs to save, and to start again.
func StopMillis(j *state.Job) int64 {
	a, _ := attemptOf(j)
	return saving(j, a) + restartSeconds*1000
}

// saving is how long, in milliseconds, a stop is expected to take: the slowest of
// the newest measured saves, else all the time that the job gets.
func saving(j *state.Job, a *state.Attempt) int64 {
	grace := j.StopGrace(*a, j.Spec.Checkpoint.Grace).Milliseconds()
	if len(j.SaveMs) > 0 {
		return min(slices.Max(j.SaveMs), grace)
	}
	return grace
}

// unsavedClock gives the run time, in milliseconds, that a stop would lose of a running
// attempt: all since its last acknowledged checkpoint. Of a job that does not
// tell of any it can only be presumed. One that saves itself on a schedule loses
// what it did since the last time that was due; one that saved itself when it
// was told to stop before loses nothing; one that never has may lose its whole
// run.
type unsavedClock struct {
	runs         bool
	since, every workload.Instant
}

func unsavedClockOf(j *state.Job, a *state.Attempt) unsavedClock {
	if a.Started == 0 {
		return unsavedClock{}
	}
	if save, ok := a.Acknowledged(); ok {
		return unsavedClock{runs: true, since: save.At}
	}
	if every := workload.Instant(j.Spec.Checkpoint.Every.Milliseconds()); every > 0 {
		return unsavedClock{runs: true, since: a.Started, every: every}
	}
	for _, old := range slices.Backward(j.Attempts) {
		if old.Phase.Final() && old.Preempted && old.Started != 0 {
			return unsavedClock{runs: !old.Saved, since: a.Started}
		}
	}
	return unsavedClock{runs: true, since: a.Started}
}

func (c unsavedClock) at(now workload.Instant) workload.Instant {
	switch {
	case !c.runs || now < c.since:
		return 0
	case c.every > 0:
		return (now - c.since) % c.every
	}
	return now - c.since
}
