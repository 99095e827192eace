package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A falling ceiling needs one of two jobs to stop, and the cheap one has started later.
func TestATargetWaitsForANewJobInsteadOfStoppingAHigherRank(t *testing.T) {
	for name, c := range map[string]struct {
		newBid  string
		age     time.Duration
		stopped []workload.JobID
	}{
		"a new job of a lower rank":  {"1", time.Minute, nil},
		"that job after its dwell":   {"1", 11 * time.Minute, []workload.JobID{2}},
		"a new job of a higher rank": {"9", time.Minute, []workload.JobID{1}},
	} {
		w := worldOfG1(t, 2)
		w.startNow(1, "5", savesOften)
		w.pass(time.Hour)
		w.startNow(1, c.newBid, savesOften)
		w.pass(c.age)
		w.set(targetHaving("use: training, measure: devices, max: 1 GPUs"))
		var stopped []workload.JobID
		for _, stop := range w.run().Stops {
			stopped = append(stopped, stop.Job)
		}
		expect.Equal(t, name, stopped, c.stopped)
	}
}

func TestACapDoesNotWaitForANewJob(t *testing.T) {
	w := worldOfG1(t, 2)
	w.startNow(1, "5", savesOften)
	w.pass(time.Hour)
	w.startNow(1, "1", savesOften)
	w.pass(time.Minute)
	w.set(curtail("400W"))
	expect.Equal(t, "stops", len(w.run().Stops), 1)
}

// The cheap job has resumed a quarter of an hour ago, and backs off from targets for the rest of a horizon.
func TestATargetWaitsForAJobThatBacksOffInsteadOfStoppingAHigherRank(t *testing.T) {
	for resumed, want := range map[bool]int{true: 0, false: 1} {
		w := worldOfG1(t, 3, targetHaving("use: training, measure: devices, max: 67%"))
		w.startNow(1, "5", savesOften)
		cheap := w.startNow(1, "1", savesOften)
		if resumed {
			earlier := state.Attempt{Phase: workload.Exited, Preempted: true, Cause: state.StopTarget}
			w.patchJob(cheap, func(j *state.Job) { j.Attempts = append([]state.Attempt{earlier}, j.Attempts...) })
		}
		w.pass(15 * time.Minute)
		w.judge("n1/2", sick(workload.Failing)) // The ceiling falls to one GPU.
		expect.Equal(t, fmt.Sprint("stops after a return: ", resumed), len(w.run().Stops), want)
	}
}

// The search for the share first tries the dear job, and then asks for more miners than the cheap job leaves.
func TestAJobThatPaysStaysBesideOneThatACeilingHoldsBack(t *testing.T) {
	w := newWorld(t, northWith("power: {halls: [{name: a, cap: 5kW}, {name: b}]}"))
	w.machine("n2", "north/b", 1)
	w.startNow(1, "0.04", savesOften)
	w.machine("n1", "north/a", 4)
	w.node("hall", "north", "a1", 1)
	w.rest()
	w.set(targetHaving("use: tenant/default, measure: revenue, max: 60%"))
	w.run()
	w.submit("dear", 2, "1")
	w.rest()
	w.wantUses(map[string]int{"job 1": 1, "KAS": 4, "BTC": 1})
}
