package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

func TestAJobWithoutStepsIsStopped(t *testing.T) {
	// Each character is a minute: a new step, the same step again, or no report. The limit is 3 minutes.
	for minutes, want := range map[string]int{"sssssss": -1, ".......": -1, "s..s..s": -1, "..ss...": 6, "s===": 3} {
		c := ready(t, 1)
		c.do(state.Command{Raise: &state.SchemaRaised{To: state.SchemaVersion}})
		job := c.do(state.Command{Submit: &state.JobSubmitted{Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}},
			Limits: workload.Limits{Stall: 3 * time.Minute}}}}).Job
		c.do(state.Command{Plan: &state.Plan{Starts: []state.Start{{Job: job, Devices: []state.Seat{{Device: "n1/0", Epoch: c.s.Devices.At("n1/0").Epoch}}}}}})
		epoch := workload.Epoch(c.s.Index)
		for i, kind := range []state.EventKind{state.EventFreed, state.EventStarted} {
			c.do(state.Command{Events: &state.WorkloadsReported{Node: "n1", Events: []state.WorkloadEvent{{Seq: uint64(i + 1), Kind: kind, Device: "n1/0", Epoch: epoch, Job: job, Attempt: 1}}}})
		}
		var saves Saves
		var stalls StallWatcher
		got, step := -1, int64(0)
		for minute, report := range minutes {
			now := Now{Steady: time.Duration(minute) * time.Minute}
			if report == 's' {
				step++
			}
			if report != '.' {
				saves.Take("n1", Run{Job: job, Attempt: 1, Progress: &checkpoint.Progress{Step: step}}, now)
			}
			for _, stop := range stalls.Due(c.s.View(), saves.Steps(), now) {
				c.do(state.Command{Actor: "scheduler", Steer: &stop})
				got = minute
			}
		}
		if got != want {
			t.Errorf("%s: got a stop in minute %d, want %d", minutes, got, want)
		}
	}
}
