package api

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func kindOf(err error) workload.Kind {
	if err == nil {
		return 255
	}
	return workload.KindOf(wire.FromStatus(err))
}

func jobText(name string, gpus int, bid string) string {
	return fmt.Sprintf("kind: Job\nname: %s\ntenant: research\ngang: {gpus: %d}\nrun: {command: [train]}\nvalue: {bid: %s USD/GPU-h}\n", name, gpus, bid)
}

// submit adds a job that pays well.
func (f *fake) submit(gpus int) string {
	f.t.Helper()
	op := NewOperator(f.core(), quiet())
	m, err := op.SubmitJob(as(f.t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: jobText(fmt.Sprintf("job-%d", gpus), gpus, "2")})
	if err != nil {
		f.t.Fatal(err)
	}
	return m.Id
}

// An array is one submission: each of its jobs is shown as one by itself. A cluster with older
// servers is asked for none.
func TestSubmitArray(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	req := &sluicev1.SubmitJobRequest{Document: jobText("ft", 4, "0.2") + "array: {indices: 3-9:2, parallel: 2}\n", RequestId: "r1"}
	if _, err := op.SubmitJob(ctx, req); kindOf(err) != workload.Invalid {
		t.Errorf("in a cluster of version %d: %v", f.state.View().Agreed(), err)
	}
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	m, err := op.SubmitJob(ctx, req)
	if err != nil || m.Jobs != 4 || m.Job.Name != "ft-3" {
		t.Fatalf("%v, %v", m, err)
	}
	if again, err := op.SubmitJob(ctx, req); err != nil || again.Id != m.Id {
		t.Errorf("a repeat made other jobs: %v, %v", again, err)
	}
	list, err := op.ListJobs(ctx, &sluicev1.ListJobsRequest{Ids: []string{m.Id}})
	if err != nil || len(list.Jobs) != 4 {
		t.Fatalf("%v, %v", list, err)
	}
	last := list.Jobs[3]
	spec, array, err := config.ParseJobs("job", []byte(last.SpecYaml))
	if err != nil || array != nil || last.Name != "ft-9" || spec.Name != "ft-9" || spec.Run.Env["SLURM_ARRAY_TASK_ID"] != "9" || spec.Run.Env["SLURM_ARRAY_JOB_ID"] != m.Id || spec.Group.Parallel != 2 {
		t.Errorf("%s: %v, %v", last.SpecYaml, array, err)
	}
}

func TestSubmitJob(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	req := &sluicev1.SubmitJobRequest{Document: jobText("ft", 4, "0.2"), File: "ft.yaml", RequestId: "r1", DryRun: true}
	before := f.bytes()
	m, err := op.SubmitJob(ctx, req)
	if err != nil || m.Id != "" || m.Job.Id != "" || m.Job.Phase != "queued" || m.Job.BidMicroPerHour != 200_000 {
		t.Errorf("dry run: %v, %v", m, err)
	}
	if !bytes.Equal(before, f.bytes()) {
		t.Error("a dry run changed the state")
	}
	req.DryRun = false
	if m, err = op.SubmitJob(ctx, req); err != nil || m.Id != "1" || m.Job.Name != "ft" || m.Job.Actor != "sue" || m.LogIndex == 0 || m.Job.SpecYaml != req.Document {
		t.Errorf("%v, %v", m, err)
	}
	if again, err := op.SubmitJob(ctx, req); err != nil || again.Id != "1" {
		t.Errorf("a repeat made another job: %v, %v", again, err)
	}
	if other, err := op.SubmitJob(as(t, "tom", identity.Submitter), req); err != nil || other.Id != "2" {
		t.Errorf("another's request of the same id: %v, %v", other, err)
	}
	js := `{"kind":"Job","name":"as-json","gang":{"gpus":1},"run":{"command":["train"]}}`
	if m, err := op.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: js}); err != nil || m.Job.Name != "as-json" {
		t.Errorf("JSON: %v, %v", m, err)
	}
	if one, err := op.GetJob(ctx, &sluicev1.GetJobRequest{Id: "ft"}); err != nil || one.Id != "1" { // Her own comes before a newer one.
		t.Errorf("by name: %v, %v", one, err)
	}
}

