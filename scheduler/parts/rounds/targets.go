package rounds

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/parts/part"
)

// Pricing the targets decides the fleet once more for each of them. It may take a
// fiftieth of the time, so that the leader's own rounds do not wait for it.
const (
	targetsRest     = 50
	targetsMinPause = 250 * time.Millisecond
)

// recordTargets puts into the log how the targets stand after the newest round.
func (s *Service) recordTargets(ctx context.Context) error {
	var last *planner.Round
	for {
		r := s.newest.Load().Round
		v, took := s.group.View(), time.Duration(0)
		if r != nil && r != last && r.Board.View.Edition() == v.Edition() {
			last = r
			begun := time.Now()
			cmd, some := leader.Targets(v, r, s.Clock.At(v))
			took = time.Since(begun)
			if some {
				if _, _, err := s.group.Propose(ctx, cmd); err != nil && ctx.Err() == nil {
					s.Logger.Warn("the targets' status was not recorded", "err", err)
				}
			}
		}
		if !part.Wait(ctx, nil, max(targetsMinPause, targetsRest*took)) {
			return ctx.Err()
		}
	}
}
