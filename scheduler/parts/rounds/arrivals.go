package rounds

import (
	"context"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
)

// arrivals guards what the leader knows of jobs that came after the last round. The
// lock is held until a plan is committed, as leader.Rounds asks for.
type arrivals struct {
	mu      sync.Mutex
	rounds  leader.Rounds
	waiting chan struct{} // has one while some job needs the next round
}

// reset discards what a round of an earlier term left.
func (a *arrivals) reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rounds = leader.Rounds{}
}

// watchArrivals starts jobs as they arrive, all that come while the last ones are being
// committed in one plan.
func (s *Service) watchArrivals(ctx context.Context) error {
	for {
		changed := s.group.Changed()
		s.startArrivals(ctx)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}

func (s *Service) startArrivals(ctx context.Context) {
	s.arrivals.mu.Lock()
	defer s.arrivals.mu.Unlock()
	s.startFitting(ctx)
}

// startFitting starts the new jobs that fit into what the last round left free. The caller holds the
// lock of the arrivals.
func (s *Service) startFitting(ctx context.Context) {
	a := &s.arrivals
	defer a.hurry()
	begun, v := time.Now(), s.group.View()
	cmd, some := a.rounds.StartArrivals(v, s.Clock.Read(v))
	if !some {
		return
	}
	took := time.Since(begun)
	cmd.Plan.Micros = took.Microseconds()
	s.observe(cmd.Plan.Stage, took)
	result, err := s.proposePlan(ctx, v, cmd)
	a.rounds.Done(result, err)
	if err != nil && ctx.Err() == nil {
		s.Logger.Warn("cannot commit the immediate start of new jobs", "jobs", len(cmd.Plan.Starts), "err", err)
	}
}

// hurry asks for the next round where jobs wait for it.
func (a *arrivals) hurry() {
	if a.rounds.Hurry() {
		select {
		case a.waiting <- struct{}{}:
		default:
		}
	}
}
