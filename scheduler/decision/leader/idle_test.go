package leader

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Each letter is a minute of a job on two GPUs with a limit of 8 minutes: i has both idle, b one
// of them busy, and ? is not measured. The answer has w while it is warned, and the phase at the end.
func TestAnIdleJobIsWarnedAndStopped(t *testing.T) {
	for _, tt := range []struct{ minutes, onIdle, want string }{
		{"iiiiiiii", "", ".....ww cancelled"},
		{"iiiiiiii", workload.IdleHold, ".....ww held"},
		{"iiiiiibiiiii", "", ".....w...... active"},
		{"iii????????ii", "", "............. active"},
		{"bbbbbbbbbb", "", ".......... active"},
	} {
		c := ready(t, 2)
		job := c.do(state.Command{Submit: &state.JobSubmitted{Spec: workload.Spec{Name: "j", Gang: workload.Gang{GPUs: 2}, Run: workload.Run{Command: []string{"true"}},
			Limits: workload.Limits{Idle: 8 * time.Minute, OnIdle: tt.onIdle}}}}).Job
		c.do(state.Command{Plan: &state.Plan{Starts: []state.Start{{Job: job, Devices: []state.Seat{
			{Device: "n1/0", Epoch: c.s.Devices.At("n1/0").Epoch}, {Device: "n1/1", Epoch: c.s.Devices.At("n1/1").Epoch}}}}}})
		epoch, seq := workload.Epoch(c.s.Index), uint64(0)
		tell := func(kind state.EventKind) {
			for _, d := range []workload.DeviceID{"n1/0", "n1/1"} {
				seq++
				c.do(state.Command{Events: &state.WorkloadsReported{Node: "n1", Events: []state.WorkloadEvent{{Seq: seq, Kind: kind, Device: d, Epoch: epoch, Job: job, Attempt: 1}}}})
			}
		}
		tell(state.EventFreed)
		tell(state.EventStarted)
		var idlers IdleWatcher
		var used workload.Usage
		look := func(minute int) {
			now := Now{Real: noon.Add(time.Duration(minute) * time.Minute)}
			for _, found := range idlers.Due(c.s.View(), map[workload.AttemptID]workload.Usage{{Job: job, Attempt: 1}: used}, now) {
				c.do(state.Command{Actor: "scheduler", Steer: &found})
			}
		}
		look(0)
		got := ""
		for i, minute := range tt.minutes {
			used.Watched += map[rune]workload.Instant{'i': 120_000, 'b': 120_000}[minute]
			used.Busy += map[rune]workload.Instant{'i': 100, 'b': 30_000}[minute]
			look(i + 1)
			switch a, _ := c.s.Jobs.At(job).Current(); {
			case a.Phase == workload.Stopping:
				tell(state.EventStopped)
			case a.IdleUntil != 0:
				got += "w"
			default:
				got += "."
			}
		}
		if got += " " + string(c.phase(job)); got != tt.want {
			t.Errorf("%s: %s, want %s", tt.minutes, got, tt.want)
		}
	}
}

func TestAnAgentsRestartBeginsTheIdleTimeAgain(t *testing.T) {
	v, _, _ := runningJob(t, workload.Spec{Limits: workload.Limits{Idle: time.Minute}})
	var w IdleWatcher
	for _, watched := range []workload.Instant{0, 40_000, 0, 40_000} {
		expect.Equal(t, "warnings", w.Due(v, map[workload.AttemptID]workload.Usage{{Job: 1, Attempt: 1}: {Watched: watched}}, at(0)), nil)
	}
}

func TestAnIdleJobGetsBothItsLimitAndItsWarningsTime(t *testing.T) {
	for idle, until := range map[workload.Instant]workload.Instant{59_999: noon, 60_000: noon + 1} {
		_, due := idleState{idle: idle}.check(time.Minute, state.Attempt{Course: state.Course{IdleUntil: until}}, at(0))
		expect.Equal(t, fmt.Sprint("stopped after ", idle), due, false)
	}
}
