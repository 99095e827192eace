package api

import (
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// drainGroups groups the drained nodes by state and reason, so that a whole hall takes one line.
func drainGroups(v *state.View) (groups []*sluicev1.DrainGroup) {
	type key struct{ state, reason string }
	nodes := map[key][]string{}
	var drained []workload.NodeID
	for id, n := range v.Nodes.Refs() {
		if n.Drain != nil {
			drained = append(drained, id)
		}
	}
	slices.Sort(drained)
	for _, id := range drained {
		n := v.Nodes.Ref(id)
		k := key{string(v.StepOf(*n)), n.Drain.Reason}
		if nodes[k] == nil {
			groups = append(groups, &sluicev1.DrainGroup{State: k.state, Reason: k.reason})
		}
		nodes[k] = append(nodes[k], string(id))
	}
	for _, g := range groups {
		g.Nodes = slurm.Compress(nodes[key{g.State, g.Reason}])
	}
	return groups
}