func TestBadJobsChangeNothing(t *testing.T) {
	f, op := working(t)
	before := f.bytes()
	for _, c := range []struct{ name, document, want string }{
		{"unknown key", "kind: Job\nname: a\ngang: {gpuss: 4}\nrun: {command: [x]}", `a.yaml:3:8: gang: unknown key "gpuss" - did you mean "gpus"?`},
		{"policy", "kind: Target\nname: a", "sluice policy apply"},
		{"image", jobText("a", 1, "1") + "", ""},
		{"too big", jobText("a", 99, "1"), "the fleet has 8 that fit"},
		{"currency", strings.Replace(jobText("a", 1, "1"), "USD", "EUR", 1), "accounts in USD"},
		{"dependency", jobText("a", 1, "1") + "after: [{job: none}]", "after[0].job"},
		{"bomb", "kind: Job\nname: &a x\n", "anchor"},
		{"large", "# " + strings.Repeat("x", 1<<20), "1 MiB"},
		{"empty", "", "no document"},
	} {
		if c.name == "image" {
			c.document = strings.Replace(c.document, "[train]", "[train], image: r.example/x:latest", 1)
			c.want = "does not name a digest"
		}
		_, err := op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: c.document, File: "a.yaml"})
		if kind := kindOf(err); kind != workload.Invalid && !(c.name == "dependency" && kind == workload.NotFound) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
	if !bytes.Equal(before, f.bytes()) {
		t.Error("a refused job changed the state")
	}
}

func TestCancelAndList(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	id := f.submit(4)
	f.work()
	j, err := op.GetJob(ctx, &sluicev1.GetJobRequest{Id: id})
	if err != nil || j.Phase != "active" || j.Width != 4 || len(j.Attempts) != 1 || j.Attempts[0].Phase != "running" || len(j.Attempts[0].Devices) != 4 {
		t.Fatalf("%v, %v", j, err)
	}
	if j, err = op.CancelJob(ctx, &sluicev1.CancelJobRequest{Id: id}); err != nil || j.Phase != "cancelled" || j.Reason.Code != "CANCELLED" || j.Reason.Text == "" {
		t.Errorf("%v, %v", j, err)
	}
	if _, err = op.CancelJob(ctx, &sluicev1.CancelJobRequest{Id: "77"}); kindOf(err) != workload.NotFound {
		t.Errorf("an unknown job: %v", err)
	}
	if l, _ := op.ListJobs(ctx, &sluicev1.ListJobsRequest{}); len(l.Jobs) != 1 {
		t.Errorf("a job whose processes may still save is not listed: %v", l)
	}
	f.event(state.WorkloadEvent{Kind: state.EventExited, Device: "n01/0", Job: 1, Attempt: 1, Cause: "order"})
	if l, _ := op.ListJobs(ctx, &sluicev1.ListJobsRequest{}); len(l.Jobs) != 0 {
		t.Errorf("finished jobs are listed: %v", l)
	}
	if l, _ := op.ListJobs(ctx, &sluicev1.ListJobsRequest{All: true}); len(l.Jobs) != 1 || l.Currency != "USD" {
		t.Errorf("all: %v", l)
	}
	f.proposeErr = workload.Errorf(workload.NotLeader, "no leader")
	if _, err = op.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: jobText("b", 1, "1")}); kindOf(err) != workload.NotLeader {
		t.Errorf("no leader: %v", err)
	}
	if _, err = op.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: jobText("b", 1, "1"), RequestId: strings.Repeat("x", 200)}); kindOf(err) != workload.Invalid {
		t.Errorf("a long request id: %v", err)
	}
}

