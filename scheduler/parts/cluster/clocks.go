package cluster

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
	"github.com/sluice-project/sluice/workload"
)

const (
	// wallEvery is how often a server judges its clock.
	wallEvery = time.Second
	// compareRounds is the number of judgements between two comparisons of a clock that is right.
	compareRounds = 5
)

// GetTime tells this server's wall clock to anybody.
func (Peer) GetTime(context.Context, *sluicev1.GetTimeRequest) (*sluicev1.GetTimeResponse, error) {
	return &sluicev1.GetTimeResponse{WallMs: int64(part.Wall())}, nil
}

// CheckClock returns why this server may neither propose nor certify, or nil. It first compares a
// clock that no majority has judged yet: the server may have started with a wrong one.
func (s *Service) CheckClock(ctx context.Context) error {
	if !s.wall.settled() {
		s.compareClocks(ctx)
	}
	if err := s.wall.refusal(); err != nil {
		return err
	}
	s.Clock.Sync()
	return nil
}

// watchWall compares clocks, and hands leadership over while this server's is wrong.
func (s *Service) watchWall(ctx context.Context) error {
	for round := 0; ; round++ {
		if round%compareRounds == 0 || s.wall.lead() != 0 || !s.wall.settled() {
			s.compareClocks(ctx)
		}
		switch err := s.wall.refusal(); {
		case err == nil:
			s.Clock.Sync()
		case s.replica.IsLeader() && s.voters() > 1:
			s.Logger.Error("handing leadership over", "err", err, "next", workload.NextOf(err))
			if err := s.replica.Transfer(ctx, ""); err != nil {
				s.Logger.Warn("cannot transfer leadership", "err", err)
			}
		case round%60 == 0:
			s.Logger.Error("this server takes no commands", "err", err, "next", workload.NextOf(err))
		}
		if !part.Wait(ctx, nil, wallEvery) {
			return ctx.Err()
		}
	}
}

func (s *Service) voters() (n int) {
	for _, m := range s.replica.Servers() {
		if m.Voter {
			n++
		}
	}
	return n
}

// compareClocks asks the other voters, and takes what the agents said with their heartbeats.
func (s *Service) compareClocks(ctx context.Context) {
	began := s.wall.read()
	c := comparison{alone: s.voters() == 1, servers: map[string]time.Duration{}, troubled: map[string]bool{}}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, m := range s.replica.Servers() {
		if !m.Voter || m.ID == s.Self {
			continue
		}
		all.Go(func() {
			if offset, troubled, ok := s.readClockOf(ctx, m); ok {
				mu.Lock()
				defer mu.Unlock()
				c.servers[m.ID], c.troubled[m.ID] = offset, troubled
			}
		})
	}
	all.Wait()
	c.nodes = s.parts.Nodes.Clocks()
	s.wall.compare(began, c)
}

// readClockOf returns another server's clock less this one's, and whether that server takes no commands.
func (s *Service) readClockOf(ctx context.Context, m raftlog.Server) (offset time.Duration, troubled, ok bool) {
	if d, took, middle := s.describeTimed(ctx, m); d != nil {
		return workload.Instant(d.WallMs).Sub(middle), d.Trouble != "", took < WallLead/2
	}
	// Between clocks that are far apart, one side takes the other's certificate for invalid.
	addr := s.View().Servers[m.ID].GRPC
	conn, err := grpc.NewClient("passthrough:///"+addr, grpc.WithTransportCredentials(credentials.NewTLS(identity.TimelessTLS(s.conf.Credential.Trust()))), grpc.WithNoProxy())
	if err != nil {
		return 0, false, false
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, WallLead/2)
	defer cancel()
	r, err := sluicev1.NewPeerClient(conn).GetTime(ctx, &sluicev1.GetTimeRequest{})
	return workload.Instant(r.GetWallMs()).Sub(part.Wall()), true, err == nil
}

// checkStamp refuses a forwarded command from a clock that is ahead, as its server may not know that yet.
func checkStamp(command []byte, from string) error {
	c, err := state.Decode(command)
	if lead := c.Wall.Sub(part.Wall()); err == nil && lead > 2*WallLead {
		return workload.Errorf(workload.Unavailable, "the clock of server %s is %s ahead of the leader's", from, lead.Round(time.Second)).Hint("ask another server; sluice doctor")
	}
	return nil
}
