package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// twoNodes returns a cluster of a version, with a job that runs on both its nodes.
func twoNodes(t *testing.T, version int, edit ...func(*workload.Spec)) (*cluster, workload.JobID) {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: version}})
	c.register("n1", 1)
	c.register("n2", 1)
	job := c.submit("train", 2, edit...)
	c.run(job, "n1/0", "n2/0")
	return c, job
}

// end reports the end of a job's process on each node in turn.
func (c *cluster) end(job workload.JobID, ends ...WorkloadEvent) {
	c.t.Helper()
	for i, end := range ends {
		kind := EventStopped
		if end.Cause == causeSelf || end.Cause == causeOOM {
			kind = EventExited
		}
		if end.Kind != "" {
			kind = end.Kind
		}
		c.report(c.event(kind, []workload.DeviceID{"n1/0", "n2/0"}[i], c.rank(job), func(e *WorkloadEvent) {
			e.Code, e.Cause, e.Told = end.Code, end.Cause, end.Told
		}))
	}
}

func TestAJobThatFinishesDuringAStopIsFinished(t *testing.T) {
	var (
		finished = WorkloadEvent{Cause: causeOrder, Told: &Told{Finished: true}}
		midway   = WorkloadEvent{Cause: causeOrder, Told: &Told{}}
		silent   = WorkloadEvent{Cause: causeOrder}
		saved    = WorkloadEvent{Cause: causeOrder, Code: 75}
	)
	for _, tt := range []struct {
		name          string
		first, second WorkloadEvent
		want          workload.Phase
		code          int
	}{
		{"the first node says so", finished, silent, workload.Succeeded, 0},
		{"the last node says so", silent, finished, workload.Succeeded, 0},
		{"code 0 alone", silent, silent, workload.Queued, 0},
		{"code 0 before the last step", midway, silent, workload.Queued, 0},
		{"one node has steps left", finished, midway, workload.Queued, 0},
		{"one node leaves for the stop", finished, saved, workload.Queued, 75},
		{"one node reboots", finished, WorkloadEvent{Cause: causeReboot}, workload.Queued, 0},
	} {
		c, job := twoNodes(t, SchemaVersion)
		c.do(Command{Steer: &JobSteered{Job: job, Requeue: true}})
		c.end(job, tt.first, tt.second)
		if j := c.s.Jobs.At(job); j.Phase != tt.want || j.Attempts[0].Outcome.Code != tt.code {
			t.Errorf("%s: got %s with code %d, want %s with %d", tt.name, j.Phase, j.Attempts[0].Outcome.Code, tt.want, tt.code)
		}
	}
}

func TestAStalledJobRestartsUntilItsAttemptsAreUsed(t *testing.T) {
	c, job := twoNodes(t, SchemaVersion, func(s *workload.Spec) { s.Limits.Stall, s.Limits.Attempts = time.Minute, 2 })
	for attempt, want := range []workload.Phase{workload.Queued, workload.Failed} {
		if attempt > 0 {
			c.pass(time.Hour.Milliseconds())
			c.run(job, "n1/0", "n2/0")
		}
		c.do(Command{Steer: &JobSteered{Job: job, Stalled: attempt + 1}})
		c.end(job, WorkloadEvent{Cause: causeOrder, Told: &Told{Finished: true}}, WorkloadEvent{Cause: causeOrder})
		c.expect(job, want, workload.Exited)
		if got := c.s.Jobs.At(job).Attempts[attempt].Reason.Code; got != workload.CodeStalled {
			t.Errorf("attempt %d: got %s, want %s", attempt+1, got, workload.CodeStalled)
		}
	}
}

func TestAFailureThatWouldRepeatEndsTheJob(t *testing.T) {
	for _, tt := range []struct {
		name     string
		version  int
		end      WorkloadEvent
		attempts int
	}{
		{"a full GPU", SchemaVersion, WorkloadEvent{Cause: causeOOM, Code: 1}, 1},
		{"a full GPU after a checkpoint", SchemaVersion, WorkloadEvent{Cause: causeOOM, Code: 1, Told: &Told{Save: &Save{Node: "n1", Step: 5}}}, 3},
		{"a full node", SchemaVersion, WorkloadEvent{Cause: causeOOM, Code: 137}, 2},
		{"a missing command", SchemaVersion, WorkloadEvent{Cause: causeSelf, Code: 127}, 2},
		{"a start without a program", SchemaVersion, WorkloadEvent{Kind: EventStartFailed, Cause: workload.CauseMissing}, 2},
		{"another failed start", SchemaVersion, WorkloadEvent{Kind: EventStartFailed}, 3},
		{"a crash", SchemaVersion, WorkloadEvent{Cause: causeSelf, Code: 1}, 3},
		{"an older log", Version11, WorkloadEvent{Cause: causeOOM, Code: 1}, 3},
	} {
		c, job := twoNodes(t, tt.version)
		for c.end(job, tt.end, WorkloadEvent{Cause: causeOrder, Code: 143}); c.s.Jobs.At(job).Phase == workload.Queued; {
			c.pass(time.Hour.Milliseconds())
			c.run(job, "n1/0", "n2/0")
			c.end(job, tt.end, WorkloadEvent{Cause: causeOrder, Code: 143})
		}
		if j := c.s.Jobs.At(job); j.Phase != workload.Failed || len(j.Attempts) != tt.attempts {
			t.Errorf("%s: got %s after %d attempts, want a failure after %d", tt.name, j.Phase, len(j.Attempts), tt.attempts)
		}
	}
}

