package scheduler

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/desk"
)

// recordDraws is a duty of the leader: it has the log know what devices are measured to
// draw, so that this is booked and not what their profiles say, and what miners hand in.
func (s *Server) recordDraws(ctx context.Context) error {
	tick := time.NewTicker(desk.DrawsEvery)
	defer tick.Stop()
	var draws desk.Draws
	var handed desk.Handed
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		v := s.machine.View()
		if v.AtVersion4() {
			continue
		}
		if c, some := draws.Look(v, s.hub.sample); some {
			if _, _, err := s.Propose(ctx, c); err != nil && ctx.Err() == nil {
				s.log.Warn("what devices draw was not noted", "err", err)
			}
		}
		for _, c := range handed.Look(v, s.marketNow(v), s.hub.sample) {
			if _, _, err := s.Propose(ctx, c); err != nil && ctx.Err() == nil {
				s.log.Warn("what miners handed in was not noted", "err", err)
			}
		}
	}
}