func TestJobLogsAreCut(t *testing.T) {
	f, op := working(t)
	id := f.submit(4)
	o := op.(*operator)
	read := func(req *sluicev1.JobLogsRequest) (sizes []int, err error) {
		at := req.Offset
		err = o.jobLogs(as(t, "sue", identity.Submitter), req, func(m *sluicev1.JobLogsResponse) error {
			if m.Offset != at {
				t.Errorf("offset %d, want %d", m.Offset, at)
			}
			at += int64(len(m.Data))
			sizes = append(sizes, len(m.Data))
			return nil
		})
		return sizes, err
	}
	if _, err := read(&sluicev1.JobLogsRequest{Id: id}); workload.KindOf(err) != workload.NotFound {
		t.Errorf("before it ran: %v", err)
	}
	f.work()
	if sizes, err := read(&sluicev1.JobLogsRequest{Id: id, Offset: 1000}); err != nil || len(sizes) != 3 || sizes[2] != 0 || sizes[0] != maxChunk || sizes[0]+sizes[1] != 100<<10-1000 {
		t.Errorf("%v, %v", sizes, err)
	}
	for _, bad := range []*sluicev1.JobLogsRequest{{Id: id, Offset: -1}, {Id: id, Attempt: -1}, {Id: ""}} {
		if _, err := read(bad); workload.KindOf(err) != workload.Invalid {
			t.Errorf("%v: %v", bad, err)
		}
	}
	if _, err := read(&sluicev1.JobLogsRequest{Id: id, Attempt: 9}); workload.KindOf(err) != workload.NotFound {
		t.Errorf("attempt 9: %v", err)
	}
}

// A job runs as whom its tenant lists, and as nobody else.
func TestUsersAreTheTenants(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	submit := func(text string) error {
		_, err := op.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: text, File: "a.yaml"})
		return err
	}
	before := f.bytes()
	alice := strings.Replace(jobText("a", 1, "1"), "[train]", "[train], user: alice", 1)
	for name, text := range map[string]string{
		"an account of the nodes":    strings.Replace(alice, "alice", "alice-hpc", 1),
		"another tenant's":           strings.Replace(alice, "research", "default", 1),
		"the default tenant's":       strings.Replace(alice, "tenant: research\n", "", 1),
		"a tenant that is not there": strings.Replace(alice, "research", "none", 1),
	} {
		if err := submit(text); kindOf(err) != workload.Denied || !strings.Contains(err.Error(), "run.user") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if !bytes.Equal(before, f.bytes()) {
		t.Error("a refused job changed the state")
	}
	if err := submit(alice); err != nil {
		t.Error(err)
	}
}

// A server that has just begun knows no fleet yet: it asks how far the cluster is
// before it calls a job impossible.
func TestSubmitToAServerThatLags(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	req := &sluicev1.SubmitJobRequest{Document: jobText("ft", 4, "0.2"), File: "ft.yaml", RequestId: "r1"}
	full, empty := f.state, state.New()
	f.state, f.behind = empty, workload.Errorf(workload.Unavailable, "no leader")
	if _, err := op.SubmitJob(ctx, req); kindOf(err) != workload.Unavailable {
		t.Errorf("with no leader: %v", err)
	}
	f.newer, f.behind = full, nil
	if m, err := op.SubmitJob(ctx, req); err != nil || m.Id != "1" {
		t.Errorf("once it has caught up: %v, %v", m, err)
	}
}

