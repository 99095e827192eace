package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/replica"
	"github.com/sluice-project/sluice/scheduler/state"
)

// The log cannot tell a server two things: that it was removed, as it gets no more entries, and
// where the others are when all have moved, as no majority can commit that. So servers greet one
// another past the log.

// Pace of greeting: without a leader, and with one. Servers from before a restore may have elected
// a leader of their own.
const (
	greetAlone = time.Second
	greetLed   = 30 * time.Second
)

// whereabouts are the gRPC addresses that members have told this server themselves, by name.
type whereabouts struct {
	mu sync.Mutex
	at map[string]string
}

func (w *whereabouts) note(id, addr string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.at == nil {
		w.at = map[string]string{}
	}
	w.at[id] = addr
}

func (w *whereabouts) all() map[string]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.at)
}

// Greet notes where the caller is, and tells it where the others are, or that it is out.
func (p Peer) Greet(ctx context.Context, r *sluicev1.JoinRequest) (*sluicev1.GreetResponse, error) {
	if err := identity.MaySpeakFor(identity.CallerFrom(ctx), identity.Server, r.Id); err != nil {
		return nil, wire.ToStatus(err)
	}
	if why := p.s.whyOut(ctx, r); why != "" {
		return &sluicev1.GreetResponse{Id: p.s.Self, Out: why}, nil
	}
	p.s.met(replica.Server{ID: r.Id, Life: r.Life, Address: r.RaftAddress}, r.GrpcAddress)
	own := p.s.introduction()
	return &sluicev1.GreetResponse{Id: own.Id, Life: own.Life, RaftAddress: own.RaftAddress, Others: p.s.members()}, nil
}

// met takes a member's own word about its addresses.
func (s *Service) met(m replica.Server, grpc string) {
	if seat, member := s.seat(m.ID); member && seat.Life == m.Life && m.ID != s.Self {
		s.replica.Detour(m)
		s.told.note(m.ID, grpc)
	}
}

// whyOut says why a server with a log belongs to the cluster no more; "" where it does, or where
// this server cannot be sure. A wrong word here ends a healthy server.
func (s *Service) whyOut(ctx context.Context, r *sluicev1.JoinRequest) string {
	v := s.View()
	if n := len(v.Revived); n > 0 && 0 < r.LastIndex && r.LastIndex < v.Revived[n-1].Index {
		return fmt.Sprintf("the cluster was rebuilt without it at %s", v.Revived[n-1].At.Time().UTC().Format(time.RFC3339))
	}
	// A caller far ahead is of a cluster that was restored from this one.
	if _, known := v.Servers[r.Id]; !known || r.LastIndex == 0 || r.LastIndex > v.Index+state.ReviveLeap/2 || !s.Leads() {
		return ""
	}
	if seat, member := s.seat(r.Id); member && seat.Life == r.Life {
		return ""
	}
	if s.replica.Barrier(ctx) != nil { // it commits a removal that is under way, and fails for a deposed leader
		return ""
	}
	return "it was removed"
}

// greetOthers runs for as long as the server does.
func (s *Service) greetOthers(ctx context.Context) error {
	var last time.Time
	for {
		if _, led := s.replica.Leader(); !led || time.Since(last) >= greetLed {
			last = time.Now()
			first := s.Others()
			named := s.greet(ctx, first)
			s.greet(ctx, slices.DeleteFunc(named, func(addr string) bool { return addr == s.parts.GRPC || slices.Contains(first, addr) }))
		}
		if !part.Wait(ctx, nil, greetAlone) {
			return ctx.Err()
		}
	}
}

// greet returns the addresses that the answers name.
func (s *Service) greet(ctx context.Context, addrs []string) (named []string) {
	own := s.introduction()
	if own.LastIndex == 0 { // it has nothing to lose, and asks to join
		return nil
	}
	answers := make([]*sluicev1.GreetResponse, len(addrs))
	var all sync.WaitGroup
	for i, addr := range addrs {
		all.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, describeWait)
			defer cancel()
			if peer, ok := s.Reach(ctx, addr); ok {
				answers[i], _ = peer.Greet(ctx, own) // nil: it is away, or of an older program
			}
		})
	}
	all.Wait()
	for i, a := range answers {
		if a.GetOut() != "" {
			s.replica.Dismiss(a.Out + ", as server " + a.Id + " says")
			return nil
		}
		if a != nil {
			s.met(replica.Server{ID: a.Id, Life: a.Life, Address: a.RaftAddress}, addrs[i])
			named = append(named, a.Others...)
		}
	}
	slices.Sort(named)
	return slices.Compact(named)
}

// Headless reports whether this server is a member, knows no leader and reaches none.
func (s *Service) Headless(ctx context.Context) bool {
	if _, led := s.replica.Leader(); led {
		return false
	}
	_, member := s.seat(s.Self)
	return member && !slices.ContainsFunc(s.replica.Servers(), func(m replica.Server) bool { return s.Ask(ctx, m).GetState() == "leader" })
}
