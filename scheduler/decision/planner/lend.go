package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A replica that lends its node is bound to nodes, as a job is to those of its checkpoint.

// lenders lists the nodes that a replica can lend.
func (b *base) lenders(j *state.Job) []workload.NodeID {
	nodes := []workload.NodeID{} // Empty and nil differ: nil would allow any node.
	for _, id := range b.View.NodeIDs() {
		if b.View.MayLend(j, id) {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// adoptable reports whether a guest's work is on a GPU, and a waiting replica could adopt it. The GPU then enters the
// decision, in a class that only loans can have.
func (b *base) adoptable(d *state.Device) bool {
	return b.View.UsedByGuest(d) && slices.ContainsFunc(b.loans, func(j *state.Job) bool { return b.View.MayLend(j, d.Node) })
}

// whyNotLent says how many nodes could be lent, if a replica gets none of them.
func (b *base) whyNotLent(j state.Job) workload.Reason {
	return workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(int64(j.Spec.Gang.GPUs)),
		workload.FigGuest.Of(string(j.Spec.Lending().To)), workload.FigNodesThatCanBeLent.Of(int64(len(b.lenders(&j)))))
}

// lentBesideHealthy reports whether a GPU belongs to a loan that has begun, and that has a usable GPU. The guest
// withdraws a faulty GPU by itself, while the loan's end would evict the work of all.
func (b *base) lentBesideHealthy(d *state.Device) bool {
	if d.Assigned.Kind != workload.Training {
		return false
	}
	j, a, runs := b.attempt(d.Assigned.Job)
	usable := func(id workload.DeviceID) bool { return b.View.Devices.At(id).Health.Usable() }
	return runs && a.Phase != workload.Reserved && j.Spec.Lending() != nil && slices.ContainsFunc(a.Devices, usable)
}
