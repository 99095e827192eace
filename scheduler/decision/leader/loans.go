package leader

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// uselessLoans returns the empty loans that end before their linger: those on which the guest starts nothing, and as
// many others as stand in the way of missing ones. A successor would gain nothing by starting first.
func uselessLoans(v *state.View, needs GuestNeeds, wanted int, replicas []scaling.Replica) (useless []workload.JobID) {
	if !v.Has(state.FeatureOpenGuests) {
		return nil
	}
	lacking := len(needs.Missing) - len(queuedReplicas(v, replicas)) - max(wanted-len(replicas), 0)
	for _, id := range slices.Concat(needs.Unusable, needs.Unused) {
		a, _ := v.Jobs.At(id).Current()
		// A loan that has not reported its load may have adopted work.
		empty := a.Phase == workload.Running && slices.ContainsFunc(replicas, func(r scaling.Replica) bool { return r.ID == id && r.Load == 0 })
		if empty && (lacking > 0 || slices.Contains(needs.Unusable, id)) {
			useless = append(useless, id)
			lacking--
		}
	}
	return useless
}

func queuedReplicas(v *state.View, replicas []scaling.Replica) (ids []workload.JobID) {
	for _, r := range replicas {
		if v.Jobs.Ref(r.ID).Phase == workload.Queued {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// bindLoans gives each replica that waits after some moves the nodes of one missing loan. If the replicas are too
// few, each may serve any, so that a node which cannot be had holds up no other.
func bindLoans(v *state.View, missing [][]workload.NodeID, replicas []scaling.Replica, moves scaling.Moves) (bindings []state.Binding) {
	jobs := slices.DeleteFunc(queuedReplicas(v, replicas), func(id workload.JobID) bool { return slices.Contains(moves.Stop, id) })
	jobs = append(jobs, make([]workload.JobID, moves.Start)...)
	if !v.Has(state.FeatureOpenGuests) || len(jobs) == 0 {
		return nil
	}
	if len(missing) > len(jobs) {
		return []state.Binding{{Jobs: jobs, Nodes: slices.Compact(slices.Sorted(slices.Values(slices.Concat(missing...))))}}
	}
	for i, nodes := range missing {
		nodes = slices.Sorted(slices.Values(nodes))
		if last := len(bindings) - 1; last >= 0 && slices.Equal(bindings[last].Nodes, nodes) {
			bindings[last].Jobs = append(bindings[last].Jobs, jobs[i])
		} else {
			bindings = append(bindings, state.Binding{Jobs: []workload.JobID{jobs[i]}, Nodes: nodes})
		}
	}
	return bindings
}

func sameBindings(a, b []state.Binding) bool {
	return slices.EqualFunc(a, b, func(x, y state.Binding) bool { return slices.Equal(x.Jobs, y.Jobs) && slices.Equal(x.Nodes, y.Nodes) })
}
