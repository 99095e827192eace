package state

import (
	"fmt"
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
