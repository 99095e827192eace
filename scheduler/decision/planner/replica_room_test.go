package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestASuccessorFitsOnItsVictimsNodeOnlyIfTheGPUsThereSuitIt(t *testing.T) {
	for name, c := range map[string]struct {
		gib  int64 // The successor asks for it, beside a protected job with 30 of the node's 100 GiB.
		edit func(*world, workload.DeviceID)
		want bool
	}{
		"all that is left": {70, func(*world, workload.DeviceID) {}, true},
		"one GiB more":     {71, func(*world, workload.DeviceID) {}, false},
		"a failed GPU": {1, func(w *world, id workload.DeviceID) {
			w.judge(id, sick(workload.Failing))
		}, false},
		"another model":  {1, func(w *world, id workload.DeviceID) { w.patchDevice(id, func(d *state.Device) { d.Model = "g2" }) }, false},
		"a drained node": {1, func(w *world, _ workload.DeviceID) { w.drain(state.DrainTerms{}, "n1") }, false},
	} {
		w := newWorld(t)
		w.machine("n1", "north", 2)
		w.startNow(1, "9", memory(30), protectedFor(time.Hour))
		victim := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1, memory: 60, value: bidOf(2e6)})[0]
		successor := w.addSibling(victim)
		w.patchJob(successor, func(j *state.Job) {
			j.Spec.Run.Memory.Amount = c.gib << 30
			j.Spec.Gang.Models = []workload.ModelName{"g1"}
		})
		c.edit(w, w.current(victim).Devices[0])
		expect.Equal(t, name, RoomFor(w.s.View(), successor, w.at, w.at).FitsWithout(victim), c.want)
	}
}
