package sessions

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// A large fleet is checked less often, so that the checks take a fiftieth of a processor.
const (
	failoverPauseFactor = 50
	maxFailoverPause    = 10 * time.Second
)

// avoidFailures is a duty of the leader: it records which pools and miners fail, and their return.
func (s *Service) avoidFailures(ctx context.Context) error {
	var failover leader.Failover
	for pause := leader.FailoverEvery; part.Wait(ctx, nil, pause); {
		start, v := time.Now(), s.group.View()
		commands := failover.Check(v, s.Clock.Read(v), s.hub.sample, s.hub.probes)
		pause = min(max(leader.FailoverEvery, failoverPauseFactor*time.Since(start)), maxFailoverPause)
		for _, c := range commands {
			if _, _, err := s.group.Propose(ctx, c); err != nil && ctx.Err() == nil {
				s.Logger.Warn("the avoided pools and miners were not recorded", "err", err)
			}
		}
	}
	return ctx.Err()
}

// storeProbes keeps the results that a report carries, if it carries any.
func (s *session) storeProbes(m *sluicev1.Probes) {
	if m == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.probes = wire.ProbesFromProto(m)
}

// probes returns the latest results of a node. They end with its session.
func (h *hub) probes(id workload.NodeID) []workload.ProbeResult {
	s := h.session(id)
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.probes
}
