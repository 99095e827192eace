package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// topology numbers the devices of a view. Rounds share it until a node or a device comes, goes or moves.
type topology struct {
	ids       []workload.DeviceID // ids is parallel to the roster's devices.
	position  map[workload.DeviceID]int
	siteNames map[workload.SiteName]bool
}

// listFleet returns the roster and the topology of a view. last may be nil.
func listFleet(v *state.View, last *base) (state.Roster, *topology) {
	var roster state.Roster
	if last != nil {
		roster = last.roster
	}
	sameSite := func(a, b *state.Node) bool { return a == b || a.Site == b.Site }
	if roster.Update(v) && slices.EqualFunc(roster.Nodes, last.roster.Nodes, sameSite) && slices.EqualFunc(roster.Devices, last.refs, sameSlot) {
		return roster, last.topology
	}
	t := &topology{ids: v.DeviceIDs(), position: make(map[workload.DeviceID]int, len(roster.Devices)), siteNames: siteNamesOf(v)}
	for at, id := range t.ids {
		t.position[id] = at
	}
	return roster, t
}

func siteNamesOf(v *state.View) map[workload.SiteName]bool {
	names := map[workload.SiteName]bool{}
	for _, node := range v.Nodes.Refs() { // The order does not matter for a set.
		names[node.Site] = true
	}
	return names
}

// sameSlot compares all that decides a device's zone, rack and island. An override of power may name a model.
func sameSlot(a, b *state.Device) bool {
	return a == b || (a.Site == b.Site && a.Hall == b.Hall && a.Rack == b.Rack && a.Island == b.Island && a.Model == b.Model)
}
