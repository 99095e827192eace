package part

import (
	"context"
	"time"
)

// Pass does periodic work once, and returns the pause before the next pass. It waits for no timer, and holds no
// lock while it proposes, so that the simulator can run it.
type Pass func(context.Context) (pause time.Duration)

// Repeat runs the pass until ctx ends.
func (p Pass) Repeat(ctx context.Context) error {
	for ctx.Err() == nil {
		Wait(ctx, nil, p(ctx))
	}
	return ctx.Err()
}

// Pace slows periodic work down in a large fleet.
type Pace struct {
	// Every is the shortest pause, and Longest the longest. A Longest of 0 sets no limit.
	Every, Longest time.Duration
	// Rest is the ratio of pause to work.
	Rest int
}

// After returns the pause after a pass.
func (p Pace) After(took time.Duration) time.Duration {
	pause := max(p.Every, time.Duration(p.Rest)*took)
	if p.Longest > 0 {
		return min(pause, p.Longest)
	}
	return pause
}
