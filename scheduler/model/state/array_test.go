package state

import (
	"encoding/json"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// An array submitted as a whole equals its jobs submitted one by one. An invalid array adds no job.
func TestAnArrayIsItsJobs(t *testing.T) {
	spec := workload.Spec{Name: "sweep", Gang: workload.Gang{GPUs: 1}, Group: &workload.Group{Parallel: 2},
		Run: workload.Run{Command: []string{"true"}, Script: "#!/bin/sh", Env: map[string]string{"A": "b"}}}
	whole, apart := newest(t, "n1"), newest(t, "n1")
	for _, c := range []*cluster{whole, apart} {
		spec.After = []workload.After{{Job: c.submit("before", 1, func(*workload.Spec) {}).String(), On: workload.OnEnd}}
	}
	submit := Command{Actor: "ann", Submit: &JobSubmitted{Spec: spec, Indices: []int32{1, 3, 7}}}
	if submit.Needs() != Version10 {
		t.Errorf("an older server is sent an array: %d", submit.Needs())
	}
	first := whole.do(submit).Job
	name := ""
	for _, index := range submit.Submit.Indices {
		id := apart.do(Command{Actor: "ann", Submit: &JobSubmitted{Spec: slurm.Task(spec, int(index), name)}}).Job
		name = first.String()
		a, b := whole.s.Jobs.At(id), apart.s.Jobs.At(id)
		a.Submitted, b.Submitted = 0, 0
		one, err1 := json.Marshal(a)
		other, err2 := json.Marshal(b)
		if err1 != nil || err2 != nil || string(one) != string(other) || a.WholeSpec().Run.Env["SLURM_ARRAY_TASK_ID"] == "" {
			t.Errorf("job %d, %v %v:\n%s\n%s", id, err1, err2, one, other)
		}
	}
	if g, h := whole.s.Groups.At(first), apart.s.Groups.At(first); len(g.Behind) != len(h.Behind) || whole.s.NextJob != apart.s.NextJob {
		t.Errorf("%+v, %+v; %d, %d", g, h, whole.s.NextJob, apart.s.NextJob)
	}

	submit.Submit.Key = "secret"
	second := whole.do(submit).Job
	if a, b := whole.s.Jobs.At(second).Key, whole.s.Jobs.At(second+1).Key; a == "" || a == b || a == "secret" {
		t.Errorf("keepers of two jobs know %q and %q", a, b)
	}
	submit.Submit.Spec.Gang.GPUs = 100
	next := whole.s.NextJob
	if r := whole.try(submit); r.Err() == nil || whole.s.NextJob != next {
		t.Errorf("an array that never fits: %+v", r)
	}
}

func TestAGroupGoesByAgeBeforeVersion11(t *testing.T) {
	c := upgraded(t, Version10)
	c.submit("j", 1, inGroup("", 1))
	c.submit("j", 1, inGroup("1", 1))
	c.submit("j", 1, inGroup("1", 1), func(s *workload.Spec) { s.Value.Bid = 5e6 })
	c.cancel(1)
	expect.Equal(t, "phases", c.phases(2, 3), "qg")
}
