package state

import (
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// A job that waits for another's start or failure is queued when that happens, and is cancelled when it
// no longer can.
func TestChainOnStartAndFailure(t *testing.T) {
	for name, tt := range map[string]struct {
		end            func(c *cluster, job workload.JobID)
		start, failure workload.Phase
	}{
		"runs":     {func(c *cluster, job workload.JobID) {}, workload.Queued, workload.Waiting},
		"succeeds": {func(c *cluster, job workload.JobID) { c.report(c.event(EventExited, "n1/0", c.rank(job), exit(0))) }, workload.Queued, workload.Cancelled},
		"fails":    {func(c *cluster, job workload.JobID) { c.report(c.event(EventExited, "n1/0", c.rank(job), exit(1))) }, workload.Queued, workload.Queued},
	} {
		c := newCluster(t)
		c.do(Command{Raise: &SchemaRaised{To: SchemaVersion}})
		c.register("n1", 1)
		first := c.submit("first", 1, func(s *workload.Spec) { s.Limits.Attempts = 1 })
		after := func(on string) workload.JobID {
			return c.submit("after-"+on, 1, func(s *workload.Spec) { s.After = []workload.After{{Job: "first", On: on}} })
		}
		starts, fails := after(workload.OnStart), after(workload.OnFailure)
		if p := c.s.Jobs.At(starts).Phase; p != workload.Waiting {
			t.Errorf("before the start: %s", p)
		}
		c.run(first, "n1/0")
		tt.end(c, first)
		if a, b := c.s.Jobs.At(starts).Phase, c.s.Jobs.At(fails).Phase; a != tt.start || b != tt.failure {
			t.Errorf("it %s: what waits for its start is %s, for its failure %s", name, a, b)
		}
		c.check()
	}
}

// A cancelled job may still save what its successor will read. So the successor waits for the last
// process, on every server alike.
func TestChainWaitsForTheLastProcess(t *testing.T) {
	for _, tt := range []struct {
		schema int
		waits  workload.Phase
	}{{SchemaVersion, workload.Waiting}, {Version4, workload.Queued}} {
		c := newCluster(t)
		c.do(Command{Raise: &SchemaRaised{To: tt.schema}})
		c.register("n1", 1)
		c.register("n2", 1)
		first := c.submit("first", 2)
		next := c.submit("next", 1, func(s *workload.Spec) { s.After = []workload.After{{Job: "first", On: "end"}} })
		never := c.submit("never", 1, func(s *workload.Spec) { s.After = []workload.After{{Job: "first"}} })
		c.run(first, "n1/0", "n2/0")
		c.do(Command{Cancel: &JobCancelled{Job: first}})
		c.report(c.event(EventExited, "n1/0", c.rank(first), exit(0)))
		if j := c.s.Jobs.At(first); !j.Completing() || c.s.Jobs.At(next).Phase != tt.waits {
			t.Errorf("version %d: a rank still runs, completing is %t and the next job is %s", tt.schema, j.Completing(), c.s.Jobs.At(next).Phase)
		}
		c.report(c.event(EventExited, "n2/0", c.rank(first), exit(0)))
		if j := c.s.Jobs.At(first); j.Completing() || c.s.Jobs.At(next).Phase != workload.Queued || c.s.Jobs.At(never).Phase != workload.Cancelled {
			t.Errorf("version %d: all ranks have gone, completing is %t, the next job is %s, one that wanted success %s", tt.schema, j.Completing(), c.s.Jobs.At(next).Phase, c.s.Jobs.At(never).Phase)
		}
		c.check()
	}
}
