package admin

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// DrainNodes drains all the named nodes, or none.
func (s *Service) DrainNodes(ctx context.Context, req *sluicev1.DrainNodesRequest) (*sluicev1.DrainNodesResponse, error) {
	order := part.DrainOrder(req)
	index, err := s.commitMaintenance(ctx, order.Nodes, state.Command{Request: part.RequestID(ctx, req.RequestId, "drain"), Drain: order})
	if err != nil {
		return nil, wire.ToStatus(err)
	}
	out, v := &sluicev1.DrainNodesResponse{Index: index}, s.group.View()
	for _, id := range order.Nodes {
		if m := part.Maintenance(v, v.Nodes.At(id), part.Wall()); m != nil {
			out.Nodes = append(out.Nodes, m)
		}
	}
	return out, nil
}

// ResumeNodes returns drained nodes to service.
func (s *Service) ResumeNodes(ctx context.Context, req *sluicev1.ResumeNodesRequest) (*sluicev1.ResumeNodesResponse, error) {
	order := &state.NodesResumed{Nodes: distinct[workload.NodeID](req.Nodes), Reason: part.Clip(req.Reason)}
	index, err := s.commitMaintenance(ctx, order.Nodes, state.Command{Request: part.RequestID(ctx, req.RequestId, "resume"), Resume: order})
	if err != nil {
		return nil, wire.ToStatus(err)
	}
	return &sluicev1.ResumeNodesResponse{Nodes: slices.Compact(slices.Sorted(slices.Values(req.Nodes))), Index: index}, nil
}

// ForgetDevices takes devices out of the lists.
func (s *Service) ForgetDevices(ctx context.Context, req *sluicev1.ForgetDevicesRequest) (*sluicev1.ForgetDevicesResponse, error) {
	order := &state.DevicesForgotten{Devices: distinct[workload.DeviceID](req.Devices), Because: part.Clip(req.Because)}
	var nodes []workload.NodeID
	for _, id := range order.Devices {
		nodes = append(nodes, id.Node())
	}
	index, err := s.commitMaintenance(ctx, nodes, state.Command{Request: part.RequestID(ctx, req.RequestId, "forget"), Forget: order})
	if err != nil {
		return nil, wire.ToStatus(err)
	}
	return &sluicev1.ForgetDevicesResponse{Devices: slices.Compact(slices.Sorted(slices.Values(req.Devices))), Index: index}, nil
}

// commitMaintenance commits an order about nodes, if the caller operates their sites.
func (s *Service) commitMaintenance(ctx context.Context, nodes []workload.NodeID, c state.Command) (uint64, error) {
	caller, v := identity.CallerFrom(ctx), s.group.View()
	for _, id := range nodes {
		n, known := v.Nodes.Get(id)
		if !known {
			return 0, workload.Errorf(workload.NotFound, "there is no node %.80q", id).Hint("sluice node list")
		}
		if !caller.Operates(n.Site) {
			return 0, workload.Errorf(workload.Denied, "%s may not maintain nodes of site %s", caller.Actor(), n.Site)
		}
	}
	c.Actor, c.Via = caller.Actor(), part.Via(ctx)
	index, _, err := s.group.Propose(ctx, c)
	if err != nil {
		return 0, err
	}
	part.AwaitCommitted(ctx, s.group, index)
	return index, nil
}

func distinct[T ~string](names []string) []T {
	out := make([]T, len(names))
	for i, name := range names {
		out[i] = T(name)
	}
	slices.Sort(out)
	return slices.Compact(out)
}
