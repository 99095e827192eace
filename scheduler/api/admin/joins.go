package admin

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
)

// Joins answers a machine whose join has failed.
type Joins struct{ s *Service }

// Joins is this part's share of the Peer service.
func (s *Service) Joins() Joins { return Joins{s} }

// CancelJoin removes the caller and its member of etcd. A member with its name and another data directory stays.
func (j Joins) CancelJoin(ctx context.Context, r *sluicev1.JoinRequest) (*sluicev1.JoinResponse, error) {
	if err := identity.MaySpeakFor(identity.CallerFrom(ctx), identity.Server, r.Id); err != nil {
		return nil, wire.ToStatus(err)
	}
	group := j.s.group
	if leader := group.LeaderAddress(); leader != "" && !group.Leads() {
		return &sluicev1.JoinResponse{Leader: leader}, nil
	}
	err := group.Barrier(ctx)
	members := group.Servers()
	switch at := slices.IndexFunc(members, func(m raftlog.Server) bool { return m.ID == r.Id }); {
	case err != nil:
	case at < 0:
		err = j.s.policy.Dismiss(ctx, r.Id)
	case members[at].Life == r.Life:
		_, err = j.s.removeServer(ctx, &sluicev1.RemoveServerRequest{Server: r.Id}, j.s.authority.CheckRemoval) // It keeps its files for the next try.
	}
	return &sluicev1.JoinResponse{}, wire.ToStatus(err)
}
