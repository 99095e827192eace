package api

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

func TestAnEndedJobIsContinuedByRequeueAndNotByItsDirectory(t *testing.T) {
	f, op := working(t)
	f.must(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	ctx := as(t, "sue", identity.Admin)
	submit := &sluicev1.SubmitJobRequest{Document: `{kind: Job, name: a, gang: {gpus: 1}, run: {command: [x]}, value: {bid: 50 USD/GPU-h}, checkpoint: {dir: fixed}}`}
	first, err := op.SubmitJob(ctx, submit)
	if err != nil {
		t.Fatal(err)
	}
	f.work()
	id, _ := workload.ParseJobID(first.Id)
	a, _ := f.View().Jobs.At(id).Current()
	f.event(state.WorkloadEvent{Kind: state.EventExited, Device: a.Devices[0], Epoch: a.Epoch, Job: id, Attempt: 1, Told: &state.Told{Save: &state.Save{Step: 9, Path: "a"}}})

	second, err := op.SubmitJob(ctx, submit)
	if want := "sluice job requeue " + first.Id; err != nil || !strings.Contains(strings.Join(second.Warnings, "\n"), want) {
		t.Errorf("got %v, %v; want a warning that names %s", second, err, want)
	}
	j, err := op.RequeueJob(ctx, &sluicev1.RequeueJobRequest{Id: first.Id})
	if err != nil || j.Phase != "queued" || j.Checkpoint.GetStep() != 9 {
		t.Errorf("got %v, %v; want it queued with step 9", j, err)
	}
}
