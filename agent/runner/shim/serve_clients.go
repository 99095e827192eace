//go:build linux

package shim

import (
	"time"

	"github.com/sluice-project/sluice/agent/runner/liveness"
	"github.com/sluice-project/sluice/agent/runner/sockdiag"
)

// minWait is the age from which an unanswered request counts. Scrapes and proxies' health checks end sooner.
const minWait = time.Second

// clients sums up others' connections to the replica. silence is how long it has answered no check: a request from
// that time waits even if its stream has begun.
func (s *server) clients(silence time.Duration) liveness.Clients {
	list, err := sockdiag.Established(s.Port)
	if err != nil {
		return liveness.Connected // The load and the probe must decide.
	}
	clients := liveness.NoClients
	for _, c := range list {
		if _, own := s.ownPorts.Load(int(c.Remote.Port())); own || c.Received == 0 {
			continue
		}
		age := c.SinceReceived
		unanswered := c.Sent <= 0 || age < c.SinceSent
		if unanswered && age >= minWait || age < silence {
			return liveness.Waiting
		}
		clients = liveness.Connected
	}
	return clients
}
