package api

import (
	"context"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestABidderHearsWhichJobsStop(t *testing.T) {
	f, op := working(t)
	sue := as(t, "sue", identity.Submitter)
	submit := func(name, bid string) []string {
		m, err := op.SubmitJob(sue, &sluicev1.SubmitJobRequest{Document: jobText(name, 8, bid), Expected: true})
		expect.NoError(t, err)
		return m.GetWarnings()
	}
	submit("first", "1")
	f.work()
	expect.Equal(t, "an equal bid", submit("second", "1"), nil)
	before := f.View()
	j, err := op.UpdateJob(sue, &sluicev1.UpdateJobRequest{Id: "second", BidMicroPerHour: new(int64(3e6))})
	expect.NoError(t, err)
	expect.Equal(t, "a raised bid", j.GetTrial().GetVerdict(), "It starts now. It stops job 1.")
	f.work()
	expect.Equal(t, "after the round", stoppedFor(before, f.View(), 2), []workload.JobID{1})
	f.work()
	expect.Equal(t, "a higher bid", submit("third", "9"), []string{"its start stops job 2"})

	stranger := identity.Rights{Caller: identity.Caller{Name: "eve", Tenants: []workload.TenantName{"other"}}}
	visible, text := describeStops(stranger, f.View(), []workload.JobID{1, 2})
	expect.Equal(t, "another tenant's view", []any{len(visible), text}, []any{0, "2 other jobs"})
}

func TestAskingForLittleAndExtendingGainsNothing(t *testing.T) {
	f, op := working(t)
	sue, bob, ann := as(t, "sue", identity.Submitter), as(t, "bob", identity.Submitter), as(t, "ann", identity.Operator)
	limit := func(ctx context.Context, name string, d time.Duration) error {
		_, err := op.UpdateJob(ctx, &sluicev1.UpdateJobRequest{Id: name, TimeMs: new(d.Milliseconds())})
		return err
	}
	f.must2(op.SubmitJob(bob, &sluicev1.SubmitJobRequest{Document: jobText("honest", 8, "1")}))
	f.must2(op.SubmitJob(sue, &sluicev1.SubmitJobRequest{Document: jobText("short", 8, "1")}))
	expect.NoError(t, limit(bob, "honest", 8*time.Hour))
	expect.NoError(t, limit(sue, "short", time.Minute))
	f.work()
	expect.NoError(t, limit(sue, "short", time.Hour))
	for _, longer := range []time.Duration{9 * time.Hour, 0} {
		expect.Equal(t, longer.String(), workload.KindOf(limit(sue, "short", longer)), workload.Conflict)
	}
	expect.NoError(t, limit(ann, "short", 9*time.Hour))
	_, err := op.CancelJob(bob, &sluicev1.CancelJobRequest{Id: "honest"})
	expect.NoError(t, err)
	expect.NoError(t, limit(sue, "short", 0))
}

func TestEveryChangeThatPreemptsSaysWhom(t *testing.T) {
	f, op := working(t)
	ann := as(t, "ann", identity.Admin)
	verdict := func(j *sluicev1.Job, err error) string {
		t.Helper()
		expect.NoError(t, err)
		return j.GetTrial().GetVerdict()
	}
	f.must2(op.SubmitJob(ann, &sluicev1.SubmitJobRequest{Document: jobText("first", 8, "1")}))
	f.work()
	f.must2(op.SubmitJob(ann, &sluicev1.SubmitJobRequest{Document: jobText("second", 8, "1")}))
	const stops = "It starts now. It stops job 1."
	limit := &sluicev1.UpdateJobRequest{Id: "2", TimeMs: new((8 * time.Hour).Milliseconds())}
	expect.Equal(t, "a harmless change", verdict(op.UpdateJob(ann, limit)), "")
	expect.Equal(t, "a priority", verdict(op.UpdateJob(ann, &sluicev1.UpdateJobRequest{Id: "2", Priority: new("high")})), stops)
	expect.Equal(t, "a time limit", verdict(op.UpdateJob(ann, limit)), stops)
	expect.Equal(t, "a hold", verdict(op.HoldJob(ann, &sluicev1.HoldJobRequest{Id: "2"})), "")
	expect.Equal(t, "a release", verdict(op.ReleaseJob(ann, &sluicev1.ReleaseJobRequest{Id: "2"})), stops)
	before := f.View()
	f.work()
	expect.Equal(t, "after the round", stoppedFor(before, f.View(), 2), []workload.JobID{1})
}

func TestOnlyTheFrontOfAnArrayGetsTrials(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	document := jobText("sweep", 1, "1") + "array: {indices: 0-11}\n"
	f.must2(op.SubmitJob(as(t, "sue", identity.Submitter), &sluicev1.SubmitJobRequest{Document: document}))
	f.submit(1)
	v := f.View()
	for id, want := range map[workload.JobID]bool{1: false, 10: false, 11: true, 13: false} {
		expect.Equal(t, "job "+id.String(), isFarBackInArray(v, v.Jobs.At(id)), want)
	}
}

func TestAStoppedReplicaIsNamedByItsService(t *testing.T) {
	f, op := working(t)
	ann := as(t, "ann", identity.Admin)
	_, err := op.ApplyService(ann, &sluicev1.ApplyServiceRequest{Document: `{kind: Service, name: chat, tenant: research,
  job: {gang: {gpus: 4}, run: {command: [chat]}, value: {bid: 1 USD/GPU-h}}, serve: {load: [n]}}`})
	expect.NoError(t, err)
	id := workload.ServiceOf("research", "chat")
	scaled := state.ServiceScaled{Service: id, Over: f.View().Services[id].Index, Wanted: 1, Start: 1, Reason: workload.Why(workload.CodeNew)}
	f.must(state.Command{Scaled: &scaled})
	f.work()
	m, err := op.SubmitJob(ann, &sluicev1.SubmitJobRequest{Document: jobText("urgent", 8, "50"), Expected: true})
	expect.NoError(t, err)
	expect.Equal(t, "the warnings", m.GetWarnings(), []string{"its start stops a replica of service chat (job 1)"})
}
