package workers

import (
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// ports finds free loopback ports for the APIs of miners. If another program takes a port before the miner
// does, the miner fails and is restarted with another. Miners that start together never get the same port.
type ports struct {
	mu     sync.Mutex
	recent [256]int // This ring holds the most recent ports.
	next   int
}

func (p *ports) free() (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return 0, err
		}
		port := l.Addr().(*net.TCPAddr).Port
		l.Close()
		if p.reserve(port) {
			return port, nil
		}
	}
}

// reserve reserves a port and reports true, unless it was handed out recently.
func (p *ports) reserve(port int) bool {
	for _, had := range p.recent {
		if had == port {
			return false
		}
	}
	p.recent[p.next%len(p.recent)] = port
	p.next++
	return true
}

// FreePort returns a port for a miner's API.
func (wp *Pool) FreePort() (int, error) { return wp.ports.free() }

// Replicas listen on these ports. The range lies below the ports of outgoing connections, which
// could take a port while a model loads, and a firewall can name it.
const (
	firstServePort = 19_000
	servePorts     = 1_000
)

// freeForServing returns a port for a replica. It avoids recent ports, which a proxy may still know.
func (p *ports) freeForServing() (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var last error
	for _, offset := range rand.Perm(servePorts) {
		port := firstServePort + offset
		l, err := net.Listen("tcp", net.JoinHostPort("", strconv.Itoa(port)))
		if err != nil {
			last = err
			continue
		}
		l.Close()
		if p.reserve(port) {
			return port, nil
		}
	}
	return 0, workload.Errorf(workload.Exhausted, "the node has no free port from %d to %d: %v", firstServePort, firstServePort+servePorts-1, last)
}

// AddServing gives a serving replica its port, in its environment and in place of {port}.
func (wp *Pool) AddServing(s *part.Start) error {
	order := s.Run.Train
	serve := order.Spec.Serving()
	if serve == nil {
		return nil
	}
	host := order.Master // A replica has one node, so this is that node's address.
	port, err := wp.ports.freeForServing()
	if err != nil {
		return err
	}
	fill := strings.NewReplacer("{host}", host, "{port}", strconv.Itoa(port))
	s.Spec.Env = slices.DeleteFunc(s.Spec.Env, func(v string) bool {
		return strings.HasPrefix(v, "SLUICE_HOST=") || strings.HasPrefix(v, "SLUICE_PORT=")
	})
	s.Spec.Env = append(s.Spec.Env, "SLUICE_HOST={host}", "SLUICE_PORT={port}")
	for _, list := range [][]string{s.Spec.Argv, s.Spec.Env} {
		for i, text := range list {
			list[i] = fill.Replace(text)
		}
	}
	s.Spec.Listen = append(s.Spec.Listen, port)
	s.Spec.Serve = &shim.Serve{Serve: *serve, Host: host, Port: port}
	s.Spec.Serve.TakeKey(s.Spec.Env)
	return nil
}
