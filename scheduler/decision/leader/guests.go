package leader

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// GuestDemand counts the GPUs of the nodes that a service's guest works on or waits for. It counts whole
// nodes, because two half-used nodes have no room for a pod that needs a whole one.
func GuestDemand(v *state.View, spec workload.ServiceSpec, reportOf func(workload.NodeID) (workload.GuestReport, bool)) (int64, error) {
	to, size := spec.Lend.To, spec.Job.Gang.GPUs
	waiting := map[string]workload.GuestRequest{}
	var running []string
	var free []int // It has an entry for each node that is needed.
	read := false
	fault := workload.Errorf(workload.Unavailable, "no agent with %d fitting GPUs reports the demand of %s", size, to).Hint("start the agents with --guest %s", to)
	for _, id := range v.NodeIDs() {
		node := v.Nodes.Ref(id)
		if !slices.ContainsFunc(node.Drivers, func(s workload.DriverStatus) bool { return s.Driver == string(to) }) {
			continue
		}
		fits, lent := lendable(v, node, spec)
		if !fits {
			continue
		}
		report, heard := reportOf(id)
		if !heard || report.Error != "" {
			if heard {
				fault = workload.Errorf(workload.Unavailable, "node %s cannot read %s: %s", id, to, report.Error)
			}
			if lent {
				free = append(free, 0) // Unknown is not empty.
			}
			continue
		}
		read = true
		for _, request := range report.Waiting {
			waiting[request.ID] = request
		}
		running = append(running, report.Running...)
		if lent && len(report.Running) > 0 {
			free = append(free, report.Free)
		}
	}
	if !read {
		return 0, fault
	}
	// The nodes read at different moments, so one may still list work that runs on another.
	for _, id := range running {
		delete(waiting, id)
	}
	return int64(len(pack(free, slices.Collect(maps.Values(waiting)), size, spec.Replicas.Max)) * size), nil
}

// lendable reports whether a node is of the kind that a service lends, and whether the service has it now.
func lendable(v *state.View, node *state.Node, spec workload.ServiceSpec) (fits, lent bool) {
	gpus := 0
	for _, id := range node.Devices {
		d := v.Devices.Ref(id)
		if d.Kind != workload.GPU {
			continue
		}
		if !state.Eligible(spec.Job, *d) {
			return false, false
		}
		gpus++
		if j := v.Jobs.Ref(d.Assigned.Job); j != nil && j.Spec.Replica != nil {
			lent = workload.ServiceOf(j.Spec.Tenant, j.Spec.Replica.Service) == spec.ID()
		}
	}
	return gpus == spec.Job.Gang.GPUs, lent
}

// pack places requests on nodes that have so many free GPUs, the largest first, and adds nodes as needed.
// It leaves out a job that is wider than the service may ever be, and stops one node past that limit.
func pack(free []int, requests []workload.GuestRequest, size, limit int) []int {
	slices.SortFunc(requests, func(a, b workload.GuestRequest) int {
		return cmp.Or(cmp.Compare(b.GPUs, a.GPUs), cmp.Compare(a.ID, b.ID))
	})
	for _, r := range requests {
		if len(free) > limit {
			break
		}
		if r.Nodes > limit || r.GPUs > size {
			continue
		}
		missing := r.Nodes
		for i := 0; missing > 0; i++ {
			if i == len(free) {
				free = append(free, size)
			}
			if free[i] >= r.GPUs {
				free[i] -= r.GPUs
				missing--
			}
		}
	}
	return free
}
