package api

import (
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// nodeGPUs counts a node's GPUs by model and by whom they belong to, whatever they do at the moment.
func (f *fleet) nodeGPUs(v *state.View, n state.Node) []*sluicev1.NodeGpus {
	var out []*sluicev1.NodeGpus
	for _, id := range n.Devices {
		d := v.Devices.At(id)
		if d.Kind != workload.GPU || d.Use.Kind == workload.Offline {
			continue
		}
		at := slices.IndexFunc(out, func(m *sluicev1.NodeGpus) bool { return m.Model == string(d.Model) })
		if at < 0 {
			at, out = len(out), append(out, &sluicev1.NodeGpus{Model: string(d.Model)})
		}
		m := out[at]
		m.Total++
		held := d.Assigned.Kind == workload.Training || d.Leaving != 0
		if held {
			m.Held++
		}
		// The decision leaves all devices of a gang alone that has lost a node: that drains no other node.
		closed := slices.Contains([]workload.Code{workload.CodeOverride, workload.CodeDrain, workload.CodeUnhealthy}, d.Reason.Code)
		if (f.trainable(&d) && !d.Filled()) || (held && !closed && d.Health.Usable()) {
			m.Open++
		}
	}
	return out
}
