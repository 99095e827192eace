package sessions

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/leader"
)

// recordDraws is a duty of the leader: it has the log know what devices are measured to
// draw, so that this is booked and not what their profiles say, and what miners hand in.
func (s *Service) recordDraws(ctx context.Context) error {
	tick := time.NewTicker(leader.DrawsEvery)
	defer tick.Stop()
	var draws leader.Draws
	var handed leader.Handed
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		v := s.group.View()
		if v.AtVersion4() {
			continue
		}
		if c, some := draws.Look(v, s.hub.sample); some {
			if _, _, err := s.group.Propose(ctx, c); err != nil && ctx.Err() == nil {
				s.Logger.Warn("the devices' draw was not recorded", "err", err)
			}
		}
		for _, c := range handed.Look(v, s.Clock.At(v), s.hub.sample) {
			if _, _, err := s.group.Propose(ctx, c); err != nil && ctx.Err() == nil {
				s.Logger.Warn("the miners' shares were not recorded", "err", err)
			}
		}
	}
}
