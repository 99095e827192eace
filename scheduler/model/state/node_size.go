package state

import "github.com/sluice-project/sluice/workload"

// NodeSize counts the devices of one kind on a node, absent ones too. A job spans only nodes with equally many GPUs,
// whatever ASICs or CPUs their agents also control.
func (v *View) NodeSize(node workload.NodeID, kind workload.DeviceKind) (count int) {
	n := v.Nodes.Ref(node)
	if n == nil {
		return 0
	}
	for _, id := range n.Devices {
		if v.Devices.Ref(id).Kind == kind {
			count++
		}
	}
	return count
}
