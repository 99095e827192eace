package leader

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// ReportedWork turns a node's report of unseen work into a command. It reports false if the books
// lack nothing of these devices. Speed is that of the market clock.
func ReportedWork(v *state.View, node workload.NodeID, until workload.Instant, devices []workload.DeviceWork, speed int64) (state.Command, bool) {
	devices = slices.DeleteFunc(slices.Clone(devices), func(work workload.DeviceWork) bool {
		d := v.Devices.At(work.Device)
		return d.Node != node || !slices.ContainsFunc(d.Gaps, func(g state.Gap) bool { return g.EndedBy(until) })
	})
	work := &state.WorkReported{Node: node, Until: until, Speed: speed, Devices: v.LoggableWork(devices)}
	return state.Command{Actor: "node/" + string(node), Work: work}, len(devices) > 0
}
