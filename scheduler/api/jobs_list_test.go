package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// queue puts jobs into a fake: 1 by hand, 2 to 4 and 6 an array, 5 between them, 7 ended.
func queue(t testing.TB) *fake {
	f := newFake(t)
	put := func(id workload.JobID, actor string, phase workload.Phase, env map[string]string) {
		j := state.Job{ID: id, Actor: actor, Phase: phase, Reason: workload.Why(workload.CodeNew), YAML: state.TextOf("kind: Job\n"),
			Spec: workload.Spec{Name: "train-" + id.String(), Tenant: "research", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"x"}, Script: "#!/bin/sh\ncanary\n", Env: env}}}
		j.Spec, j.Task = j.Spec.WithoutTask()
		f.state.Jobs.Put(id, j)
	}
	put(1, "sue", workload.Queued, nil)
	for i, id := range []workload.JobID{2, 3, 4, 6} {
		env := map[string]string{"SLURM_ARRAY_TASK_ID": strconv.Itoa(i), "SLURM_ARRAY_TASK_COUNT": "4", "SLURM_JOB_USER": "tom", "SLURM_JOB_NAME": "Sweep", "SECRET": "canary"}
		if i > 0 {
			env["SLURM_ARRAY_JOB_ID"] = "2"
		}
		put(id, "lab", workload.Queued, env)
	}
	put(5, "sue", workload.Active, nil)
	put(7, "sue", workload.Failed, nil)
	f.state.NextJob = 8
	return f
}

func TestJobsArePickedByTheServer(t *testing.T) {
	op := NewOperator(queue(t).core(), quiet())
	ctx := as(t, "ann", identity.Admin)
	for name, c := range map[string]struct {
		req  *sluicev1.ListJobsRequest
		want string
	}{
		"those that have not ended": {&sluicev1.ListJobsRequest{}, "1 2 3 4 5 6"},
		"all":                       {&sluicev1.ListJobsRequest{All: true}, "1 2 3 4 5 6 7"},
		"one":                       {&sluicev1.ListJobsRequest{Ids: []string{"5"}}, "5"},
		"an array":                  {&sluicev1.ListJobsRequest{Ids: []string{"2"}}, "2 3 4 6"},
		"some of it, and another":   {&sluicev1.ListJobsRequest{Ids: []string{"2_[1-2,3]", "1"}}, "1 3 4 6"},
		"many references":           {&sluicev1.ListJobsRequest{Ids: []string{"2_1,2_[3-9],5,x,90,91,92,93,1_0"}}, "3 5 6"},
		"many, and an array":        {&sluicev1.ListJobsRequest{Ids: []string{"2,x,90,91,92,93,94,95,96"}}, "2 3 4 6"},
		"what is none":              {&sluicev1.ListJobsRequest{Ids: []string{"x", "99", "1_0"}}, ""},
		"ended, and not asked for":  {&sluicev1.ListJobsRequest{Ids: []string{"7"}}, ""},
		"by phase":                  {&sluicev1.ListJobsRequest{Phases: []string{"active", "failed"}, All: true}, "5 7"},
		"by who submitted":          {&sluicev1.ListJobsRequest{Users: []string{"sue"}}, "1 5"},
		"by who called sbatch":      {&sluicev1.ListJobsRequest{Users: []string{"tom"}}, "2 3 4 6"},
		"by tenant":                 {&sluicev1.ListJobsRequest{Tenants: []string{"other"}}, ""},
		"by part of a name":         {&sluicev1.ListJobsRequest{Search: "wee"}, "2 3 4 6"},
		"by id":                     {&sluicev1.ListJobsRequest{Search: "4"}, "4"},
	} {
		m, err := op.ListJobs(ctx, c.req)
		var got []string
		for _, j := range m.GetJobs() {
			got = append(got, j.Id)
		}
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q, %v; want %q", name, got, err, c.want)
		}
	}
}

// Indices of an array that wait for the same are one job of the answer; another reason, or a
// page, keeps them apart.
func TestArraysAreFoldedOnlyWhereTheyWaitAlike(t *testing.T) {
	f := queue(t)
	op := NewOperator(f.core(), quiet())
	ctx := as(t, "ann", identity.Admin)
	list := func(req *sluicev1.ListJobsRequest) string {
		t.Helper()
		req.Fold = true
		m, err := op.ListJobs(ctx, req)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, j := range m.Jobs {
			got = append(got, fmt.Sprint(j.Id, j.Tasks))
		}
		return strings.Join(got, " ")
	}
	if got := list(&sluicev1.ListJobsRequest{}); got != "1[] 2[0 1 2 3] 5[]" {
		t.Error(got)
	}
	if got := list(&sluicev1.ListJobsRequest{Ids: []string{"2_[1-2]"}}); got != "3[1 2]" {
		t.Error(got)
	}
	if got := list(&sluicev1.ListJobsRequest{Limit: 3}); got != "1[] 2[] 3[]" {
		t.Error(got)
	}
	j := f.state.Jobs.At(4)
	j.Reason = workload.Why(workload.CodeQuota)
	f.state.Jobs.Put(4, j)
	j = f.state.Jobs.At(6)
	j.Phase = workload.Active
	f.state.Jobs.Put(6, j)
	if got := list(&sluicev1.ListJobsRequest{}); got != "1[] 2[0 1] 4[2] 5[] 6[]" {
		t.Error(got)
	}
	for i, id := range []workload.JobID{2, 3, 4, 6} { // as they are since arrays have groups; a person renamed two
		j = f.state.Jobs.At(id)
		j.Group, j.Phase, j.Reason = 2, workload.Queued, workload.Why(workload.CodeNew)
		j.Spec.Run.Env = maps.Clone(j.Spec.Run.Env)
		if i%2 == 1 {
			j.Changes, j.Spec.Run.Env["SLURM_JOB_NAME"] = 1, "other"
		}
		f.state.Jobs.Put(id, j)
	}
	if got := list(&sluicev1.ListJobsRequest{}); got != "1[] 2[0 2] 3[1 3] 5[]" {
		t.Error(got)
	}
}

