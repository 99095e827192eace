package main

import (
	"context"
	"fmt"
	"maps"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// sharedJobs are an array with the indices 1 to 4, of the caller, and two jobs of one
// name: the caller's and alice's, of which a server tells others the outline.
func sharedJobs() []*sluicev1.Job {
	job := func(id int, actor, phase, name string, env map[string]string) *sluicev1.Job {
		env["SLURM_JOB_NAME"], env["SLURM_JOB_USER"] = name, actor
		return &sluicev1.Job{Id: fmt.Sprint(id), Name: name, Tenant: "research", Phase: phase, Gpus: 1, SubmittedMs: base, Actor: actor, Withheld: actor == "alice",
			SpecYaml: config.Outline(workload.Spec{Name: name, Tenant: "research", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Env: env}})}
	}
	var jobs []*sluicev1.Job
	for i := range 4 {
		jobs = append(jobs, job(155+i, "admin", "queued", "sweep", map[string]string{"SLURM_ARRAY_JOB_ID": "155", "SLURM_ARRAY_TASK_ID": fmt.Sprint(i + 1)}))
	}
	return append(jobs, job(160, "admin", "queued", "train", map[string]string{}), job(161, "alice", "active", "train", map[string]string{}))
}

// HoldJob refuses what is not the caller's.
func (f *fakeServer) HoldJob(_ context.Context, req *sluicev1.HoldJobRequest) (*sluicev1.Job, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	j, err := f.find(req.GetId())
	switch {
	case err != nil:
		return nil, err
	case j.GetWithheld():
		return nil, workload.Errorf(workload.Denied, "job %s belongs to %s: admin may not act on it", j.GetId(), j.GetActor()).Hint("that is for %s and operators", j.GetActor())
	}
	j.Phase, j.Held = "held", true
	return proto.CloneOf(j), nil
}

// UpdateJob changes what a list shows of a job that is the caller's.
func (f *fakeServer) UpdateJob(_ context.Context, req *sluicev1.UpdateJobRequest) (*sluicev1.Job, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	j, err := f.find(req.GetId())
	switch {
	case err != nil:
		return nil, err
	case j.GetWithheld():
		return nil, workload.Errorf(workload.Denied, "job %s belongs to %s: admin may not act on it", j.GetId(), j.GetActor()).Hint("that is for %s and operators", j.GetActor())
	case f.mode == "preempts" && !req.GetSkipTrial():
		return preemptingJob(), nil
	case req.BidMicroPerHour != nil:
		j.BidMicroPerHour = req.GetBidMicroPerHour()
		answer := proto.CloneOf(j)
		answer.Trial = &sluicev1.StartTrial{Starts: true, Verdict: "It starts now."}
		return answer, nil
	}
	spec, err := config.ParseJob("job", []byte(j.GetSpecYaml()))
	if err != nil {
		return nil, err
	}
	maps.Copy(spec.Run.Env, req.GetEnv())
	if req.TimeMs != nil {
		spec.Limits.Time = time.Duration(req.GetTimeMs()) * time.Millisecond
	}
	if req.NotBeforeMs != nil {
		spec.NotBefore = workload.Instant(req.GetNotBeforeMs())
	}
	if req.Name != nil {
		spec.Name = req.GetName()
	}
	j.Name, j.SpecYaml = spec.Name, config.RenderJob(spec)
	return proto.CloneOf(j), nil
}
