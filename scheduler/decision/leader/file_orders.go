package leader

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

// fileOrders indexes the jobs' claims by node. It follows the changes between views, so no plan reads all jobs.
type fileOrders struct {
	jobs   *state.Table[workload.JobID, state.Job]
	claims map[workload.NodeID]map[state.FileClaim]int
	// changed holds the nodes whose claims have changed since their last plan.
	changed map[workload.NodeID]bool
}

func (o *fileOrders) follow(v *state.View) {
	if o.claims == nil {
		o.claims, o.changed = map[workload.NodeID]map[state.FileClaim]int{}, map[workload.NodeID]bool{}
	}
	changes := map[state.FileClaim]int{}
	count := func(j *state.Job, by int) {
		if j == nil {
			return
		}
		for _, claim := range j.FileClaims() {
			changes[claim] += by
		}
	}
	for before, now := range v.Jobs.Since(o.jobs) { // Order does not matter for counts.
		count(before, -1)
		count(now, 1)
	}
	o.jobs = v.Jobs.Clone()
	for claim, by := range changes { // Each claim has its own count.
		if o.claims[claim.Node] == nil {
			o.claims[claim.Node] = map[state.FileClaim]int{}
		}
		counts := o.claims[claim.Node]
		counts[claim] += by
		if counts[claim] == 0 || counts[claim] == by {
			o.changed[claim.Node] = true
		}
		if counts[claim] == 0 {
			delete(counts, claim)
		}
	}
}

// orderFor returns the order for a node's next plan.
func (o *fileOrders) orderFor(v *state.View, node workload.NodeID) *workload.FilesOrder {
	o.follow(v)
	delete(o.changed, node)
	order := &workload.FilesOrder{KeepCheckpoints: v.Keeps(legacy.LastingCheckpoints)}
	for claim := range o.claims[node] { // The lists are sorted below.
		if claim.Stopped {
			order.Stopped = append(order.Stopped, claim.Job)
		} else {
			order.Open = append(order.Open, claim.Job)
		}
	}
	slices.Sort(order.Open)
	slices.Sort(order.Stopped)
	for _, share := range v.Nodes.At(node).Shares {
		if order.Limits == nil {
			order.Limits = map[workload.TenantName]workload.DiskLimit{}
		}
		order.Limits[share.Tenant] = v.Rules().DiskOf(share.Tenant)
	}
	return order
}

// takeChanged lists the nodes that need a new order, unsorted.
func (o *fileOrders) takeChanged(v *state.View) []workload.NodeID {
	o.follow(v)
	nodes := slices.Collect(maps.Keys(o.changed))
	clear(o.changed)
	return slices.DeleteFunc(nodes, func(id workload.NodeID) bool { return !v.Nodes.Has(id) })
}
