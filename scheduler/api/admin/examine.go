package admin

import (
	"context"
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
)

// Examiner answers `sluice doctor` for a machine of the cluster that has no token. The checks run on the
// server, so a machine's certificate gives access to their findings but not to the documents.
type Examiner struct {
	s     *Service
	check func(ctx context.Context, forNode bool) *sluicev1.Checkup
	mu    sync.Mutex // Checkups run one at a time, as each reads the whole fleet.
}

// Examiner is this part's share of the Peer service. check runs with the rights of an admin.
func (s *Service) Examiner(check func(ctx context.Context, forNode bool) *sluicev1.Checkup) *Examiner {
	return &Examiner{s: s, check: check}
}

// Examine is answered by the leader, and by this server where no leader answers.
func (e *Examiner) Examine(ctx context.Context, r *sluicev1.ExamineRequest) (*sluicev1.ExamineResponse, error) {
	caller, group := identity.CallerFrom(ctx), e.s.group
	forNode := r.ForNode || !caller.Has(identity.Server)
	group.AwaitLeader(ctx)
	if conn, there, err := group.ToLeader(ctx); err == nil && conn != nil {
		if out, err := sluicev1.NewPeerClient(conn).Examine(there, &sluicev1.ExamineRequest{ForNode: forNode}); err == nil {
			return out, nil
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, wire.ToStatus(err)
	}
	out := &sluicev1.ExamineResponse{Checkup: e.check(identity.WithCaller(ctx, identity.Caller{Name: caller.Actor(), Roles: []identity.Role{identity.Admin}}), forNode)}
	for _, m := range group.Servers() {
		if addr := group.View().Servers[m.ID].GRPC; addr != "" {
			out.Servers = append(out.Servers, addr)
		}
	}
	return out, nil
}
