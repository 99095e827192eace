package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// watchStart notes when this server first knows all that was committed before it started.
// Until then a token that it does not know may be a good one, and whoever shows it is
// asked to come again, not sent away.
func (s *Service) watchStart(ctx context.Context) error {
	for {
		try, cancel := context.WithTimeout(ctx, time.Second)
		err := s.replica.CatchUp(try)
		cancel()
		if err == nil {
			s.caughtUp.Store(true)
			<-ctx.Done()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// Started reports whether this server has caught up once since its start.
func (s *Service) Started() bool { return s.caughtUp.Load() }

// CatchUp returns once View holds all that was committed before the call.
func (s *Service) CatchUp(ctx context.Context) error { return s.replica.CatchUp(ctx) }

// CaughtUp is CatchUp with an error for people.
func (s *Service) CaughtUp(ctx context.Context) error {
	if err := s.replica.CatchUp(ctx); err != nil {
		return workload.Errorf(workload.Unavailable, "this server cannot confirm that its state is up to date: %w", err).
			Hint("try again, or use another server")
	}
	return nil
}

// Ready waits until a leader is known and its policy and first state are here.
func (s *Service) Ready(ctx context.Context) error {
	for {
		changed := s.Changed()
		if leader, ok := s.replica.Leader(); ok && s.View().Servers[leader.ID].ID != "" {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for a leader: %w", ctx.Err())
		case <-changed:
		case <-time.After(20 * time.Millisecond):
		}
	}
}
