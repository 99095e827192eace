package planner

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A replica that lends its node is bound to nodes, as a job is to those of its checkpoint. A class of
// their own would keep gangs from spanning nodes with and without a guest.

// lenders lists the nodes whose agents offer all of their GPUs to a replica's guest.
func (b *base) lenders(spec workload.Spec) []workload.NodeID {
	nodes := []workload.NodeID{} // Empty and nil differ: nil would allow any node.
	for _, id := range b.View.NodeIDs() {
		if workload.Lends(b.View.Nodes.Ref(id).Drivers, spec.Lending().To) == spec.Gang.GPUs {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// whyNotLent says how many nodes could be lent, if a replica gets none of them.
func (b *base) whyNotLent(j state.Job) workload.Reason {
	return workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(int64(j.Spec.Gang.GPUs)),
		workload.FigGuest.Of(string(j.Spec.Lending().To)), workload.FigNodesThatCanBeLent.Of(int64(len(b.lenders(j.Spec)))))
}
