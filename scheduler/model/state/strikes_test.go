package state

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func manyAttempts(s *workload.Spec) { s.Limits.Attempts = 9 }

// attemptOn runs a queued job on a device for a second, and ends it with an exit code.
func (c *cluster) attemptOn(job workload.JobID, device workload.DeviceID, code int) {
	c.t.Helper()
	c.at = max(c.at, c.s.Jobs.At(job).NotBefore)
	c.run(job, device)
	c.pass(1000)
	c.report(c.event(EventExited, device, c.rank(job), exit(code)))
}

// struck lets enough jobs fail quickly on node a to close it.
func (c *cluster) struck() (jobs []workload.JobID) {
	for range strikesToClose {
		job := c.submit("j", 1, manyAttempts)
		c.attemptOn(job, "a/0", 1)
		jobs = append(jobs, job)
	}
	return jobs
}

func (c *cluster) verdict() Verdict { return c.s.Verdict(c.s.Nodes.At("a"), c.at) }

func TestANodeClosesWhenItsFailedJobsRunElsewhere(t *testing.T) {
	c := founded(t)
	jobs := c.struck()
	want := Verdict{Strikes: strikesToClose, Jobs: jobs, Until: c.at.Add(StrikeTTL)}
	expect.Equal(t, "one owner's failures", c.verdict(), want)
	c.attemptOn(jobs[0], "b/0", 0)
	want.Closed, want.Proven = true, 1
	expect.Equal(t, "one proof", c.verdict(), want)
	expect.Equal(t, "closed after its time", c.s.Verdict(c.s.Nodes.At("a"), want.Until).Closed, false)
	c.pass(20_000)
	c.run(jobs[1], "b/0")
	expect.Equal(t, "a young run proves nothing", c.verdict(), want)
	c.pass(600_000)
	expect.Equal(t, "a long run does", c.verdict().Proven, 2)
	c.report(c.event(EventExited, "b/0", c.rank(jobs[1]), exit(2)))
	expect.Equal(t, "failures after the refund", c.s.Jobs.At(jobs[1]).Failures, 1)
	c.attemptOn(jobs[1], "c/0", 3)
	expect.Equal(t, "failures without a second refund", c.s.Jobs.At(jobs[1]).Failures, 2)
	for _, job := range jobs[2:provenToHold] {
		c.attemptOn(job, "b/0", 0)
	}
	c.register("a", 2)
	_, closed := c.s.NodeClosed(c.s.Nodes.At("a"), want.Until)
	expect.Equal(t, "closed for good", closed, true)
	c.setPolicy(`{kind: Tenant, name: red}`, `{kind: Tenant, name: blue}`)
	expect.Equal(t, "closed by one of several tenants", c.verdict().Closed, false)
	c.do(Command{Resume: &NodesResumed{Nodes: []workload.NodeID{"a"}}})
	expect.Equal(t, "resumed", c.verdict(), Verdict{})
}

func TestWhatTakesStrikesAway(t *testing.T) {
	c := founded(t)
	jobs := c.struck()
	c.s.Jobs.Ref(jobs[0]).Actor = "bob"
	expect.Equal(t, "closed by two owners", c.verdict().Closed, true)
	c.attemptOn(jobs[1], "b/0", 1)
	expect.Equal(t, "closed though a job fails everywhere", c.verdict().Closed, false)
	c.pass(StrikeTTL.Milliseconds())
	c.attemptOn(jobs[0], "a/0", 2)
	expect.Equal(t, "strikes after their time", len(c.s.Nodes.At("a").Strikes), 1)
	c.attemptOn(jobs[2], "a/0", 0)
	expect.Equal(t, "strikes after a success", len(c.s.Nodes.At("a").Strikes), 0)
}

func TestANodesFaultCostsAJobNoAttempt(t *testing.T) {
	c := founded(t)
	job := c.submit("j", 1)
	for i := range nodesToHold + 1 {
		node := fmt.Sprint("n", i)
		c.register(node, 1)
		c.at = max(c.at, c.s.Jobs.At(job).NotBefore)
		c.run(job, gpu(node, 0).ID)
		c.report(c.event(EventExited, gpu(node, 0).ID, c.rank(job), func(e *WorkloadEvent) { e.Code, e.Cause = 1, workload.CauseNode }))
		j := c.s.Jobs.At(job)
		expect.Equal(t, "failures", j.Failures, 0)
		expect.Equal(t, "pauses", j.NotBefore > c.at, i > 0)
		expect.Equal(t, "held", j.Held, i == nodesToHold)
	}
	job = c.submit("image", 1)
	c.start(job, "a/0")
	c.report(c.event(EventStartFailed, "a/0", c.rank(job), func(e *WorkloadEvent) { e.Cause, e.Wait = workload.CauseImage, workload.HourMillis }))
	expect.Equal(t, "reason", c.newest(job).Reason.Code, workload.CodeImage)
	expect.Equal(t, "the next try", c.s.Jobs.At(job).NotBefore, c.at+workload.HourMillis)
}

func TestAnOldLogBlamesNoNodeForAnExit(t *testing.T) {
	for schema, want := range map[int]workload.AttemptPhase{Version4: workload.Exited, SchemaVersion: workload.Lost} {
		s := New()
		s.Schema = schema
		if got, _ := s.attributeFailure(1, Attempt{}, workload.Exited, workload.Why(workload.CodeImage)); got != want {
			t.Errorf("version %d: got the phase %s, want %s", schema, got, want)
		}
	}
}

