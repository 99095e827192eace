package state

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnAttemptsReasonNamesItsNodeAndCause(t *testing.T) {
	for cause, want := range map[string]struct {
		kind EventKind
		code workload.Code
		note bool
	}{
		causeSelf:               {EventExited, workload.CodeExit, false},
		causeOOM:                {EventExited, workload.CodeOOM, true},
		workload.CauseDisk:      {EventExited, workload.CodeDiskFull, true},
		causeOrder:              {EventStopped, workload.CodeCut, true},
		workload.CauseForgotten: {EventStopped, workload.CodeForgotten, false},
		"lease":                 {EventStopped, workload.CodeLost, false},
	} {
		c := founded(t)
		job := c.running(onA)
		c.report(c.event(want.kind, "a/0", c.rank(job), func(e *WorkloadEvent) { e.Code, e.Cause, e.Note = 1, cause, "note" }))
		why := c.newest(job).Reason
		expect.Equal(t, cause, why.Code, want.code)
		expect.Equal(t, cause+": node", why.Node(), "a")
		expect.Equal(t, cause+": has the note", slices.Contains(why.Figures, workload.FigBecause.Of("note")), want.note)
		c.use("a/0", workload.Parked)
	}
}

func TestAGangRunsOnceEveryRankHasStarted(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 2)
	c.start(job, onAB...)
	report := func(kind EventKind, id workload.DeviceID, replanned ...workload.NodeID) {
		c.replans(Command{Events: &WorkloadsReported{Node: id.Node(), Events: []WorkloadEvent{c.event(kind, id, c.rank(job), exit(0))}}}, replanned...)
	}
	report(EventFreed, "a/0")
	report(EventFreed, "b/0", "a", "b")
	report(EventStarted, "a/0")
	c.report(c.event(EventStarted, "b/0", c.rank(job), func(e *WorkloadEvent) { e.Attempt++ }))
	c.expect(job, workload.Active, workload.Starting)
	report(EventStarted, "b/0")
	expect.Equal(t, "started", c.s.Jobs.At(job).Started, c.at)
	c.report(c.event(EventExited, "b/0", c.rank(job), exit(1), func(e *WorkloadEvent) { e.Attempt++ }))
	c.do(Command{Events: &WorkloadsReported{Node: "c", Events: []WorkloadEvent{c.event(EventExited, "b/0", c.rank(job), exit(1))}}})
	report(EventExited, "a/0")
	c.expect(job, workload.Active, workload.Running)
}

func TestARankThatStartsAfterItsStopKeepsItsDeviceBusy(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 1)
	c.start(job, "a/0")
	c.freed("a/0")
	c.do(Command{Cancel: &JobCancelled{Job: job, From: "192.0.2.1"}})
	c.report(c.event(EventStarted, "a/0", c.rank(job)))
	c.use("a/0", workload.Draining)
	expect.Equal(t, "busy", c.s.Devices.At("a/0").Busy, true)
	expect.Equal(t, "the job's reason", c.s.Jobs.At(job).Reason.Figures, []workload.Figure{workload.FigSourceAddress.Of("192.0.2.1")})
	expect.Equal(t, "figures that everybody sees", len(c.s.Devices.At("a/0").Reason.Figures), 0)
	c.freed("a/0")
	expect.Equal(t, "outcome", c.newest(job).Outcome, StopOutcome{Stopped: true, Unfinished: true})
}

func TestAMinersFailureHasItsOwnReason(t *testing.T) {
	once := workload.FigInARow.Of(1)
	for _, c := range []struct {
		failure Failure
		want    workload.Reason
	}{
		{Failure{Quit: workload.Quit{Refused: "other"}, Note: "n"}, workload.Why(workload.CodeOrderRefused, once, workload.FigBecause.Of("n"))},
		{Failure{Quit: workload.Quit{Said: "s"}, Kind: EventExited, Cause: causeOOM, Code: 9}, workload.Why(workload.CodeOOM, once, workload.FigExitCode.Of(9), workload.FigLastWords.Of("s"))},
	} {
		expect.Equal(t, "reason", c.failure.Reason(1), c.want)
	}
}

