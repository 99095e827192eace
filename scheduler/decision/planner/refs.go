package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// partDevices is the minimum number of devices that is worth a processor of its own.
const partDevices = 10_000

// refsOf looks the devices up once for all steps of a round, in parallel. In a large fleet a lookup costs more
// than anything that a step does with the device. Callers must not change the devices.
func refsOf(v *state.View, ids []workload.DeviceID) []*state.Device {
	refs := make([]*state.Device, len(ids))
	decide.InParts(len(ids), partDevices, func(from, to int) {
		for i := from; i < to; i++ {
			refs[i] = v.Devices.Ref(ids[i])
		}
	})
	return refs
}
