package state

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// A rank that its node stops by itself, such as on a hot device, ends the
// attempt, and is neither the job's failure nor, where the rank saved and ended
// well, its success.
func TestD9RankCutByItsNodeIsNotTheJobsDoing(t *testing.T) {
	for _, code := range []int{0, 143} {
		c := newCluster(t)
		c.register("n1", 1)
		c.register("n2", 1)
		job := c.submit("a", 2)
		for attempt := 1; attempt <= 5; attempt++ { // more often than a job may fail
			c.run(job, "n1/0", "n2/0")
			c.report(c.event(EventStopped, "n1/0", c.rank(job), func(e *WorkloadEvent) {
				e.Code, e.Cause, e.Note = code, "order", "n1/0 is cut off: too hot"
			}))
			c.expect(job, workload.Active, workload.Stopping)
			c.report(c.event(EventStopped, "n2/0", c.rank(job), func(e *WorkloadEvent) { e.Code, e.Cause = code, "order" }))
			c.expect(job, workload.Queued, workload.Lost)
			j := c.s.Jobs.At(job)
			if j.Failures != 0 || j.NotBefore > c.s.Wall || j.Reason.Code != workload.CodeCut {
				t.Fatalf("exit code %d: %d failures, not before %d, %+v", code, j.Failures, j.NotBefore, j.Reason)
			}
			if text := j.Reason.Sentence("USD"); text != "Node n1 stopped it unasked: n1/0 is cut off: too hot." {
				t.Errorf("it says %q", text)
			}
		}
	}
}

// A job that runs out of memory has failed, and says of what.
func TestOutOfMemoryIsAFailureOfItsOwn(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 1)
	job := c.submit("a", 1)
	c.run(job, "n1/0")
	c.report(c.event(EventExited, "n1/0", c.rank(job), exit(137), func(e *WorkloadEvent) { e.Cause, e.Note = "oom", "the kernel killed 1 of its processes" }))
	c.expect(job, workload.Queued, workload.Exited)
	if j := c.s.Jobs.At(job); j.Failures != 1 || j.Reason.Code != workload.CodeOOM || j.Attempts[0].Code != 137 {
		t.Errorf("%+v", j)
	}
	c.run(job, "n1/0")
	c.report(c.event(EventExited, "n1/0", c.rank(job), exit(137), func(e *WorkloadEvent) { e.Cause = "self" }))
	if j := c.s.Jobs.At(job); j.Reason.Code != workload.CodeExit {
		t.Errorf("a crash: %+v", j.Reason)
	}
}