// Whoever was told a job's id may act on it through any server at once, and a name
// stands for the newest job that the cluster knows, not this server.
func TestActingThroughAServerThatLags(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	old := f.state.Clone()
	for range 2 {
		if _, err := op.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: jobText("ft", 4, "0.2"), File: "ft.yaml"}); err != nil {
			t.Fatal(err)
		}
		if f.newer == nil {
			f.newer = f.state.Clone()
		}
	}
	one, two := f.newer, f.state
	f.state, f.newer, f.behind = old, nil, workload.Errorf(workload.Unavailable, "no leader")
	if _, err := op.HoldJob(ctx, &sluicev1.HoldJobRequest{Id: "1"}); kindOf(err) != workload.Unavailable {
		t.Errorf("with no leader: %v", err)
	}
	f.newer, f.behind = one, nil
	if m, err := op.GetJob(ctx, &sluicev1.GetJobRequest{Id: "1"}); err != nil || m.Id != "1" {
		t.Errorf("once it has caught up: %v, %v", m, err)
	}
	f.newer = two
	if m, err := op.CancelJob(ctx, &sluicev1.CancelJobRequest{Id: "ft"}); err != nil || m.Id != "2" {
		t.Errorf("by name: %v, %v", m, err)
	}
}

// A batch script may run in an image; the servers keep both.
func TestScriptInAnImageIsTaken(t *testing.T) {
	f, op := working(t)
	text := strings.Replace(jobText("a", 1, "1"), "[train]", "[train], script: \"#!/bin/sh\\n\", image: r.example/x@sha256:"+strings.Repeat("0", 64), 1)
	before := f.bytes()
	r, err := op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: text, File: "a.yaml"})
	if err != nil || r.GetId() == "" || bytes.Equal(before, f.bytes()) {
		t.Errorf("%v, %v", r, err)
	}
}

func TestAnArrayIsListedByItsName(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	sue, bob := as(t, "sue", identity.Submitter), as(t, "bob", identity.Submitter)
	submit := func(ctx context.Context, array string) string {
		m, err := op.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: jobText("ft", 1, "0.2") + array})
		if err != nil {
			t.Fatal(err)
		}
		return m.Id
	}
	expect := func(name, want string) {
		t.Helper()
		list, err := op.ListJobs(sue, &sluicev1.ListJobsRequest{Ids: []string{name}, All: true})
		var got []string
		for _, j := range list.GetJobs() {
			got = append(got, fmt.Sprintf("%s_%d", j.Sweep, j.SweepIndex))
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
	submit(sue, "array: {indices: 0-1}\n")
	id := submit(sue, "array: {indices: 4-5}\n")
	submit(bob, "array: {indices: 7-8}\n")
	expect("ft", id+"_4 "+id+"_5")
	expect("ft-4", "")
	submit(sue, "")
	expect("ft", "")
}

func TestADryRunPricesTheJobAtItsGPUsSpeed(t *testing.T) {
	f, op := working(t)
	f.apply("{kind: DeviceProfile, model: RTX 3080, training: {speed: 1.5, power: 300W}, idle: 22W}")
	req := &sluicev1.SubmitJobRequest{Document: jobText("ft", 2, "0.4"), DryRun: true, Expected: true}
	m, err := op.SubmitJob(as(t, "sue", identity.Submitter), req)
	if got, want := m.GetPaysMicroPerHour(), int64(1_200_000); err != nil || got != want {
		t.Errorf("got %d, %v; want %d", got, err, want)
	}
}

func TestAJobNamesItsModelByWords(t *testing.T) {
	f, op := working(t)
	v := f.state.View()
	model := string(v.Devices.At(v.DeviceIDs()[0]).Model)
	submit := func(name string) (*sluicev1.SubmitJobResponse, error) {
		document := strings.Replace(jobText("j", 1, "2"), "gpus: 1", fmt.Sprintf("gpus: 1, models: [%q]", name), 1)
		return op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: document})
	}
	m, err := submit("NVIDIA " + strings.Fields(model)[0])
	if got := strings.Join(m.GetJob().GetModels(), ","); got != model {
		t.Errorf("got %q (%v), want %q", got, err, model)
	}
	_, err = submit("B200")
	if want := "gang.models: the fleet has no B200, only " + model; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestAJobWithAModelOutlastsAnElection(t *testing.T) {
	f, op := working(t)
	f.behind = workload.Errorf(workload.Unavailable, "not up to date: %w", workload.Errorf(workload.NotLeader, "no leader"))
	v := f.state.View()
	model := string(v.Devices.At(v.DeviceIDs()[0]).Model)
	for name, waits := range map[string]bool{model: false, "B200": true} {
		document := strings.Replace(jobText("j", 1, "2"), "gpus: 1", fmt.Sprintf("gpus: 1, models: [%q]", name), 1)
		_, err := op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: document})
		if (err != nil) != waits || (waits && workload.KindOf(err) != workload.NotLeader) {
			t.Errorf("%s: got %v, want a wait for the election: %t", name, err, waits)
		}
	}
}

