package api

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

func TestAJobShowsHowFarItIsAndWhatIsSafe(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	id := f.submit(4)
	f.work()
	j, err := op.GetJob(ctx, &sluicev1.GetJobRequest{Id: id})
	if err != nil || j.Progress != nil || j.Checkpoint != nil || j.Lost == nil || j.GraceMs != 30_000 {
		t.Fatalf("a job that says nothing: %v, %v", j, err)
	}
	loss, now := 0.125, time.Now().UnixMilli()
	number, _ := workload.ParseJobID(id)
	f.progress = map[workload.JobID]checkpoint.Progress{number: {Step: 120, Steps: 1000, Loss: &loss, AtMs: now - 3000, Refused: 1, Why: "torn",
		Saved: &checkpoint.Saved{Step: 100, Bytes: 7, Path: "step-100", Proof: checkpoint.ByDigest, AtMs: now - 9000}}}
	j, _ = op.GetJob(ctx, &sluicev1.GetJobRequest{Id: id})
	if p := j.Progress; p.GetStep() != 120 || p.GetSteps() != 1000 || p.GetLoss() != 0.125 || p.GetAgeMs() < 3000 || p.GetAgeMs() > 60_000 || p.GetRefused() != 1 || p.GetRefusedWhy() != "torn" {
		t.Errorf("progress %v", p)
	}
	market, speed := f.Market()
	// Nine seconds ago by the real clock, of which the market makes more.
	if c := j.Checkpoint; c.GetStep() != 100 || c.GetAttempt() != 1 || c.GetProof() != "digest" || c.GetAtMs() > int64(market)-9000*speed || c.GetAtMs() < int64(market)-60_000*speed {
		t.Errorf("checkpoint %v at %d", c, market)
	}
	// What the log holds is shown without the leader's memory, too.
	f.must(state.Command{Saved: &state.CheckpointsSaved{Saves: []state.JobSave{{Job: number, Attempt: 1, SaveMs: 1500, Save: state.Save{Node: workload.DeviceID(j.Attempts[0].Devices[0]).Node(), Step: 100, At: market}}}}})
	f.progress = nil
	j, _ = op.GetJob(ctx, &sluicev1.GetJobRequest{Id: id})
	if c := j.Checkpoint; j.Progress != nil || c.GetStep() != 100 || c.GetSaveMs() != 1500 || j.Attempts[0].GetCheckpoint().GetStep() != 100 {
		t.Errorf("of the log: %v", j)
	}
}

// Whoever asks why a job that has its devices does not run hears of its image: in the
// reason that lists show, in the explanation, and node by node.
func TestAJobSaysOnWhichNodesItWaitsForItsImage(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	id := f.submit(4)
	f.work()
	number, _ := workload.ParseJobID(id)
	f.pulls = map[workload.JobID][]workload.ImagePull{number: {{Node: "n2", ImageProgress: workload.ImageProgress{Done: 1 << 30, Total: 4 << 30}}, {Node: "n1", ImageProgress: workload.ImageProgress{Done: 4 << 30, Total: 4 << 30}}}}
	const why = "It waits for its image on 2 nodes. The slowest, n2, is pulling, 1.0 GiB of 4.0 GiB."
	l, err := op.ListJobs(ctx, &sluicev1.ListJobsRequest{})
	if err != nil || l.Jobs[0].Reason.Code != "IMAGE" || l.Jobs[0].Reason.Text != why {
		t.Fatalf("%v, %v", l, err)
	}
	if p := l.Jobs[0].Pulls; len(p) != 2 || p[0].Node != "n2" || p[0].Done != 1<<30 || p[0].Total != 4<<30 || p[1].Text != "unpacking" {
		t.Errorf("pulls %v", p)
	}
	if x, err := op.ExplainJob(ctx, &sluicev1.ExplainJobRequest{Id: id}); err != nil || !strings.HasSuffix(x.Verdict, why) {
		t.Errorf("%v, %v", x, err)
	}
	f.pulls = nil
	if j, err := op.GetJob(ctx, &sluicev1.GetJobRequest{Id: id}); err != nil || j.Reason.Code == "IMAGE" || len(j.Pulls) != 0 {
		t.Errorf("once they have it: %v, %v", j, err)
	}
}

func TestHoldReleaseRequeue(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	id := f.submit(4)
	j, err := op.HoldJob(ctx, &sluicev1.HoldJobRequest{Id: id})
	if err != nil || j.Phase != "held" || !j.Held || j.Reason.Code != "ON_HOLD" {
		t.Fatalf("%v, %v", j, err)
	}
	f.work()
	if j, _ = op.GetJob(ctx, &sluicev1.GetJobRequest{Id: id}); j.Phase != "held" || len(j.Attempts) != 0 {
		t.Errorf("a held job is %s", j.Phase)
	}
	if _, err := op.RequeueJob(ctx, &sluicev1.RequeueJobRequest{Id: id}); kindOf(err) != workload.Conflict {
		t.Errorf("requeue of what does not run: %v", err)
	}
	if j, err = op.ReleaseJob(ctx, &sluicev1.ReleaseJobRequest{Id: id}); err != nil || j.Phase != "queued" || j.Held {
		t.Fatalf("%v, %v", j, err)
	}
	f.work()
	if j, err = op.RequeueJob(ctx, &sluicev1.RequeueJobRequest{Id: id, Hold: true}); err != nil || j.Phase != "active" || !j.Held || j.Attempts[0].Phase != "stopping" || j.Attempts[0].Reason.Code != "REQUEUED" {
		t.Errorf("%v, %v", j, err)
	}
	if _, err := op.HoldJob(ctx, &sluicev1.HoldJobRequest{Id: "77"}); kindOf(err) != workload.NotFound {
		t.Errorf("an unknown job: %v", err)
	}
}

// The key that a script's keepers share is in no answer.
func TestKeyOfAScriptIsShownToNobody(t *testing.T) {
	f, op := working(t)
	ctx := as(t, "sue", identity.Submitter)
	document := `{"kind":"Job","name":"b","gang":{"gpus":1},"run":{"command":["sluice","slurm","keeper"],"script":"#!/bin/sh\n"}}`
	m, err := op.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: document})
	if err != nil {
		t.Fatal(err)
	}
	number, _ := workload.ParseJobID(m.Id)
	key := f.View().Jobs.At(number).Key
	if len(key) < 16 {
		t.Fatalf("key %q", key)
	}
	shown, err := op.GetJob(ctx, &sluicev1.GetJobRequest{Id: m.Id})
	if err != nil || shown.SpecYaml != document {
		t.Errorf("%v, %v", shown, err)
	}
	if text := shown.String() + m.String(); strings.Contains(text, key) {
		t.Errorf("the key is shown: %s", text)
	}
	if other, _ := op.SubmitJob(ctx, &sluicev1.SubmitJobRequest{Document: document}); other != nil {
		if n, _ := workload.ParseJobID(other.Id); f.View().Jobs.At(n).Key == key {
			t.Error("two jobs have one key")
		}
	}
}
