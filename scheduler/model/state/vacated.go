package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// An autoscaler or an upgrade drains a node, and then reboots or deletes it. The agent cannot report that step, so the
// leader goes by the last report: a filled node is vacated while its owner has closed it and has no work on its GPUs.

// VacatedKept is how long a vacated node stays in the lists once it is silent. It covers a slow reboot.
const VacatedKept = workload.HourMillis

// Vacated reports whether a node may fall silent without harm. An ASIC would mine on, so its node never does.
func (s *State) Vacated(n *Node) bool {
	reported := slices.ContainsFunc(n.Drivers, func(d workload.DriverStatus) bool { return d.Driver == workload.CheckVacated })
	if !reported || !s.Has(FeatureVacatedNodes) {
		return false
	}
	return !slices.ContainsFunc(n.Devices, func(id workload.DeviceID) bool {
		d := s.Devices.Ref(id)
		return d.Assigned.Kind == workload.Training || (!d.Filled() && d.Use.Kind != workload.Offline)
	})
}

// Departed reports whether a node has fallen silent while it was vacated.
func (s *State) Departed(n *Node) bool { return n.Silent && s.Vacated(n) }

// parkDeparted makes the GPUs of a departed node count as idle. Their miners have left with the cordon, even if
// the node had no time to report that.
func (s *State) parkDeparted(n Node) {
	for _, id := range n.Devices {
		if d := s.Devices.At(id); d.Assigned.Kind == workload.Mining {
			s.order(d, workload.Use{Kind: workload.Parked}, Work{}, d.WhyForeign(), 0)
		}
		d := s.Devices.At(id)
		d.Busy, d.Pid, d.Superseded, d.Defies = false, 0, nil, workload.Defiance{}
		d.StoredWatts = 0
		s.put(d)
	}
}

// DepartedLongAgo lists the departed nodes that are due to leave the lists. A node with files of earlier jobs stays.
func (s *State) DepartedLongAgo() (due []workload.NodeID) {
	recent := func(id workload.DeviceID) bool { return s.At-s.Devices.Ref(id).Since < VacatedKept }
	for id, n := range s.Nodes.Refs() {
		if s.Departed(n) && len(n.Shares) == 0 && !slices.ContainsFunc(n.Devices, recent) {
			due = append(due, id)
		}
	}
	slices.Sort(due)
	return due
}
