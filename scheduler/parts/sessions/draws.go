package sessions

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// recordDraws runs on the leader. It commits the measured draw, hashrate and delivered work of
// devices, so that books and decisions follow measurements instead of profiles.
func (s *Service) recordDraws(ctx context.Context) error {
	tick := time.NewTicker(leader.StartsEvery)
	defer tick.Stop()
	var draws leader.Draws
	var readings leader.Readings
	var handed leader.DeliveredWork
	for elapsed := leader.StartsEvery; ; elapsed += leader.StartsEvery {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		v := s.group.View()
		if !v.Has(state.FeatureMeasuredDraw) {
			continue
		}
		now := s.Clock.Read(v)
		commands := draws.ObserveStarts(v, now.Market, s.hub.sample)
		if elapsed%leader.DrawsEvery == 0 {
			commands = slices.Concat(commands, draws.Observe(v, now.Market, s.hub.sample), readings.Observe(v, now, s.hub.sample), handed.Observe(v, now.Market, s.hub.sample))
		}
		for _, c := range commands {
			if _, _, err := s.group.Propose(ctx, c); err != nil && ctx.Err() == nil {
				s.Logger.Warn("the devices' measurements were not recorded", "err", err)
			}
		}
	}
}
