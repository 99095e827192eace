package cluster

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/workload"

	"google.golang.org/grpc"

	"google.golang.org/grpc/credentials"

	"google.golang.org/grpc/backoff"

	"google.golang.org/grpc/connectivity"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/parts/part"
)

// quickReconnect suits servers that restart within a second.
var quickReconnect = grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
	MinConnectTimeout: time.Second}

// peerConns keeps one connection per address.
type peerConns struct {
	mu    sync.Mutex
	conns map[string]*grpc.ClientConn
}

// Dial returns the connection to another server.
func (s *Service) Dial(addr string) (*grpc.ClientConn, error) {
	if addr == "" {
		return nil, workload.Errorf(workload.Unavailable, "the leader's address is not known yet")
	}
	s.peers.mu.Lock()
	defer s.peers.mu.Unlock()
	if c, ok := s.peers.conns[addr]; ok {
		return c, nil
	}
	// gRPC's own resolver would keep a server's old IP address for 30 s or more.
	c, err := grpc.NewClient("passthrough:///"+addr, append(s.Traces.DialOptions(), grpc.WithTransportCredentials(credentials.NewTLS(identity.AgentTLS(s.conf.Credential))),
		grpc.WithConnectParams(quickReconnect), grpc.WithNoProxy())...)
	if err != nil {
		return nil, err
	}
	if s.peers.conns == nil {
		s.peers.conns = map[string]*grpc.ClientConn{}
	}
	s.peers.conns[addr] = c
	return c, nil
}

func (p *peerConns) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.conns {
		c.Close()
	}
	p.conns = nil
}

// renew makes later calls open new connections, with the server's current certificate. Calls in
// progress finish on the old ones.
func (p *peerConns) renew() {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := p.conns
	p.conns = nil
	time.AfterFunc(renewGrace, func() {
		for _, c := range before {
			c.Close()
		}
	})
}

const renewGrace = 30 * time.Second

// Reach returns a client of another server, if a connection is ready or is just being made.
func (s *Service) Reach(ctx context.Context, addr string) (sluicev1.PeerClient, bool) {
	conn, err := s.Dial(addr)
	if err != nil || !connected(ctx, conn) {
		return nil, false
	}
	return sluicev1.NewPeerClient(conn), true
}

const (
	// connectTimeout bounds the wait for a new connection. A handshake is slow on a busy machine.
	connectTimeout = 2 * time.Second
	// reconnectTimeout bounds the wait for a connection that has failed, as its server is likely gone.
	reconnectTimeout = 100 * time.Millisecond
)

// connected waits until a connection is ready or has failed. One that failed is tried again at
// once: the server behind it may be back.
func connected(ctx context.Context, conn *grpc.ClientConn) bool {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	for {
		st := conn.GetState()
		switch st {
		case connectivity.Ready:
			return true
		case connectivity.Shutdown:
			return false
		case connectivity.TransientFailure: // gRPC stays in this state until an attempt succeeds.
			conn.ResetConnectBackoff()
			retry, cancel := context.WithTimeout(ctx, reconnectTimeout)
			defer cancel()
			return conn.WaitForStateChange(retry, st) && conn.GetState() == connectivity.Ready
		default:
			conn.Connect()
		}
		if !conn.WaitForStateChange(ctx, st) {
			return false
		}
	}
}

// Others lists the gRPC addresses of the other servers, the leader's first. The settings count
// only while no leader is known: they may name servers that are gone.
func (s *Service) Others() []string {
	out := s.members()
	if s.LeaderAddress() == "" {
		out = append(out, s.conf.Join...)
	}
	seen := map[string]bool{"": true, s.parts.GRPC: true}
	return slices.DeleteFunc(out, func(addr string) bool {
		twice := seen[addr]
		seen[addr] = true
		return twice
	})
}

// OtherMembers lists each other member once. A new machine may take a dead member's address, and must not answer for both.
func (s *Service) OtherMembers() (others []part.Member) {
	v, told := s.View(), s.peerAddrs.all()
	taken := map[string]bool{s.parts.GRPC: true}
	for _, m := range slices.Backward(s.replica.Servers()) {
		if m.ID == s.Self {
			continue
		}
		other := part.Member{ID: m.ID, Life: m.Life}
		if address := cmp.Or(v.Servers[m.ID].GRPC, told[m.ID]); !taken[address] {
			other.Address, taken[address] = address, true
		}
		others = append(others, other)
	}
	return others
}

// members lists the gRPC addresses of the group, the leader's first.
func (s *Service) members() []string {
	v, told := s.View(), s.peerAddrs.all()
	out := []string{s.LeaderAddress()}
	for _, m := range s.replica.Servers() {
		out = append(out, v.Servers[m.ID].GRPC, told[m.ID])
	}
	return slices.DeleteFunc(out, func(addr string) bool { return addr == "" })
}

// Reconnect has later calls show the certificate that this server has now.
func (s *Service) Reconnect() { s.peers.renew() }