func TestAJobShowsTheStateOfItsCopiesAndItsWarnings(t *testing.T) {
	v := state.New()
	v.Data.Bucket = "s3://b"
	j := state.Job{ID: 1, Phase: workload.Queued, Spec: workload.Spec{Checkpoint: workload.Checkpoint{NoPause: true}},
		Reports:  &state.ReportedRuns{Stop: workload.CodeCancelled},
		Attempts: []state.Attempt{{Restored: true, Warnings: []state.Warning{{Node: "n1", Text: "slow"}}}},
		Copies: &state.Copies{Pairing: state.Pairing{FolderFault: "no room"}, Safe: map[workload.CopyKind]state.Copy{
			workload.CopyCheckpoint: {SavedAt: 5, Paired: true}, workload.CopyDirectory: {}}}}
	m := job(v, j)
	expect.Equal(t, "the doubt and the warning", []string{m.GetUnconfirmed(), m.GetCopyWarning()},
		[]string{"it was cancelled after the backup", "the folder could not be copied with the newest checkpoint: no room"})
	expect.Equal(t, "the attempt", []any{m.GetAttempts()[0].GetRestored(), m.GetAttempts()[0].GetWarnings()}, []any{true, []string{"n1: slow"}})
	step := m.GetSafe()[slices.IndexFunc(m.GetSafe(), func(c *sluicev1.SafeCopy) bool { return c.GetKind() == string(workload.CopyCheckpoint) })]
	expect.Equal(t, "the checkpoint", []any{step.GetSavedMs(), step.GetPaired()}, []any{int64(5), true})

	pausing, replica := j, j
	pausing.Spec.Checkpoint.NoPause = false
	replica.Spec.Replica = &workload.Replica{}
	got := []bool{m.GetNoPause(), job(v, pausing).GetNoPause(), job(v, replica).GetNoPause(), job(state.New(), j).GetNoPause()}
	expect.Equal(t, "no pause: the job, one that allows them, a replica, and without a bucket", got, []bool{true, false, false, false})
}

func TestAJobsDocumentHasTheDefaultTimeOfItsTenant(t *testing.T) {
	c := newSharedCluster(t, config.LimitsEnforced, "limits: {defaultTime: 3h}")
	m, err := c.try(c.rita, "name: j")
	expect.NoError(t, err)
	wantParts(t, m.GetJob().GetSpecYaml(), "time: 3h")
	wantParts(t, strings.Join(m.GetWarnings(), "\n"), "the job ends after 3 h")
}

func TestAJobExceedsAGuaranteeOnlyWithinItsQuota(t *testing.T) {
	for gpus, want := range map[int]bool{1: false, 2: true, 3: true, 4: false} {
		spec := workload.Spec{Gang: workload.Gang{GPUs: gpus}}
		expect.Equal(t, fmt.Sprint(gpus, " GPUs"), exceedsGuarantee(&config.Tenant{Guarantee: 1, Borrow: 2}, spec), want)
	}
	expect.Equal(t, "without a quota", exceedsGuarantee(&config.Tenant{}, workload.Spec{Gang: workload.Gang{GPUs: 1}}), true)
}
