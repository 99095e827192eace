package state

import (
	"time"

	"github.com/sluice-project/sluice/workload"
)

// upkeep returns a random command about the maintenance of nodes.
func (m *machine) upkeep(c *Command) {
	switch id := m.node(); m.n(0, 8) {
	case 0:
		c.Drain = &NodesDrained{Nodes: []workload.NodeID{id, m.node()}, DrainTerms: DrainTerms{Within: oneOf(m, []*time.Duration{nil, new(time.Minute), new(-time.Minute)}),
			Reboot: m.chance(70), Stay: m.chance(20), AtOnce: m.n(0, 1)}}
	case 1, 2:
		c.Serviced = &NodeServiced{Node: id, Step: oneOf(m, []workload.ServiceStep{workload.StepRebooting, workload.StepDone, workload.StepFailed, "x"})}
		if d := m.s.Nodes.At(id).Drain; d != nil {
			c.Serviced.Order = d.Order
		}
	case 3:
		c.Forget = &DevicesForgotten{Devices: []workload.DeviceID{m.device()}}
	case 4:
		c.Adopt = &DevicesAdopted{Devices: []workload.DeviceID{m.device()}}
	case 5:
		c.Board = &BoardReplaced{Device: m.device(), MAC: oneOf(m, []string{"", "02:00:00:00:00:01"})}
	default:
		c.Resume = &NodesResumed{Nodes: []workload.NodeID{id, m.node()}}
	}
}
