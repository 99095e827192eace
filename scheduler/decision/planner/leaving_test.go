package planner

import (
	"fmt"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

func (w *world) nodesOf(id workload.JobID) string {
	a, _ := w.s.Jobs.At(id).Current()
	return fmt.Sprint(training.Nodes(a.Devices))
}

// A device that a cancelled job still holds is the last that a new job gets, whichever class it is of.
func TestANewJobTakesADeviceThatItCanHaveNow(t *testing.T) {
	for _, size := range []int{1, 4} {
		w := newWorld(t)
		w.node("n1", "north", "g1", 1)
		old := w.submit("old", 1, "1.00")
		w.run()
		w.node("n2", "north", "g1", size)
		w.run()
		w.do(state.Command{Cancel: &state.JobCancelled{Job: old}})
		next := w.submit("next", 1, "1.00")
		w.step()
		if got := w.nodesOf(next); got != "[n2]" {
			t.Errorf("beside a node of %d it gets %s", size, got)
		}
	}
}

func TestANewJobWaitsForADeviceThatIsLeftWhereThereIsNoOther(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	old, weak := w.submit("old", 1, "1.00"), w.submit("weak", 1, "0.10")
	w.run()
	w.do(state.Command{Cancel: &state.JobCancelled{Job: old}})
	next := w.submit("next", 1, "5.00")
	if p := w.step(); len(p.Stops) > 0 || w.s.Jobs.At(next).Phase != workload.Active || w.s.Jobs.At(weak).Phase != workload.Active {
		t.Errorf("%+v", p)
	}
}

func TestOnlyTheLostNodeIsReplaced(t *testing.T) {
	w := newWorld(t)
	for _, n := range []string{"n5", "n6", "n7"} {
		w.node(n, "north", "g1", 1)
	}
	job := w.submit("gang", 3, "1.00", func(s *workload.Spec) { s.Gang.PerNode = 1 })
	w.run()
	for _, n := range []string{"n1", "n2", "n3"} { // they are parked as well, and come first
		w.node(n, "north", "g1", 1)
	}
	w.do(state.Command{Silent: &state.NodesSilent{Nodes: []workload.NodeID{"n6"}}})
	w.do(state.Command{Lost: &state.AttemptLost{Job: job, Attempt: 1}})
	w.obey()
	w.run()
	if got := w.nodesOf(job); got != "[n1 n5 n7]" {
		t.Errorf("it goes on on %s", got)
	}
}

func TestOnlyAJobThatLostANodeReturnsToItsGPUs(t *testing.T) {
	w := worldOfG1(t, 1)
	id := w.submit("job", 1, "1")
	for phase, want := range map[workload.AttemptPhase]uint64{workload.Lost: uint64(id), workload.Preempted: 0} {
		w.patchJob(id, func(j *state.Job) {
			j.Attempts = []state.Attempt{{Number: 1, Phase: phase, Devices: []workload.DeviceID{"n1/0"}}}
		})
		expect.Equal(t, string(phase), w.composed().Inventory.Devices[0].Was, want)
	}
}

func TestTheOnlyGPUGoesToAJobWhileItIsBeingLeft(t *testing.T) {
	w := worldOfG1(t, 1)
	w.patchDevice("n1/0", func(d *state.Device) { d.Leaving = 99 })
	w.submit("next", 1, "1")
	expect.Equal(t, "jobs that wait for a save", w.decidedRound().countWaiters(), 1)
}

func TestNoRunningJobStopsToSpareOthersAWait(t *testing.T) {
	w := worldOfG1(t, 2)
	gang := w.submit("cheap", 2, "0.5")
	w.run()
	w.node("n2", "north", "g1", 2)
	for _, id := range w.s.Nodes.At("n2").Devices {
		w.patchDevice(id, func(d *state.Device) { d.Leaving = 99 })
	}
	w.submitSingles(2, "5")
	r := w.decidedRound()
	expect.Equal(t, "the running job stops", r.Stops(gang), false)
	expect.Equal(t, "jobs that wait for a save", r.countWaiters(), 2)
}
