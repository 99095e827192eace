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
	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/raftlog"
)

// The log cannot tell a server two things: that it was removed, as it gets no more entries, and
// where the others are when all have moved, as no majority can commit that. So servers greet one
// another past the log.

// Pace of greeting: without a leader, and with one. Servers from before a restore may have elected
// a leader of their own.
const (
	greetEveryLeaderless = time.Second
	greetEvery           = 30 * time.Second
)

// addressBook holds the gRPC addresses that members have reported to this server, by name.
type addressBook struct {
	mu sync.Mutex
	at map[string]string
}

func (w *addressBook) note(id, addr string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.at == nil {
		w.at = map[string]string{}
	}
	w.at[id] = addr
}

func (w *addressBook) all() map[string]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.at)
}

// dismissedFor is how long a server that was sent away is reported. It exits, so nothing else shows it.
const dismissedFor = 10 * time.Minute

// dismissals holds the servers that came back after a rescue, and were sent away.
type dismissals struct {
	mu     sync.Mutex
	byName map[string]dismissal
}

type dismissal struct {
	why string
	at  time.Time
}

func (d *dismissals) note(id, why string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byName == nil {
		d.byName = map[string]dismissal{}
	}
	d.byName[id] = dismissal{why, time.Now()}
}

// recent returns the reason for each server that was lately sent away and has not joined again.
func (d *dismissals) recent(members []raftlog.Server) map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, m := range members {
		delete(d.byName, m.ID)
	}
	reasons := map[string]string{}
	for id, one := range d.byName { // The result is a map, so order does not matter.
		if time.Since(one.at) < dismissedFor {
			reasons[id] = one.why
		}
	}
	return reasons
}

// Greet records the caller's addresses. It returns those of the others, or why the caller is no longer
// a member.
func (p Peer) Greet(ctx context.Context, r *sluicev1.JoinRequest) (*sluicev1.GreetResponse, error) {
	if err := identity.MaySpeakFor(identity.CallerFrom(ctx), identity.Server, r.Id); err != nil {
		return nil, wire.ToStatus(err)
	}
	if why, _ := p.s.removalReason(ctx, r); why != "" || identity.CallerFrom(ctx).Revoked() { // The next greeting settles a doubt.
		return &sluicev1.GreetResponse{Id: p.s.Self, Out: why}, nil
	}
	p.s.recordAddresses(raftlog.Server{ID: r.Id, Life: r.Life, Address: r.RaftAddress}, r.GrpcAddress)
	own := p.s.introduction()
	return &sluicev1.GreetResponse{Id: own.Id, Life: own.Life, RaftAddress: own.RaftAddress, Others: p.s.members()}, nil
}

// recordAddresses records the addresses that a member reports for itself.
func (s *Service) recordAddresses(m raftlog.Server, grpc string) {
	if seat, member := s.findMember(m.ID); member && seat.Life == m.Life && m.ID != s.Self {
		s.replica.Detour(m)
		s.peerAddrs.note(m.ID, grpc)
	}
}

// removalReason says why a server with a log no longer belongs to the cluster. It is empty if the server
// belongs, or if this server is unsure: a wrong answer stops a healthy server. An error says that a likely
// removal could not be confirmed.
func (s *Service) removalReason(ctx context.Context, r *sluicev1.JoinRequest) (string, error) {
	v := s.View()
	if n := len(v.Revived); n > 0 && 0 < r.LastIndex && r.LastIndex < v.Revived[n-1].Index {
		why := fmt.Sprintf("the cluster was rebuilt without it at %s", v.Revived[n-1].At.Time().UTC().Format(time.RFC3339))
		s.dismissed.note(r.Id, why)
		return why, nil
	}
	// A caller far ahead is of a cluster that was restored from this one.
	if _, known := v.Servers[r.Id]; !known || r.LastIndex == 0 || r.LastIndex > v.Index+state.ReviveLeap/2 || !s.Leads() {
		return "", nil
	}
	if seat, member := s.findMember(r.Id); member && seat.Life == r.Life {
		return "", nil
	}
	if err := s.replica.Barrier(ctx); err != nil { // it commits a removal that is under way, and fails for a deposed leader
		return "", err
	}
	return "it was removed", nil
}

// greetOthers runs for as long as the server does.
func (s *Service) greetOthers(ctx context.Context) error {
	var last time.Time
	for {
		if _, led := s.replica.Leader(); !led || time.Since(last) >= greetEvery {
			last = time.Now()
			first := s.Others()
			named := s.greet(ctx, first)
			s.greet(ctx, slices.DeleteFunc(named, func(addr string) bool { return addr == s.parts.GRPC || slices.Contains(first, addr) }))
		}
		if !part.Wait(ctx, nil, greetEveryLeaderless) {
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
			ctx, cancel := s.withPeerTimeout(ctx, describeWait)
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
			s.recordAddresses(raftlog.Server{ID: a.Id, Life: a.Life, Address: a.RaftAddress}, addrs[i])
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
	_, member := s.findMember(s.Self)
	return member && !slices.ContainsFunc(s.replica.Servers(), func(m raftlog.Server) bool { return s.Ask(ctx, m).GetState() == "leader" })
}
