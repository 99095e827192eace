package state

import (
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
