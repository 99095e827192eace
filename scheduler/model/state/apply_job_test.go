package state

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

func TestAnArraysSizeIsBoundedByTheVersion(t *testing.T) {
	for version, limit := range map[int]int{Version10: 1000, Version11: slurm.MaxArray} {
		r := upgraded(t, version).applyUnchecked(arrayCommand(plainSpec(), limit+1))
		expect.Equal(t, "error", r.Error, fmt.Sprintf("array.indices: got %d indices, but the limit is %d", limit+1, limit))
	}
}

func TestAGPUThatJustMatchesAGangIsEligible(t *testing.T) {
	spec := workload.Spec{Gang: workload.Gang{Models: []workload.ModelName{"g1"}, Memory: 24 << 30, Site: "north"}}
	d := Device{Device: gpu("a", 0), Site: "north"}
	expect.Equal(t, "a GPU", Eligible(spec, d), true)
	d.Kind = workload.ASIC
	expect.Equal(t, "an ASIC", Eligible(spec, d), false)
}

func TestAJobIsFoundByItsNameOrIndex(t *testing.T) {
	s := New()
	for _, j := range []Job{
		{ID: 1, Task: workload.Task{Index: "0"}},
		{ID: 2, Task: workload.Task{Index: "1", Array: "1"}},
		{ID: 3, Task: workload.Task{Index: "2"}},
		{ID: 4, Spec: workload.Spec{Name: "run_1"}},
		{ID: 5, Spec: workload.Spec{Name: "_1"}},
	} {
		s.putJob(j)
	}
	for id := workload.JobID(6); id <= 50; id++ {
		s.putJob(Job{ID: id, Spec: workload.Spec{Name: "copy"}, Task: workload.Task{Index: "1", Array: "1"}})
	}
	for text, want := range map[string]workload.JobID{"1_0": 1, "1_1": 2, "1_2": 0, "run_1": 4, "_1": 5, "copy": 50} {
		got, _ := s.FindJob(text)
		expect.Equal(t, text, got, want)
	}
	_, err := s.FindJob("1_*")
	expect.Equal(t, "a pattern", err.Kind, workload.Invalid)
	expect.Equal(t, "the array of a lone job", s.Jobs.Ref(4).Array(), "")
}

func TestOldJobsAreForgottenUnlessNeededOrStopping(t *testing.T) {
	for name, cmd := range map[string]Command{
		"by a submission":        {Submit: &JobSubmitted{Spec: plainSpec()}},
		"by a bulk cancellation": {Cancel: &JobCancelled{Job: 1, Others: []workload.JobID{2}}},
	} {
		t.Run(name, func(t *testing.T) {
			c := founded(t)
			stopping, needed, over := c.running(onA), c.submit("j", 1), c.running([]workload.DeviceID{"b/0"})
			c.submit("j", 1, after(workload.OnEnd, "1", "2"))
			unneeded := c.running([]workload.DeviceID{"c/0"})
			c.cancel(unneeded)
			c.cancel(stopping)
			c.cancel(needed)
			c.exits(over, "b/0", 0)
			c.s.Policy = config.NewSet(config.Document{Kind: config.KindCluster, Name: "default", Cluster: &config.Cluster{KeepJobs: 1}})
			c.do(cmd)
			expect.Equal(t, "ended jobs", c.s.Finished, []workload.JobID{unneeded, stopping, needed})
		})
	}
}

func TestAnOlderJobJoinsTheWaitingWithoutChangingAView(t *testing.T) {
	c := founded(t)
	first, second := c.submit("j", 1), c.submit("j", 1)
	for range 3 {
		c.submit("j", 1, waitsFor(first, workload.OnEnd))
	}
	c.replans(c.changeOf(second, waitsFor(first, workload.OnEnd)))
	expect.Equal(t, "waiting", c.s.Waiting, []workload.JobID{2, 3, 4, 5})
}
