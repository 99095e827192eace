package state

import (
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func (c *cluster) steer(s JobSteered) Result {
	c.t.Helper()
	return c.try(Command{Actor: "ann", Steer: &s})
}

func TestHoldAndRelease(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 1)
	first, second := c.submit("a", 1), c.submit("b", 1)
	third := c.submit("c", 1, func(s *workload.Spec) { s.After = []workload.After{{Job: "a", On: "success"}} })
	for _, id := range []workload.JobID{second, third} {
		c.steer(JobSteered{Job: id, Hold: true})
		if j := c.s.Jobs.At(id); j.Phase != workload.Held || j.Reason.Code != workload.CodeOnHold || j.HeldBy != "ann" {
			t.Errorf("job %d is %s for %s", id, j.Phase, j.Reason.Code)
		}
	}
	if len(c.s.Waiting) != 0 {
		t.Errorf("%v wait", c.s.Waiting)
	}
	// A held job is not started, whatever a plan says.
	if r := c.try(Command{Plan: &Plan{Starts: []Start{{Job: second, Devices: c.seats("n1/0")}}}}); len(r.Refused) != 1 {
		t.Errorf("a held job was started: %+v", r)
	}
	c.pass(1000)
	c.steer(JobSteered{Job: second, Release: true})
	if j := c.s.Jobs.At(second); j.Phase != workload.Queued || j.Queued != c.at || j.HeldBy != "" {
		t.Errorf("released: %+v", j)
	}
	c.steer(JobSteered{Job: third, Release: true})
	if p := c.s.Jobs.At(third).Phase; p != workload.Waiting {
		t.Errorf("released while it waits on another: %s", p)
	}
	c.steer(JobSteered{Job: third, Hold: true})
	c.do(Command{Cancel: &JobCancelled{Job: first}})
	if p := c.s.Jobs.At(third).Phase; p != workload.Held {
		t.Errorf("held: %s", p)
	}
	c.steer(JobSteered{Job: third, Release: true})
	if p := c.s.Jobs.At(third).Phase; p != workload.Cancelled {
		t.Errorf("what it waited on was cancelled: %s", p)
	}
	for _, bad := range []JobSteered{{Job: second}, {Job: second, Hold: true, Release: true}, {Job: second, Requeue: true}, {Job: first, Hold: true}, {Job: 99, Hold: true}} {
		if r := c.steer(bad); r.Error == "" {
			t.Errorf("%+v is accepted", bad)
		}
	}
	if r := c.steer(JobSteered{Job: second, Release: true}); r.Error != "" {
		t.Errorf("releasing what is not held: %+v", r)
	}
}

func TestRequeueKeepsIdAndCountsAsNoFailure(t *testing.T) {
	for _, hold := range []bool{false, true} {
		c := newCluster(t)
		c.register("n1", 1)
		job := c.submit("a", 1, func(s *workload.Spec) { s.Limits.Attempts = 1 })
		c.run(job, "n1/0")
		if r := c.steer(JobSteered{Job: job, Requeue: true, Hold: hold}); r.Error != "" {
			t.Fatal(r.Error)
		}
		c.expect(job, workload.Active, workload.Stopping)
		c.report(c.event(EventStopped, "n1/0", c.rank(job), exit(0)))
		want := workload.Queued
		if hold {
			want = workload.Held
		}
		c.expect(job, want, workload.Preempted)
		j := c.s.Jobs.At(job)
		if j.Failures != 0 || j.Attempts[0].Reason.Code != workload.CodeRequeued {
			t.Errorf("job %+v", j)
		}
		if hold {
			c.steer(JobSteered{Job: job, Release: true})
		}
		c.freed("n1/0")
		c.run(job, "n1/0")
		// A hold on what runs waits for the attempt's end.
		c.steer(JobSteered{Job: job, Hold: true})
		c.expect(job, workload.Active, workload.Running)
		c.stop(job)
		c.report(c.event(EventStopped, "n1/0", c.rank(job), exit(0)))
		c.expect(job, workload.Held, workload.Preempted)
	}
}

// The secret of a script's keepers is gone with the job's end.
func TestKeyOfAScriptEndsWithIt(t *testing.T) {
	c := newCluster(t)
	c.register("n1", 1)
	job := c.do(Command{Submit: &JobSubmitted{Key: "secret", Spec: workload.Spec{Name: "a", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}, Script: "#!/bin/sh\n"}}}}).Job
	if c.s.Jobs.At(job).Key != "secret" {
		t.Error("it has none")
	}
	c.do(Command{Cancel: &JobCancelled{Job: job}})
	if c.s.Jobs.At(job).Key != "" {
		t.Error("it is kept")
	}
}

func TestContradictorySteeringIsRefused(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	for _, s := range []JobSteered{
		{}, {Suspend: true, Resume: true}, {Suspend: true, Hold: true},
		{Suspend: true, Release: true}, {Resume: true, Requeue: true}, {Requeue: true, Release: true},
	} {
		s.Job = job
		c.refuses("specify one of", Command{Steer: &s})
	}
}

func TestWhoMayLiftAHold(t *testing.T) {
	c := founded(t)
	job := c.running(onA)
	for _, s := range []JobSteered{{Hold: true, ForOwner: true}, {Release: true}} {
		s.Job, s.Rank = job, RankOperator
		c.do(Command{Steer: &s})
		expect.Equal(t, "rank once "+s.Action(), c.job(job).HoldRank, RankOwner)
	}
	c.do(Command{Steer: &JobSteered{Job: job, Hold: true, Rank: RankOperator}})
	c.do(Command{Steer: &JobSteered{Job: job, Requeue: true, Ended: true}})
	c.refuses("is not running", Command{Steer: &JobSteered{Job: job, Suspend: true}})
	c.freed("a/0")
	c.do(Command{Steer: &JobSteered{Job: job, Hold: true}})
	c.expect(job, workload.Held, workload.Preempted)
	expect.Equal(t, "a pause, which only scripts get", c.job(job).NotBefore, 0)
}