func TestARequestsIDServesOneContent(t *testing.T) {
	c := founded(t)
	submit := func(content string) Command {
		spec := workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}
		return Command{Request: "mine/submit/ann", Actor: "ann", Content: content, Submit: &JobSubmitted{Spec: spec}}
	}
	c.do(submit("a"))
	expect.Equal(t, "the same content repeats", c.do(submit("a")).Repeat, true)
	expect.Equal(t, "an older server's retry repeats", c.do(submit("")).Repeat, true)
	c.refuses(`"mine" was used for job 1`, submit("b"))
	expect.Equal(t, "an index is refused twice", c.s.Apply(c.s.Index, submit("a")).Error != "", true)
	c.refuses("0 bodies", Command{})
	c.refuses("without an id", Command{Server: &ServerAnnounced{}})
	c.refuses("not registered", Command{Events: &WorkloadsReported{Node: "x"}})
}

func TestARestoredClusterIsFrozenAndParked(t *testing.T) {
	c := founded(t)
	c.do(Command{Plan: &Plan{Moves: []Move{c.mine("a/0")}}})
	c.do(Command{Orders: &OrdersGiven{Orders: []GivenOrder{{Name: "a", Override: &config.Override{Freeze: true}}}}})
	c.do(Command{Authority: &AuthorityChanged{Step: AuthorityKept, Keepers: []string{"s1"}}})
	c.do(Command{Authority: &AuthorityChanged{Step: AuthorityTrusted, CA: []byte("c"), Key: []byte("k"), From: []byte("f")}})
	expect.Equal(t, "keepers before", c.s.Authority.Keepers, []string{"s1"})
	before := c.s.Index
	c.s.Revive(c.at, 0)
	_, frozen := c.s.Policy.Get(config.Key{Kind: config.KindOverride, Name: RestoreFreeze})
	expect.Equal(t, "frozen", frozen, true)
	expect.Equal(t, "the miner", c.s.Devices.At("a/0").Assigned.Kind, workload.Parked)
	expect.Equal(t, "keepers", c.s.Authority.Keepers, nil)
	expect.Equal(t, "an order's revision of the lost store", c.s.Orders[0].Basis, 0)
	expect.Equal(t, "revivals", c.s.Revived, []Revival{{After: before, Index: c.s.Index, At: c.at}})
}

func TestAGangsStepsReachItsNodesAndLeaveEarlierViewsAlone(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 2)
	c.start(job, onAB...)
	c.replans(reporting(c.event(EventFreed, "a/0")))
	c.replans(reporting(c.event(EventFreed, "b/0")), "a", "b")
	c.replans(reporting(c.event(EventStarted, "a/0", c.rank(job))))
	c.stop(job)
	c.replans(reporting(c.event(EventStopped, "a/0", c.rank(job), func(e *WorkloadEvent) { e.Saved = true })), "b")
	c.replans(reporting(c.event(EventFreed, "b/0")))
	expect.Equal(t, "the job that leaves", c.device("b/0").Leaving, 0)
	c.expect(job, workload.Queued, workload.Preempted)
}

func TestAnAttemptKeepsItsFirstOwnExitCode(t *testing.T) {
	for name, tc := range map[string]struct {
		first, second WorkloadEvent
		want          int
	}{
		"two failures": {WorkloadEvent{Cause: causeSelf, Code: 3}, WorkloadEvent{Cause: causeSelf, Code: 4}, 3},
		"a stop":       {WorkloadEvent{Cause: causeOrder, Code: 143}, WorkloadEvent{Cause: causeOrder, Code: 143}, 0},
		"a reboot":     {WorkloadEvent{Kind: EventExited, Cause: causeReboot, Code: 1}, WorkloadEvent{Cause: causeOrder}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			c, job := twoNodes(t, SchemaVersion)
			c.end(job, tc.first, tc.second)
			expect.Equal(t, "exit code", c.newest(job).Code, tc.want)
			expect.Equal(t, "saved", c.newest(job).Saved, false)
		})
	}
}

