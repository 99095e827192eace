package part

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// DrainOrder converts a request, for a drain and for its preview.
func DrainOrder(req *sluicev1.DrainNodesRequest) *state.NodesDrained {
	order := &state.NodesDrained{Reason: cmp.Or(Clip(req.Reason), "maintenance"),
		DrainTerms: state.DrainTerms{Update: req.Update, Reboot: req.Reboot, Stay: req.Stay, AtOnce: int(req.AtOnce), Force: req.Force}}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(req.Nodes))) {
		order.Nodes = append(order.Nodes, workload.NodeID(name))
	}
	if req.WithinMs != nil { // Clamping prevents an overflow, and the log still refuses a bad value.
		order.Within = new(time.Duration(min(max(*req.WithinMs, -1), int64(state.MaxLeap)+1)) * time.Millisecond)
	}
	return order
}
