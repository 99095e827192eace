package state

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestWhenDependenciesAreMet(t *testing.T) {
	s := New()
	s.At, s.Wall = 9000, 20_000
	for _, j := range []Job{
		{ID: 1, Group: 1, Phase: workload.Succeeded, Started: 1, Attempts: []Attempt{{Began: 1000}}},
		{ID: 2, Group: 1, Phase: workload.Failed, Started: 1, Attempts: []Attempt{{Began: 3000}}},
		{ID: 3, Group: 1, Phase: workload.Failed, Started: 1, Attempts: []Attempt{{Began: 2000}}},
		{ID: 4, Phase: workload.Queued},
		{ID: 5, Phase: workload.Cancelled, Ended: 7000},
		{ID: 6, Phase: workload.Active, Started: 1, Attempts: []Attempt{{}}},
	} {
		s.putJob(j)
	}
	type list = []workload.After
	secondAfter := func(job string, way int) workload.After {
		return workload.After{Job: job, On: workload.OnStart, Delay: time.Second, Way: way}
	}
	for name, tc := range map[string]struct {
		after  list
		status dependencyStatus
		from   workload.Instant
		by     string
	}{
		"a start":                {list{{Job: "1", On: workload.OnStart}}, met, 0, "1"},
		"a group's start":        {list{{Job: "1", On: workload.OnStart, Whole: true}}, met, 0, "1"},
		"a group's last start":   {list{{Job: "1", On: workload.OnStart, Whole: true, Delay: time.Second}}, met, 4000, "1"},
		"a failed group":         {list{{Job: "1", Whole: true}}, never, 0, "1"},
		"a lone job as a group":  {list{{Job: "4", Whole: true}}, open, 0, "4"},
		"an end without a start": {list{secondAfter("5", 0)}, met, 19_000, "5"},
		"an undated start":       {list{secondAfter("6", 0)}, met, 21_000, "6"},
		"the later of both":      {list{secondAfter("2", 0), secondAfter("1", 0)}, met, 4000, "2"},
		"the earlier way":        {list{secondAfter("2", 0), secondAfter("1", 1), secondAfter("3", 2)}, met, 2000, "1"},
		"a met way":              {list{{Job: "4"}, {Job: "1", Way: 1}, {Job: "6", Way: 2}}, met, 0, "1"},
		"all of a way":           {list{{Job: "1"}, {Job: "2", Way: 1}, {Job: "4"}}, open, 0, "4"},
		"no way":                 {list{{Job: "2"}, {Job: "3", Way: 1}}, never, 0, "2"},
		"the first that is open": {list{{Job: "4"}, {Job: "6"}, {Job: "1"}}, open, 0, "4"},
		"open, then impossible":  {list{{Job: "4"}, {Job: "2"}}, never, 0, "2"},
	} {
		t.Run(name, func(t *testing.T) {
			got := s.checkDependencies(&Job{Spec: workload.Spec{After: tc.after, Unmet: workload.UnmetWait}}, groupMemo{})
			expect.Equal(t, "status", got.dependencyStatus, tc.status)
			expect.Equal(t, "from", got.from, tc.from)
			expect.Equal(t, "decided by", got.by.Job, tc.by)
		})
	}
}

func TestAGroupNamesItsFirstUnfinishedAndFailedJobs(t *testing.T) {
	s := New()
	for id := workload.JobID(1); id <= 20; id++ {
		s.putJob(Job{ID: id, Group: 1, Phase: workload.Failed})
		s.putJob(Job{ID: id + 20, Group: 1, Phase: workload.Active, Started: 1})
	}
	expect.Equal(t, "unfinished", s.progressOf(1).unfinished.ID, 21)
	s.Jobs.Delete(1)
	expect.Equal(t, "failed, once the first is forgotten", s.progressOf(1).failed.ID, 2)
}

func afterFirstGroup(s *workload.Spec) {
	s.After = []workload.After{{Job: "1", On: workload.OnEnd, Whole: true}}
}

