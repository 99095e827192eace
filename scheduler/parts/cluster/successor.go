package cluster

import (
	"context"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// Successor tells nodes when their leader has been replaced. A leader that is cut off cannot.
type Successor struct{ s *Service }

// Successor is this part's share of the agents' service.
func (s *Service) Successor() Successor { return Successor{s} }

// AwaitLeader returns the leader's address once another server leads than the one that the node names.
func (a Successor) AwaitLeader(ctx context.Context, r *sluicev1.AwaitLeaderRequest) (*sluicev1.Redirect, error) {
	s := a.s
	if r.Known == s.Self {
		return nil, wire.ToStatus(workload.Errorf(workload.Conflict, "server %s cannot watch itself", s.Self))
	}
	for {
		leader, changed := s.replica.LeaderChanged()
		if leader.ID != "" && leader.ID != r.Known {
			// This server may be the one that is out of date, so only a leader that it hears from now on counts.
			addr, here := s.FindLeader(ctx)
			if here {
				addr = s.parts.GRPC
			}
			if now, _ := s.replica.Leader(); addr != "" && now.ID == leader.ID {
				return &sluicev1.Redirect{Leader: addr}, nil
			}
		}
		select {
		case <-ctx.Done():
			return nil, wire.ToStatus(ctx.Err())
		case <-changed:
		}
	}
}
