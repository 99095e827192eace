package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// An older server shows only the text that the log has given it.
func TestAnUpdateStoresTheJobsTextOnlyForOlderServers(t *testing.T) {
	for _, finalized := range []bool{false, true} {
		f, op := working(t)
		if finalized {
			f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
		}
		m, err := op.UpdateJob(as(t, "sue", identity.Submitter), &sluicev1.UpdateJobRequest{Id: f.submit(1), Name: new("renamed")})
		expect.NoError(t, err)
		if got := m.GetSpecYaml(); !strings.Contains(got, "name: renamed") {
			t.Errorf("finalized = %t: got the document %q, want the new name in it", finalized, got)
		}
		want := m.GetSpecYaml()
		if finalized {
			want = ""
		}
		expect.Equal(t, fmt.Sprint("the stored text with finalized = ", finalized), f.View().Jobs.At(1).YAML.String(), want)
	}
}

func TestAnUpdateChangesOnlyWhatItNames(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	id, first := f.submit(2), f.submit(1)
	later := start.Add(48 * time.Hour)
	after := &sluicev1.JobConditions{Conditions: []*sluicev1.JobCondition{{Job: first, On: workload.OnStart, DelayMs: 60_000}}}
	for _, c := range []struct {
		req    *sluicev1.UpdateJobRequest
		change func(*workload.Spec)
	}{
		{&sluicev1.UpdateJobRequest{Priority: new("low")}, func(s *workload.Spec) { s.Value.Priority = "low" }},
		{&sluicev1.UpdateJobRequest{DeadlineMs: new(int64(later))}, func(s *workload.Spec) { s.Value.Deadline = later }},
		{&sluicev1.UpdateJobRequest{NotBeforeMs: new(int64(start))}, func(s *workload.Spec) { s.NotBefore = start }},
		{&sluicev1.UpdateJobRequest{TimeMs: new(time.Hour.Milliseconds())}, func(s *workload.Spec) { s.Limits.Time = time.Hour }},
		{&sluicev1.UpdateJobRequest{TimeMs: new(int64(0))}, func(s *workload.Spec) { s.Limits.Time = 0 }},
		{&sluicev1.UpdateJobRequest{PerNode: new(int64(1))}, func(s *workload.Spec) { s.Gang.PerNode = 1 }},
		{&sluicev1.UpdateJobRequest{Gpus: new(int64(1))}, func(s *workload.Spec) { s.Gang.GPUs = 1 }},
		{&sluicev1.UpdateJobRequest{Env: map[string]string{"A": "1"}}, func(s *workload.Spec) { s.Run.Env = map[string]string{"A": "1"} }},
		{&sluicev1.UpdateJobRequest{After: after}, func(s *workload.Spec) {
			s.After = []workload.After{{Job: first, On: workload.OnStart, Delay: time.Minute}}
		}},
		{&sluicev1.UpdateJobRequest{After: &sluicev1.JobConditions{}}, func(s *workload.Spec) { s.After = nil }},
	} {
		want := f.View().Jobs.Ref(1).WholeSpec()
		c.change(&want)
		c.req.Id = id
		m, err := op.UpdateJob(as(t, "sue", identity.Submitter), c.req)
		expect.NoError(t, err)
		expect.Equal(t, fmt.Sprint("the document after ", c.req), m.GetSpecYaml(), config.RenderJob(want))
	}
}

func TestAnInvalidUpdateChangesNothing(t *testing.T) {
	f, op := working(t)
	id := f.submit(2)
	before := f.View().Index
	for _, c := range []struct {
		req  *sluicev1.UpdateJobRequest
		want string
	}{
		{&sluicev1.UpdateJobRequest{TimeMs: new(int64(-1))}, "between 0 and ten years"},
		{&sluicev1.UpdateJobRequest{TimeMs: new(maxLimit.Milliseconds() + 1)}, "between 0 and ten years"},
		{&sluicev1.UpdateJobRequest{Gpus: new(int64(0))}, "gang.gpus"},
		{&sluicev1.UpdateJobRequest{Gpus: new(int64(1 << 40))}, "gang.gpus"},
		{&sluicev1.UpdateJobRequest{Parallel: new(int64(2))}, "not in a job array"},
		{&sluicev1.UpdateJobRequest{Env: map[string]string{"A": strings.Repeat("x", maxUpdatedBulk+1)}}, "more than 2 MiB"},
	} {
		c.req.Id = id
		_, err := op.UpdateJob(as(t, "sue", identity.Submitter), c.req)
		if err == nil || workload.KindOf(err) != workload.Invalid || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.80v: got %v, want an invalid request with %q", c.req, err, c.want)
		}
	}
	expect.Equal(t, "the log", f.View().Index, before)
}
