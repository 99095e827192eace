package admin

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// RemoveNode takes a node out of the lists, and with Revoke out of the cluster.
func (s *Service) RemoveNode(ctx context.Context, req *sluicev1.RemoveNodeRequest) (*sluicev1.RemoveNodeResponse, error) {
	out, err := s.removeNode(ctx, req)
	if err != nil {
		return nil, wire.ToStatus(err)
	}
	return out, nil
}

func (s *Service) removeNode(ctx context.Context, req *sluicev1.RemoveNodeRequest) (*sluicev1.RemoveNodeResponse, error) {
	actor, id := identity.CallerFrom(ctx).Actor(), workload.NodeID(req.Node)
	index, _, err := s.group.Propose(ctx, state.Command{Request: part.RequestID(ctx, req.RequestId, "remove-node"), Actor: actor, Via: part.Via(ctx), Content: part.Content(ctx, s.group.View()),
		Remove: &state.NodeRemoved{Node: id, Revoke: req.Revoke}})
	if err != nil {
		return nil, err
	}
	s.Logger.Info("a node was removed", "node", id, "shut out", req.Revoke, "by", actor, "index", index)
	part.AwaitCommitted(ctx, s.group, index)
	return &sluicev1.RemoveNodeResponse{Node: req.Node, Revoked: req.Revoke, Removed: !s.group.View().Nodes.Has(id), Index: index}, nil
}