func TestPagesOfJobsMeetAndDoNotOverlap(t *testing.T) {
	op := NewOperator(queue(t).core(), quiet())
	ctx := as(t, "ann", identity.Admin)
	for _, newest := range []bool{false, true} {
		var got []string
		for req := (&sluicev1.ListJobsRequest{All: true, Limit: 3, Newest: newest}); ; {
			m, err := op.ListJobs(ctx, req)
			if err != nil || m.Total != 7 || len(m.Jobs) > 3 {
				t.Fatal(m, err)
			}
			for _, j := range m.Jobs {
				got = append(got, j.Id)
			}
			req.After = m.Next
			if m.Next == "" {
				break
			}
		}
		if newest {
			slices.Reverse(got)
		}
		if strings.Join(got, "") != "1234567" {
			t.Errorf("newest first %v: %q", newest, got)
		}
	}
	for _, bad := range []*sluicev1.ListJobsRequest{{Limit: -1}, {After: "x"}} {
		if _, err := op.ListJobs(ctx, bad); err == nil {
			t.Errorf("%v was taken", bad)
		}
	}
}

// With specs a list has no documents, shows what they say, and tells others no more.
func TestSpecsInListsTellWhatDocumentsDo(t *testing.T) {
	op := NewOperator(queue(t).core(), quiet())
	for who, role := range map[string]identity.Role{"ann": identity.Admin, "tom": identity.Submitter} {
		m, err := op.ListJobs(as(t, who, role), &sluicev1.ListJobsRequest{Ids: []string{"2_1"}, Specs: true})
		if err != nil || len(m.Jobs) != 1 {
			t.Fatal(m, err)
		}
		j := m.Jobs[0]
		var s workload.Spec
		if err := json.Unmarshal([]byte(j.Spec), &s); err != nil || j.SpecYaml != "" || strings.Contains(j.Spec, "canary") {
			t.Errorf("%s is told %v, %v", who, j, err)
		}
		if s.Run.Env["SLURM_JOB_NAME"] != "Sweep" || s.Run.Env["SLURM_ARRAY_TASK_ID"] != "1" || s.Gang.GPUs != 1 ||
			j.Withheld != (role == identity.Submitter) || j.Withheld == (s.Run.Script != "") || j.Withheld != (s.Run.Command[0] == config.Withheld) {
			t.Errorf("%s reads %+v", who, s)
		}
	}
}

// One of a hundred thousand is found without going through them, whether it stands alone
// or in an array. Allocations are counted, as times say little on a busy machine.
func TestOneJobOfManyIsFoundAtOnce(t *testing.T) {
	f := newFake(t)
	const jobs = 100_000
	env := map[string]string{"SLURM_ARRAY_TASK_ID": "0", "SLURM_ARRAY_TASK_COUNT": "2", "SLURM_ARRAY_JOB_ID": "50000"}
	for id := workload.JobID(1); id <= jobs; id++ {
		j := state.Job{ID: id, Actor: "sue", Phase: workload.Queued, Reason: workload.Why(workload.CodeNew), Spec: workload.Spec{Name: "j", Tenant: "research", Gang: workload.Gang{GPUs: 1}}}
		if id == 50_000 || id == 50_001 {
			j.Spec.Run.Env = env
			j.Spec, j.Task = j.Spec.WithoutTask()
		}
		f.state.Jobs.Put(id, j)
	}
	f.state.NextJob = jobs + 1
	op, ctx := NewOperator(f.core(), quiet()), as(t, "sue", identity.Submitter)
	// A process's first answer builds tables that have nothing to do with the number of jobs.
	if _, err := NewOperator(queue(t).core(), quiet()).ListJobs(ctx, &sluicev1.ListJobsRequest{}); err != nil {
		t.Fatal(err)
	}
	for id, n := range map[string]int{"77777": 1, "50000": 2, "50001": 1} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		m, err := op.ListJobs(ctx, &sluicev1.ListJobsRequest{Ids: []string{id}})
		runtime.ReadMemStats(&after)
		if err != nil || len(m.Jobs) != n {
			t.Fatal(id, len(m.GetJobs()), err)
		}
		if bytes := after.TotalAlloc - before.TotalAlloc; bytes > jobs {
			t.Errorf("job %s: %d bytes were allocated to find %d of %d", id, bytes, n, jobs)
		}
	}
}

// A page offers other phases and tenants with how many jobs there are, whatever is chosen now.
func TestJobsAreCountedByWhatCouldBeChosen(t *testing.T) {
	op := NewOperator(queue(t).core(), quiet())
	m, err := op.ListJobs(as(t, "ann", identity.Admin), &sluicev1.ListJobsRequest{All: true, Counts: true, Phases: []string{"queued"}, Search: "train", Limit: 1})
	if err != nil || len(m.Jobs) != 1 || m.Total != 5 || m.Phases["queued"] != 5 || m.Phases["active"] != 1 || m.Phases["failed"] != 1 || m.Tenants["research"] != 5 {
		t.Errorf("%v, %v", m, err)
	}
}
