package client

import (
	"errors"
	"net"
	"slices"
	"sync"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/serverlist"
)

// pool holds a connection for each configured server, and then for each learned one. It only grows, so
// positions stay valid. A connection is opened by its first call.
type pool struct {
	options []grpc.DialOption

	mu      sync.Mutex
	members []member

	learning sync.Mutex
	named    []string // The last answer named these servers.
}

type member struct {
	addr string
	conn *grpc.ClientConn
}

func (p *pool) all() []member {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.members
}

func (p *pool) add(addr string) error {
	if _, _, err := net.SplitHostPort(addr); err != nil {
		return workload.Errorf(workload.Invalid, "%q is no host:port", addr)
	}
	conn, err := grpc.NewClient("passthrough:///"+addr, append(slices.Clip(p.options), wire.Route(addr))...)
	if err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.members = append(p.members, member{addr, conn})
	return nil
}

func (p *pool) close() (err error) {
	for _, m := range p.all() {
		err = errors.Join(err, m.conn.Close())
	}
	return err
}

// order lists first, and then the other positions below n: the configured servers in turn, and the learned ones last.
func (s *servers) order(first, n int) []int {
	positions := []int{first}
	for i := range n {
		if i < len(s.Addresses) {
			i = (first + i) % len(s.Addresses)
		}
		if i != first {
			positions = append(positions, i)
		}
	}
	return positions
}

// learn adds the servers that an answer names, for this client and the next. A failure costs only that fallback.
func (s *servers) learn(named []string) {
	s.learning.Lock()
	defer s.learning.Unlock()
	if s.learned == "" || len(named) == 0 || slices.Equal(named, s.named) {
		return
	}
	s.named = named
	for _, addr := range serverlist.Merge(nil, named) {
		if !slices.ContainsFunc(s.all(), func(m member) bool { return m.addr == addr }) {
			_ = s.add(addr)
		}
	}
	_ = s.learned.Save(named)
}
