package nodeplan

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// applyLimits bounds an order by what its tenant may take of a node. Memory and processors become the
// job's own limits, which agents of every release enforce.
func applyLimits(v *state.View, order *workload.TrainOrder, node workload.NodeID) {
	policy, tenant := v.Rules(), order.Spec.Tenant
	order.Disk = policy.DiskOf(tenant)
	limits := policy.WrittenLimits(tenant)
	unbounded := limits.Memory.Amount == 0 && limits.CPUs.Amount == 0
	if unbounded || order.Spec.Lending() != nil { // A guest has the whole node.
		return
	}
	gpus := 0
	for _, id := range order.Devices {
		if id.Node() == node {
			gpus++
		}
	}
	run := &order.Spec.Run
	run.Memory, run.CPUs = atMost(run.Memory, limits.Memory, gpus), atMost(run.CPUs, limits.CPUs, gpus)
}

// atMost lowers what a job with so many GPUs asks of a node to a limit. The zero limit is none.
func atMost(asked, limit workload.HostShare, gpus int) workload.HostShare {
	if limit.Amount > 0 && (asked.Amount == 0 || asked.On(gpus) > limit.On(gpus)) {
		return limit
	}
	return asked
}
