package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAMissingCheckpointHoldsItsJobAndNamesTheWorkAtStake(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	fail := func(cause string) {
		c.report(c.event(EventStartFailed, "a/0", c.rank(job), causedBy(cause)))
	}
	fail(workload.CauseCheckpointMissing)
	expect.Equal(t, "held without any checkpoint", c.job(job).Held, false)
	c.run(job, "a/0")
	c.pass(oneMinute)
	c.save(job, "a", 5, 0)
	c.stop(job)
	c.freed("a/0")
	c.run(job, "a/0")
	fail(workload.CauseCheckpointMissing)
	c.expect(job, workload.Held, workload.Lost)
	expect.Equal(t, "work", c.job(job).Reason.Figures[3:], []workload.Figure{workload.FigWorkLostWithIt.Of(time.Minute)})
	c.steer(JobSteered{Job: job, Release: true})
	c.run(job, "a/0")
	fail(workload.CauseCheckpointCopy)
	expect.Equal(t, "given up after a failed copy", c.job(job).Gone, nil)
}

func TestAMissingSeedIsNoLostWorkOfTheNewJob(t *testing.T) {
	c := founded(t)
	earlier := c.running(onA)
	c.pass(oneMinute)
	c.do(saving(earlier, Save{Node: "a", Path: "p", At: c.at}))
	c.exits(earlier, "a/0", 0)
	job := c.running(onA, func(s *workload.Spec) { s.Checkpoint.Dir, s.Checkpoint.From = "ckpt/{job}", earlier.String() })
	c.report(c.event(EventStartFailed, "a/0", c.rank(job), causedBy(workload.CauseCheckpointMissing)))
	expect.Equal(t, "work", c.job(job).Reason.Figures[3:], []workload.Figure{workload.FigWorkLostWithIt.Of(0)})
}
