package agent

import (
	"net"
	"sync"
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
