package cluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/replica"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Join adds the caller as a voter and answers with the address of the leader;
// another server than the leader answers with that alone, for the caller to ask
// there. The caller's certificate names it.
func (p Peer) Join(ctx context.Context, r *sluicev1.JoinRequest) (*sluicev1.JoinResponse, error) {
	if err := identity.MaySpeakFor(identity.CallerFrom(ctx), identity.Server, r.Id); err != nil {
		return nil, wire.ToStatus(err)
	}
	p.s.joining.Lock()
	defer p.s.joining.Unlock()
	if err := p.s.mayJoin(r.Id, r.Schema); err != nil {
		return nil, wire.ToStatus(err)
	}
	err := p.s.replica.AddVoter(ctx, replica.Server{ID: r.Id, Life: r.Life, Address: r.RaftAddress})
	if addr := p.s.LeaderAddress(); err != nil && workload.KindOf(err) == workload.NotLeader && addr != "" {
		return &sluicev1.JoinResponse{Leader: addr}, nil
	}
	if err != nil {
		return nil, wire.ToStatus(err)
	}
	return &sluicev1.JoinResponse{Leader: p.s.parts.GRPC}, nil
}

// joinPauseMax bounds the pause between two tries to join: a person may have to
// remove this server's former life first.
const joinPauseMax = 2 * time.Second

// join joins the group where this server is not yet of it, and makes its
// addresses known.
func (s *Service) join(ctx context.Context) error {
	pause := 100 * time.Millisecond
	for !s.announced() {
		if s.isMember() {
			// Forwarding needs nothing but the leader's own announcement.
			if _, _, err := s.Propose(ctx, state.Command{Actor: "server/" + s.Self, Server: s.announcement()}); err == nil {
				break
			}
		} else {
			s.askToJoin(ctx)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
		pause = min(2*pause, joinPauseMax)
	}
	<-ctx.Done()
	return ctx.Err()
}

func (s *Service) isMember() bool {
	for _, m := range s.replica.Servers() {
		if m.ID == s.Self {
			return true
		}
	}
	return false
}

func (s *Service) announced() bool {
	a := s.announcement()
	return a.Raft != "" && s.View().Servers[s.Self] == *a
}

func (s *Service) askToJoin(ctx context.Context) {
	for _, addr := range s.conf.Join {
		leader, err := s.askOne(ctx, addr)
		if err == nil && leader != addr && leader != "" {
			_, err = s.askOne(ctx, leader)
		}
		if err == nil {
			return
		}
		// A conflict is for a person to solve; all else passes.
		level := slog.LevelInfo
		if workload.KindOf(err) == workload.Conflict {
			level = slog.LevelError
		}
		s.Logger.Log(ctx, level, "has not joined yet", "through", addr, "err", err, "next", workload.NextOf(err))
	}
}

func (s *Service) askOne(ctx context.Context, addr string) (leader string, err error) {
	conn, err := s.Dial(addr)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	r, err := sluicev1.NewPeerClient(conn).Join(ctx, &sluicev1.JoinRequest{Id: s.Self, RaftAddress: s.RaftAddress(), Life: s.replica.Life(), GrpcAddress: s.parts.GRPC, Schema: s.schema})
	if err != nil {
		return "", wire.FromStatus(err)
	}
	return r.Leader, nil
}

func (s *Service) announcement() *state.ServerAnnounced {
	raft := ""
	for _, m := range s.replica.Servers() {
		if m.ID == s.Self {
			raft = m.Address
		}
	}
	return &state.ServerAnnounced{ID: s.Self, GRPC: s.parts.GRPC, HTTP: s.parts.HTTP, Raft: raft}
}
