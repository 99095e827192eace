package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestADeviceRepeatsItsNeighbourOnlyIfNothingDiffers(t *testing.T) {
	w := twoMiningNodes(t)
	expect.Equal(t, "like miners", w.composed().inventory.repeats, []bool{false, true, true, true})
	for name, edit := range map[string]func(*state.Device){
		"class":       func(d *state.Device) { d.Memory++ },
		"order":       func(d *state.Device) { d.Assigned.Option = "RVN" },
		"work":        func(d *state.Device) { d.Work.Watts++ },
		"reason":      func(d *state.Device) { d.Reason.Code = workload.CodeDwell },
		"epoch":       func(d *state.Device) { d.Epoch++ },
		"start":       func(d *state.Device) { d.AssignedAt-- },
		"former coin": func(d *state.Device) { d.Left = "RVN" },
		"failures":    func(d *state.Device) { d.Avoids = []market.Avoid{{Miner: "other"}} },
	} {
		w.decide()
		b := Rule{}.Compose(w.round, w.viewWithDevice("n2/1", edit), w.at, w.at)
		expect.Equal(t, name, b.inventory.repeats[3], false)
	}
}

// viewWithDevice returns a view in which one device differs from the state's.
func (w *world) viewWithDevice(id workload.DeviceID, edit func(*state.Device)) *state.View {
	v, d := *w.s.View(), w.s.Devices.At(id)
	edit(&d)
	v.Devices = v.Devices.Clone()
	v.Devices.Put(id, d)
	return &v
}