func TestWhichEndsBlameANode(t *testing.T) {
	for name, tc := range map[string]struct {
		phase  workload.AttemptPhase
		code   workload.Code
		exit   int
		node   workload.NodeID
		strike bool
	}{
		"a failed start": {workload.Exited, workload.CodeStartFailed, 127, "a", true},
		"an image":       {workload.Lost, workload.CodeImage, 0, "a", false},
		"a reboot":       {workload.Lost, workload.CodeRebooted, 1, "", false},
		"a preemption":   {workload.Preempted, workload.CodeNodeFault, 1, "", false},
	} {
		a := Attempt{Phase: tc.phase, Code: tc.exit, Reason: workload.Why(tc.code, workload.FigNode.Of("a"))}
		expect.Equal(t, name+": node", a.FailedOn(), tc.node)
		expect.Equal(t, name+": strike", a.isStrike(), tc.strike)
	}
}

func TestOnlyALaterAndGoodRunElsewhereProvesAStrike(t *testing.T) {
	for name, a := range map[string]Attempt{
		"an earlier run": {Number: 1, Ran: oneHour},
		"a short run":    {Number: 3, Ran: 10_000},
		"out of memory":  {Number: 3, Phase: workload.Exited, Code: 137, Reason: workload.Why(workload.CodeOOM)},
	} {
		well, _ := Job{Attempts: []Attempt{a}}.resultsElsewhere("a", Strike{Attempt: 2}, 0)
		expect.Equal(t, name, well, false)
	}
}

func TestAMinuteOfWorkClearsEarlierStrikes(t *testing.T) {
	for name, tc := range map[string]struct {
		struck workload.Instant
		ran    int64
		cause  string
		want   int
	}{
		"a minute":                      {0, oneMinute, causeSelf, 0},
		"a strike meanwhile":            {1, oneMinute, causeSelf, 1},
		"soon out of memory":            {0, 1, causeOOM, 1},
		"a strike after an expired one": {-10 * oneMinute, 0, causeSelf, 1},
	} {
		t.Run(name, func(t *testing.T) {
			c := founded(t)
			job := c.running(onA)
			c.s.setStrikes("a", []Strike{{At: c.at + tc.struck}})
			c.pass(tc.ran)
			c.report(c.event(EventExited, "a/0", c.rank(job), exit(1), causedBy(tc.cause)))
			expect.Equal(t, "strikes", len(c.s.Nodes.At("a").Strikes), tc.want)
		})
	}
}

func TestStrikesAreBoundedAndThoseOfForgottenJobsDoNotCount(t *testing.T) {
	c := founded(t)
	c.s.setStrikes("a", slices.Repeat([]Strike{{Job: 99, At: c.at}}, strikesKept))
	c.exits(c.running(onA), "a/0", 1)
	expect.Equal(t, "kept", len(c.s.Nodes.At("a").Strikes), strikesKept)
	expect.Equal(t, "valid", c.verdict().Strikes, 1)
}

func TestUnprovenStrikesCloseNoLoneNodeAndRefundNothing(t *testing.T) {
	c := newest(t, "a")
	jobs := c.struck()
	c.exits(c.running(onA, ofRed), "a/0", 1)
	expect.Equal(t, "closed alone", c.verdict().Closed, false)
	c.register("b", 1)
	expect.Equal(t, "closed beside another", c.verdict().Closed, true)
	c.attemptOn(jobs[0], "a/0", 1)
	expect.Equal(t, "failures", c.job(jobs[0]).Failures, 2)
}

func TestAFailureOnAQuarantinedGPUIsTheNodesFault(t *testing.T) {
	for code, want := range map[int]workload.AttemptPhase{0: workload.Exited, 1: workload.Lost} {
		c := founded(t)
		job := c.running(onA)
		c.describe("a/0", func(d *Device) { d.Health = workload.InQuarantine })
		c.exits(job, "a/0", code)
		c.expectAttempt(job, want)
	}
}

func TestANodesFaultExplainsAnotherRanksFailureButNoStop(t *testing.T) {
	for name, tc := range map[string]struct {
		version   int
		preempted bool
		want      workload.Code
	}{
		"a failure":         {Version11, false, workload.CodeNodeFault},
		"a preemption":      {Version11, true, workload.CodePreempted},
		"before version 11": {Version10, false, workload.CodeExit},
	} {
		t.Run(name, func(t *testing.T) {
			c, job := twoNodes(t, tc.version)
			if tc.preempted {
				c.stop(job)
			}
			c.end(job, WorkloadEvent{Cause: causeSelf, Code: 1}, WorkloadEvent{Cause: workload.CauseNode})
			expect.Equal(t, "reason", c.job(job).Reason.Code, tc.want)
		})
	}
}

func TestOnlyQuickLossesInARowDelayAJob(t *testing.T) {
	for name, tc := range map[string]struct {
		before Attempt
		want   workload.Instant
	}{
		"a quick loss":          {Attempt{Phase: workload.Lost}, 10_000},
		"a loss after a minute": {Attempt{Phase: workload.Lost, Ran: oneMinute}, 0},
		"a preemption":          {Attempt{Phase: workload.Preempted, Started: 1}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			c := founded(t)
			j := c.job(c.submit("j", 1))
			j.Attempts = []Attempt{tc.before}
			c.s.putJob(j)
			c.run(j.ID, "a/0")
			c.report(c.event(EventStopped, "a/0", c.rank(j.ID), causedBy(workload.CauseNode)))
			expect.Equal(t, "wait", c.job(j.ID).NotBefore-c.at, tc.want)
			expect.Equal(t, "earlier nodes with a fault", c.job(j.ID).faultedNodes(), 0)
		})
	}
}

func TestAFailedPullNamesItsNextTry(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	e := c.event(EventStartFailed, "a/0", c.rank(job), causedBy(workload.CauseImage))
	e.Wait = oneHour
	c.report(e)
	got, _ := c.job(job).Reason.Value(workload.FigNextTry)
	expect.Equal(t, "next try", workload.Instant(got), c.at+oneHour)
}
