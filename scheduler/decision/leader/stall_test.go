package leader

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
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

func TestOnlyAWatchedAttemptCanBeIdleOrStalled(t *testing.T) {
	var v *state.View
	var j *state.Job
	var a *state.Attempt
	id := workload.AttemptID{Job: 1, Attempt: 1}
	for name, c := range map[string]struct {
		change func()
		want   int
	}{
		"watched":        {func() {}, 1},
		"without limits": {func() { j.Spec.Limits = workload.Limits{} }, 0},
		"restarted":      {func() { a.Number++ }, 0},
		"stopping":       {func() { a.Phase = workload.Stopping }, 0},
		"suspended":      {func() { a.Suspended = 1 }, 0},
		"silent":         {func() { v.Nodes.Ref("n").Silent = true }, 0},
		"forgotten":      {func() { v = currentView(t) }, 0},
	} {
		v, j, a = runningJob(t, workload.Spec{Limits: workload.Limits{Idle: time.Minute, Stall: time.Minute}})
		var idle IdleWatcher
		var stall StallWatcher
		steps := map[workload.AttemptID]int64{id: 0}
		expect.Equal(t, "idle at first sight", idle.Due(v, map[workload.AttemptID]workload.Usage{id: {Watched: 60_000}}, at(0)), nil)
		expect.Equal(t, "stalled at first sight", stall.Due(v, steps, at(time.Minute)), nil)
		c.change()
		expect.Equal(t, name+": idle", len(idle.Due(v, map[workload.AttemptID]workload.Usage{id: {Watched: 120_000}}, at(0))), c.want)
		expect.Equal(t, name+": stalled", len(stall.Due(v, steps, at(2*time.Minute))), c.want)
	}
}
