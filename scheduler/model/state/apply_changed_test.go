package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func inGroup(first string, parallel int) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Group = &workload.Group{First: first, Parallel: parallel} }
}

func TestWhichChangesOfAJobAreRefused(t *testing.T) {
	c := founded(t)
	member, job := c.submit("j", 1, inGroup("", 1)), c.running(onA)
	longLease := func(s *workload.Spec) { s.Limits.Lease = time.Hour }
	c.refuses("gang.gpus", c.changeOf(member, func(s *workload.Spec) { s.Gang.GPUs = -1 }))
	c.refuses("join or leave", c.changeOf(member, inGroup("2", 1)))
	c.refuses("join or leave", c.changeOf(job, inGroup("1", 1)))
	c.do(c.changeOf(job, func(s *workload.Spec) { s.Run.Env = map[string]string{"A": "1"} }))
	c.stop(job)
	c.refuses("is running", c.changeOf(job, longLease))
	c.freed("a/0")
	c.do(c.changeOf(job, longLease))
	c.replans(c.longer(job, 0))
}

func TestADependencyByNameIsStoredByID(t *testing.T) {
	c := founded(t)
	c.submit("prep", 1)
	changed, submitted := c.submit("j", 1), c.submit("j", 1, after(workload.OnEnd, "prep"))
	c.do(c.changeOf(changed, after(workload.OnEnd, "prep")))
	expect.Equal(t, "submitted", c.job(submitted).Spec.After[0].Job, "1")
	expect.Equal(t, "changed", c.job(changed).Spec.After[0].Job, "1")
}

func TestAnImpossibleDependencyEndsTheJobsBehindItToo(t *testing.T) {
	for name, around := range map[string]func(c *cluster, job workload.JobID, change Command){
		"queued": func(c *cluster, _ workload.JobID, change Command) { c.do(change) },
		"held": func(c *cluster, job workload.JobID, change Command) {
			c.steer(JobSteered{Job: job, Hold: true})
			c.do(change)
			c.steer(JobSteered{Job: job, Release: true})
		},
		"stopping": func(c *cluster, job workload.JobID, change Command) {
			c.run(job, "a/0")
			c.stop(job)
			c.do(change)
			c.freed("a/0")
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := founded(t)
			cancelled, job := c.submit("j", 1), c.submit("j", 1)
			last := c.submit("j", 1, waitsFor(job, workload.OnSuccess))
			c.cancel(cancelled)
			around(c, job, c.changeOf(job, waitsFor(cancelled, workload.OnSuccess)))
			want := workload.Why(workload.CodeWaitsOn, workload.FigJobName.Of("2"), workload.FigEnded.Of("cancelled"))
			expect.Equal(t, "reason", c.job(last).Reason, want)
		})
	}
}

func TestAGroupsNewLimitReachesItsUnfinishedJobs(t *testing.T) {
	c := founded(t)
	c.submit("j", 1, inGroup("", 1))
	c.submit("j", 1, inGroup("1", 1))
	c.submit("j", 1, inGroup("1", 1))
	c.submit("j", 1, inGroup("1", 1), func(s *workload.Spec) { s.Value.Bid = 5e6 })
	c.submit("j", 1, inGroup("1", 1), waitsFor(2, workload.OnEnd))
	c.cancel(c.submit("j", 1, inGroup("1", 1)))
	c.submit("of-another-group", 1, inGroup("", 1))
	c.run(1, "a/0")
	c.cancel(1)
	c.replans(c.changeOf(2, inGroup("1", 2)))
	expect.Equal(t, "the best bid goes beside the job that stops", c.phases(2, 3, 4, 5), "ggqw")
	for job, want := range map[workload.JobID]int{1: 2, 3: 2, 6: 1, 7: 1} {
		expect.Equal(t, "limit of job "+job.String(), c.job(job).Spec.Group.Parallel, want)
	}
	c.pass(1)
	c.do(c.changeOf(2, inGroup("1", 0)))
	expect.Equal(t, "without a limit", c.phases(2, 3, 4, 5), "qqqw")
	expect.Equal(t, "a queued job keeps its waiting time", c.job(4).Queued, c.at-1)
	expect.Equal(t, "the group is stored", c.s.Groups.Has(1), false)
}

func TestAJobThatLosesItsDependencyWaitsOnlyForItsGroup(t *testing.T) {
	c := founded(t)
	first := c.submit("j", 1, inGroup("", 1))
	second := c.submit("j", 1, inGroup("1", 1), waitsFor(first, workload.OnEnd))
	c.do(c.changeOf(second, func(s *workload.Spec) { s.After = nil }))
	expect.Equal(t, "phases", c.phases(first, second), "qg")
	expect.Equal(t, "jobs that wait on others", c.s.Waiting, nil)
}

func TestAnUpdateDoesNotReopenADependencyThatWasMet(t *testing.T) {
	c := founded(t)
	first, other := c.submit("j", 1), c.submit("j", 1)
	second := c.submit("j", 1, waitsFor(first, workload.OnEnd))
	c.cancel(first)
	c.steer(JobSteered{Job: first, Requeue: true, Ended: true})
	c.do(c.changeOf(second, func(s *workload.Spec) { s.Value.Bid++ }))
	expect.Equal(t, "phase after a new bid", c.phases(second), "q")
	c.do(c.changeOf(second, waitsFor(other, workload.OnEnd)))
	expect.Equal(t, "phase after a new dependency", c.phases(second), "w")
}
