package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestARestartingOrFailingReplicaOutranksNoJob(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*state.Job)
		want bool
	}{
		"one that restarts in place": {func(*state.Job) {}, false},
		"one that a round made wait": {func(j *state.Job) { j.Reason = workload.Why(workload.CodeCap) }, true},
		"one that also keeps on failing": {func(j *state.Job) {
			j.Reason = workload.Why(workload.CodeCap)
			j.Failures = 5
		}, false},
	} {
		w, replica := crashedReplica(t, 2, bidOf(2e6))
		job := w.startNow(1, "1")
		w.patchJob(replica, c.edit)
		b := w.composed()
		expect.Equal(t, name, b.waitingRank(b.entryOf(replica), false).outranks(b.queue.runningRank(b.entryOf(job))), c.want)
	}
}

// Both jobs have had an earlier attempt. The richer one's has ended just now, and the cheap one runs again.
func TestAJobThatYieldsToAPaceSparesTheJobThatHasResumedInItsPlace(t *testing.T) {
	const paced, plain = "use: training, measure: devices, max: 90%, per: day", "use: training, measure: devices, max: 90%"
	for name, c := range map[string]struct {
		target           string
		cause            state.StopCause
		ranFrom, endedAt time.Duration // They count from the cheap job's return.
		wait             time.Duration
		want             bool
	}{
		"it has yielded at that moment": {paced, state.StopTarget, -time.Minute, 0, 0, false},
		"it had yielded before":         {paced, state.StopTarget, -time.Minute, -time.Millisecond, 0, true},
		"both started together":         {paced, state.StopTarget, 0, 0, 0, true},
		"a cap has stopped it":          {paced, state.StopLimit, -time.Minute, 0, 0, true},
		"a target without a period":     {plain, state.StopTarget, -time.Minute, 0, 0, true},
		"a horizon later":               {paced, state.StopTarget, -time.Minute, 0, time.Hour, true},
	} {
		w := worldOfG1(t, 2, targetHaving(c.target))
		w.set(targetHaving(c.target))
		cheap, rich := w.startNow(1, "1"), w.submit("rich", 1, "9")
		stopped := state.Attempt{Phase: workload.Exited, Preempted: true, Cause: c.cause, Created: w.at.Add(c.ranFrom), Ended: w.at.Add(c.endedAt)}
		w.patchJob(rich, func(j *state.Job) { j.Attempts = []state.Attempt{stopped} })
		earlier := state.Attempt{Phase: workload.Exited, Preempted: true, Cause: state.StopTarget} // Two such stops double its back-off.
		w.patchJob(cheap, func(j *state.Job) { j.Attempts = append([]state.Attempt{earlier, earlier}, j.Attempts...) })
		w.pass(c.wait)
		b := compose(w.s.View(), w.s.Policy, w.at, w.at, terms{})
		expect.Equal(t, "may preempt if "+name, b.waitingRank(b.entryOf(rich), false).outranks(b.queue.runningRank(b.entryOf(cheap))), c.want)
	}
}
