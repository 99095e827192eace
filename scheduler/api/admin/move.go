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

// MoveNode commits an admin's permission for a node to register at another site or hall.
func (s *Service) MoveNode(ctx context.Context, req *sluicev1.MoveNodeRequest) (*sluicev1.MoveNodeResponse, error) {
	place := &state.NodePlaced{Node: workload.NodeID(req.GetNode()), Site: workload.SiteName(req.GetSite()), Hall: workload.HallName(req.GetHall())}
	v := s.group.View()
	if _, placed := v.Placed[place.Node]; !placed && !v.Nodes.Has(place.Node) {
		return nil, wire.ToStatus(workload.Errorf(workload.NotFound, "there is no node %.80q", req.GetNode()).Hint("sluice node list"))
	}
	index, _, err := s.group.Propose(ctx, state.Command{Request: part.RequestID(ctx, req.GetRequestId(), "move"), Actor: identity.CallerFrom(ctx).Actor(), Via: part.Via(ctx),
		Content: part.Content(ctx, v), Placed: place})
	if err != nil {
		return nil, wire.ToStatus(err)
	}
	part.AwaitCommitted(ctx, s.group, index)
	return &sluicev1.MoveNodeResponse{Node: req.GetNode(), Site: req.GetSite(), Hall: req.GetHall()}, nil
}
