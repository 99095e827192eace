package rounds

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/parts/part"
)

// A look at a line reads its site's devices. It may take a tenth of the time.
const (
	turnsEvery = 100 * time.Millisecond
	turnsRest  = 10
)

// giveTurns starts the gangs that wait for a ramp.
func (s *Service) giveTurns(ctx context.Context) error {
	for rest := turnsEvery; part.Wait(ctx, nil, rest); {
		v, begun := s.group.View(), time.Now()
		due := leader.RampStarts(v, s.Clock.Read(v))
		rest = max(turnsEvery, turnsRest*time.Since(begun))
		for _, cmd := range due {
			if _, _, err := s.group.Propose(ctx, cmd); err != nil && ctx.Err() == nil {
				s.Logger.Warn("jobs did not get their turn of a ramp", "site", cmd.Turns.Site, "err", err)
			}
		}
	}
	return ctx.Err()
}