func TestHowTheEndsOfNodesAddUp(t *testing.T) {
	order := ending{lost: true, cause: causeOrder}
	for name, tc := range map[string]struct {
		ends []ending
		want StopOutcome
	}{
		"its own exit":                {[]ending{{cause: causeSelf, told: &Told{}}}, StopOutcome{}},
		"a failed start, then a stop": {[]ending{{noProgram: true}, order}, StopOutcome{Stopped: true, Unfinished: true, NoProgram: true}},
	} {
		var got StopOutcome
		for _, e := range tc.ends {
			got.add(e)
		}
		expect.Equal(t, name, got, tc.want)
	}
}

func TestWhenAStoppedAttemptCountsAsFinished(t *testing.T) {
	requeued, reported := workload.Why(workload.CodeRequeued), StopOutcome{Stopped: true, Finished: true}
	for name, tc := range map[string]struct {
		script  string
		attempt Attempt
		want    bool
	}{
		"not stopped":           {"", Attempt{Started: 1}, false},
		"never started":         {"", Attempt{Preempted: true}, false},
		"with a successor":      {"", Attempt{Started: 1, Preempted: true, Course: Course{Successor: 2}}, false},
		"requeued":              {"", Attempt{Started: 1, Preempted: true, Reason: requeued}, false},
		"a script":              {"x", Attempt{Started: 1, Preempted: true}, false},
		"a script that says so": {"x", Attempt{Started: 1, Outcome: reported}, true},
		"a requeued script":     {"x", Attempt{Started: 1, Outcome: reported, Reason: requeued}, false},
	} {
		s := State{Schema: Version12}
		expect.Equal(t, name, s.finishedAnyway(Job{Spec: workload.Spec{Run: workload.Run{Script: tc.script}}}, tc.attempt), tc.want)
	}
}

func TestAStopThatComesTooLateIsNoPreemption(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	c.stop(job)
	c.exits(job, "a/0", 0)
	c.expect(job, workload.Succeeded, workload.Exited)
	expect.Equal(t, "preempted", c.newest(job).Preempted, false)
}

func TestOnlyARunningAttemptWithALimitStalls(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	stalled := Command{Steer: &JobSteered{Job: job, Stalled: 1}}
	c.ignores("no limit", stalled)
	c.ignores("no idle limit", Command{Steer: &JobSteered{Job: job, Idle: &Idleness{Attempt: 1, Until: 1}}})
	c.do(c.changeOf(job, func(s *workload.Spec) { s.Limits.Stall = time.Hour }))
	c.ignores("another attempt", Command{Steer: &JobSteered{Job: job, Stalled: 2}})
	c.steer(JobSteered{Job: job, Suspend: true})
	c.ignores("a suspension", stalled)
	c.stop(job)
	c.ignores("a stop", stalled)
}

func TestAFailureRepeatsOnlyWithTheSameCause(t *testing.T) {
	s := founded(t).s
	failed := func(code workload.Code, exit int) Attempt { return Attempt{Reason: workload.Why(code), Code: exit} }
	cannotRun, killed := failed(workload.CodeExit, 126), failed(workload.CodeOOM, 137)
	for name, tc := range map[string]struct {
		run          workload.Run
		before, last Attempt
		want         bool
	}{
		"twice":                {workload.Run{}, cannotRun, cannotRun, true},
		"a script":             {workload.Run{Script: "x"}, cannotRun, cannotRun, false},
		"another code":         {workload.Run{}, failed(workload.CodeExit, 1), cannotRun, false},
		"another reason":       {workload.Run{}, failed(workload.CodeExit, 137), killed, false},
		"its own memory limit": {workload.Run{Memory: workload.HostShare{Amount: 1}}, cannotRun, killed, true},
	} {
		expect.Equal(t, name, s.wouldRepeat(Job{Spec: workload.Spec{Run: tc.run}, Attempts: []Attempt{tc.before, tc.last}}, tc.last), tc.want)
	}
}