func TestARankThatHasEndedIsNeitherMissedNorStartedAgain(t *testing.T) {
	c := founded(t)
	job := c.running(onAB)
	c.exits(job, "a/0", 0)
	c.ignores("a late start", reporting(c.event(EventStarted, "a/0", c.rank(job))))
	c.ignores("its node forgot it", reporting(c.event(EventStopped, "a/0", c.rank(job), causedBy(workload.CauseForgotten))))
	c.report(c.event(EventStopped, "b/0", c.rank(job), causedBy(workload.CauseForgotten)))
	c.expect(job, workload.Queued, workload.Lost)
	expect.Equal(t, "reason", c.job(job).Reason.Code, workload.CodeForgotten)
}

func TestAStopDoesNotWaitForARankThatHasEnded(t *testing.T) {
	c := founded(t)
	job := c.running(onAB)
	c.exits(job, "a/0", 0)
	c.stop(job)
	expect.Equal(t, "leaving a", c.device("a/0").Leaving, 0)
	expect.Equal(t, "leaving b", c.device("b/0").Leaving, job)
	c.cancel(job)
	expect.Equal(t, "the first reason stays", c.newest(job).Reason.Code, workload.CodePreempted)
	c.exits(job, "b/0", 0)
	c.use("b/0", workload.Parked)
	c.expect(job, workload.Cancelled, workload.Preempted)
}

func TestAGangIsPreemptedAtOnceBeforeItStarts(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 1)
	c.start(job, "a/0")
	c.stop(job)
	expect.Equal(t, "preempted", c.newest(job).Preempted, true)
	expect.Equal(t, "leaving", c.device("a/0").Leaving, 0)
	expect.Equal(t, "checkpoint nodes", c.job(job).CheckpointNodes, nil)
	expect.Equal(t, "past use", c.s.Used, nil)
	c.cancel(job)
	c.expect(job, workload.Cancelled, workload.Preempted)
}

func TestADeviceShowsTheStartOfACapFromVersion13(t *testing.T) {
	for version, want := range map[int]bool{Version12: false, Version13: true} {
		c := upgraded(t, version)
		why := workload.Why(workload.CodePreempted, workload.FigFrom.Of(c.at))
		c.do(Command{Plan: &Plan{Stops: []Stop{{Job: c.running(onA), Attempt: 1, Reason: why}}}})
		_, shown := c.device("a/0").Reason.Value(workload.FigFrom)
		expect.Equal(t, fmt.Sprint("version ", version), shown, want)
	}
}

func TestAFailureSaysWhatItsNodeReported(t *testing.T) {
	for want, end := range map[string]WorkloadEvent{
		"no such file": {Kind: EventStartFailed, Note: "no such file"},
		"not told":     {Kind: EventExited, Cause: causeOOM},
	} {
		c := founded(t)
		job := c.running(onA)
		c.report(c.event(end.Kind, "a/0", c.rank(job), exit(1), func(e *WorkloadEvent) { e.Cause, e.Note = end.Cause, end.Note }))
		expect.Equal(t, "figures after code and node", c.newest(job).Reason.Figures[2:], []workload.Figure{workload.FigBecause.Of(want)})
	}
}

func TestAnAttemptsEndEndsItsSuspension(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	c.steer(JobSteered{Job: job, Suspend: true})
	c.pass(1000)
	c.exits(job, "a/0", 1)
	expect.Equal(t, "suspended time", c.newest(job).SuspendedTime(c.at+oneHour), 1000)
}

func TestABackoffDoesNotUndoALaterBegin(t *testing.T) {
	c := founded(t)
	job := c.running(onAB)
	c.exits(job, "a/0", 1)
	c.do(c.changeOf(job, func(s *workload.Spec) { s.NotBefore = c.at + oneHour }))
	c.freed("b/0")
	expect.Equal(t, "not before", c.job(job).NotBefore, c.at+oneHour)
}
