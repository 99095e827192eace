package slurmtools

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// The states in squeue and sacct differ while a job's last processes save. Both depend on why the job
// ended.
func TestSlurmStates(t *testing.T) {
	for _, tt := range []struct {
		phase   workload.Phase
		attempt workload.AttemptPhase
		why     workload.Code
		queue   string
		records string
	}{
		{workload.Queued, "", "", "PD", "PENDING"},
		{workload.Active, workload.Running, "", "R", "RUNNING"},
		{workload.Active, workload.Reserved, "", "CF", "PENDING"},
		{workload.Active, workload.Stopping, "", "CG", "RUNNING"},
		{workload.Cancelled, workload.Stopping, workload.CodeCancelled, "CG", "CANCELLED"},
		{workload.Cancelled, workload.Exited, workload.CodeCancelled, "CA", "CANCELLED"},
		{workload.Cancelled, "", workload.CodeCancelled, "CA", "CANCELLED"},
		{workload.Failed, workload.Exited, workload.CodeExit, "F", "FAILED"},
		{workload.Failed, workload.Exited, workload.CodeOOM, "OOM", "OUT_OF_MEMORY"},
		{workload.Failed, workload.Lost, workload.CodeLost, "NF", "NODE_FAIL"},
	} {
		m := &sluicev1.Job{Id: "1", Phase: string(tt.phase), Reason: &sluicev1.Reason{}}
		if tt.attempt != "" {
			m.Attempts = []*sluicev1.Attempt{{Phase: string(tt.attempt), StartedMs: int64(oneIf(tt.attempt != workload.Reserved)), Reason: &sluicev1.Reason{Code: string(tt.why)}}}
		}
		j := newSlurmJob(m, time.Now())
		queue, records := shortState(j.queueState()), j.accountingState()
		if queue != tt.queue || records != tt.records {
			t.Errorf("%s, attempt %q (%s): %s and %s, want %s and %s", tt.phase, tt.attempt, tt.why, queue, records, tt.queue, tt.records)
		}
		_, ended := j.endState()
		if phases, over := phasesOf([]string{j.queueState()}); !slices.Contains(phases, string(tt.phase)) || over != (ended && cli.JobGone(m)) {
			t.Errorf("who asks for %s asks the server for %v, ended ones too: %t, which leaves out %s", queue, phases, over, tt.phase)
		}
	}
}

// A job that asks for a time, or that waits for another in vain, says so.
func TestSlurmReasonsAndTimesOfWaitingJobs(t *testing.T) {
	now := time.UnixMilli(slurmNow)
	later := workload.InstantOf(now.Add(time.Hour))
	spec := func(begin workload.Instant) string {
		raw, err := json.Marshal(workload.Spec{Run: workload.Run{Env: map[string]string{"SLURM_JOB_DEPENDENCY": "after:7+5"}}, NotBefore: begin})
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	for _, tt := range []struct {
		phase       workload.Phase
		code        workload.Code
		begin       workload.Instant
		why, needs  string
		start, from int64
	}{
		{workload.Queued, workload.CodeNew, later, "BeginTime", "(null)", int64(later), int64(later)},
		{workload.Queued, workload.CodeNew, 0, "Resources", "(null)", 0, slurmNow - 1000},
		{workload.Queued, workload.CodeWaitsOn, 0, "Dependency", "after:7+5", 0, slurmNow - 1000},
		{workload.Cancelled, workload.CodeWaitsOn, 0, "DependencyNeverSatisfied", "after:7+5", 0, slurmNow - 1000},
		{workload.Cancelled, workload.CodeCancelled, 0, "None", "(null)", 0, slurmNow - 1000},
	} {
		// A waiting job does not show the node of an earlier run.
		j := newSlurmJob(&sluicev1.Job{Id: "8", Phase: string(tt.phase), SubmittedMs: slurmNow - 1000, EndedMs: slurmNow, Spec: spec(tt.begin), Reason: &sluicev1.Reason{Code: string(tt.code)},
			Attempts: []*sluicev1.Attempt{{Phase: string(workload.Exited), EndedMs: slurmNow - 500, Devices: []string{"n04/6"}, Reason: &sluicev1.Reason{}}}}, now)
		if j.slurmReason() != tt.why || j.dependency() != tt.needs || j.expectedMs() != tt.start || j.eligibleMs() != tt.from || j.nodelist() != "" {
			t.Errorf("%s for %s: %s, %s, starts %d, eligible %d, on %q; want %+v", tt.phase, tt.code, j.slurmReason(), j.dependency(), j.expectedMs(), j.eligibleMs(), j.nodelist(), tt)
		}
	}
}