func TestAJobWaitsForLaterMembersOfAGroupToo(t *testing.T) {
	c := founded(t)
	first := c.submit("j", 1, inGroup("", 0))
	early := c.submit("j", 1, afterFirstGroup)
	second := c.submit("j", 1, inGroup("1", 0))
	c.cancel(first)
	expect.Equal(t, "after the first", c.phases(early), "w")
	c.cancel(second)
	expect.Equal(t, "after both", c.phases(early), "q")
}

func TestAnEndWithinOnePassReleasesThoseWhoWaitForTheGroup(t *testing.T) {
	c := founded(t)
	first := c.submit("j", 1, inGroup("", 0))
	c.submit("j", 1, afterFirstGroup)
	c.submit("j", 1, inGroup("1", 0), waitsFor(first, workload.OnSuccess))
	last := c.submit("j", 1, afterFirstGroup)
	c.cancel(first)
	expect.Equal(t, "phase", c.phases(last), "q")
}

func TestAJobGivesUpItsPlaceInAGroupForADependency(t *testing.T) {
	c := founded(t)
	c.submit("j", 1, inGroup("", 1))
	for range 3 {
		c.submit("j", 1, inGroup("1", 1))
	}
	other, cancelled := c.submit("j", 1), c.submit("j", 1)
	c.cancel(cancelled)
	c.do(c.changeOf(1, waitsFor(cancelled, workload.OnSuccess)))
	expect.Equal(t, "cancelled", c.phases(1, 2, 3, 4), "cqgg")
	c.do(c.changeOf(4, waitsFor(other, workload.OnEnd)))
	c.do(c.changeOf(2, waitsFor(other, workload.OnEnd)))
	expect.Equal(t, "waiting", c.phases(2, 3, 4), "wqw")
	c.cancel(other)
	expect.Equal(t, "back in line", c.phases(2, 3, 4), "gqg")
	c.do(Command{Cancel: &JobCancelled{Job: 2, Others: []workload.JobID{3, 4}}})
	expect.Equal(t, "groups at the end", c.s.Groups.Len(), 0)
}

func TestADelayedJobSaysWhenItMayStart(t *testing.T) {
	c := founded(t)
	c.running(onA)
	job := c.submit("j", 1, func(s *workload.Spec) {
		s.After = []workload.After{{Job: "1", On: workload.OnStart, Delay: time.Minute}}
	})
	want := workload.Why(workload.CodeWaitsOn, workload.FigJobName.Of("1"), workload.FigFrom.Of(c.at+oneMinute))
	expect.Equal(t, "reason", c.job(job).Reason, want)
}

func TestJobsThatWaitOnOneJobAreSettledByTheirOwnConditions(t *testing.T) {
	c := founded(t)
	first := c.submit("j", 1)
	onEnd, onStart := c.submit("j", 1, waitsFor(first, workload.OnEnd)), c.submit("j", 1, waitsFor(first, workload.OnStart))
	c.run(first, "a/0")
	expect.Equal(t, "phases", c.phases(onEnd, onStart), "wq")
}

func TestAnIndexIsADependencyFromVersion11(t *testing.T) {
	for version, want := range map[int]bool{Version10: false, Version11: true} {
		s := New()
		s.Schema = version
		s.putJob(Job{ID: 1, Task: workload.Task{Index: "0"}})
		given := []workload.After{{Job: "1_0"}}
		_, err := s.resolveDependencies(given)
		expect.Equal(t, fmt.Sprint("found in version ", version), err == nil, want)
		expect.Equal(t, "the command's list", given[0].Job, "1_0")
	}
}

func TestAJobSeesTheEndOfAGroupsYoungerMemberFromVersion13(t *testing.T) {
	for version, want := range map[int]string{Version12: "w", Version13: "q"} {
		c := upgraded(t, version)
		first := c.submit("j", 1, inGroup("", 0))
		waiter := c.submit("j", 1, afterFirstGroup)
		c.submit("j", 1, inGroup("1", 0), waitsFor(first, workload.OnSuccess))
		c.cancel(first)
		expect.Equal(t, fmt.Sprint("phase in version ", version), c.phases(waiter), want)
	}
}
