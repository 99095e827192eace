package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// causeFence marks the end of ranks by a person's word, which stands for the
// lease that has not run out yet.
const causeFence = "fence"

// fencedNow reports whether the boot that the node last registered with was
// declared over.
func (n Node) fencedNow() bool { return n.Fenced != "" && n.Fenced == n.Boot }

// State is ready, unknown (not heard) or fenced. That a node is lost nobody can
// know: what ran there is over when its leases are, and its devices say so.
func (n Node) State() string {
	switch {
	case n.fencedNow():
		return "fenced"
	case n.Silent:
		return "unknown"
	}
	return "ready"
}

// applyFence takes a person's word that a boot of a node is over. Its ranks are
// lost at once, and every device is parked under a new epoch: should the word
// have been wrong, what still runs there is of an old epoch and the node's plan
// stops it. Until the node registers with another boot its devices stay unknown.
//
// A node that is heard is certainly not off, so the word about it is refused.
func (s *State) applyFence(c NodeFenced, by string) Result {
	node, ok := s.Nodes.Get(c.Node)
	switch {
	case !ok:
		return refuse(workload.Errorf(workload.NotFound, "node %s is not registered", c.Node))
	case c.Boot == "" || c.Boot != node.Boot:
		return refuse(workload.Errorf(workload.Conflict, "node %s has rebooted since boot %q", c.Node, c.Boot).
			Hint("no fence is needed: the work of the old boot has ended"))
	case node.fencedNow():
		return Result{}
	case !node.Silent:
		return refuse(workload.Errorf(workload.Conflict, "node %s is still responding, so it cannot be fenced", c.Node).
			Hint("power the node off, wait 10 s until its state is unknown, then fence it"))
	}
	node.FencedAtRest = s.Has(FeatureFencedASICs) && !s.ControlsWorkingASICs(node)
	node.Fenced, node.FencedBy = c.Boot, by
	s.putNode(node)
	for _, job := range s.jobsOn(node) {
		s.endHere(job, c.Node, causeFence)
	}
	why := workload.Why(workload.CodeFenced, workload.FigBy.Of(by))
	for _, id := range node.Devices {
		d := s.Devices.At(id) // anew: the end of a gang has parked others of its devices
		if s.Has(FeatureStoredOrders) {
			d.StoredWatts = max(d.StoredWatts, d.orderedMiningWatts())
		}
		d.Busy, d.Pid, d.Leaving = false, 0, 0
		s.order(d, workload.Use{Kind: workload.Parked}, Work{}, why, 0)
	}
	return Result{}
}

// orderedMiningWatts returns the highest draw of the mining orders that the device's node may have heard last.
func (d Device) orderedMiningWatts() (watts int64) {
	if d.Assigned.Kind == workload.Mining {
		watts = d.Work.Watts
	}
	if old := d.Superseded; old != nil && old.Use.Kind == workload.Mining {
		watts = max(watts, old.Work.Watts)
	}
	return watts
}

// ControlsWorkingASICs reports whether machines on the network may hash on without their node. A drain does not stop
// those. A fence records every device as parked, so what counts afterwards is whether they worked before it.
func (s *State) ControlsWorkingASICs(n Node) bool {
	return slices.ContainsFunc(n.Devices, func(id workload.DeviceID) bool {
		d := s.Devices.Ref(id)
		if d.Local() || d.Use.Kind == workload.Offline {
			return false
		}
		if n.fencedNow() {
			return !n.FencedAtRest
		}
		isOrdered := d.Busy || d.Assigned.Kind != workload.Parked
		isLeftAlone := d.Watched() || s.Rate(s.Policy, d).Unmanaged()
		worksByItself := d.Defies.Cause != "" || (isLeftAlone && !d.HasCondition(workload.FaultAsleep))
		return isOrdered || worksByItself
	})
}
