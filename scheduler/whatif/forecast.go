package whatif

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Forecast is the plan for the next hours under the policy in force.
type Forecast struct {
	From  workload.Instant // It is now, and lies within the first hour.
	Hours []replay.Hour
	// Published is the end of the published energy prices.
	Published workload.Instant
	// Prices says in words which prices the hours rest on.
	Prices string
}

// Forecast decides the rest of this hour and the following ones. No new job comes.
func (w *Service) Forecast(ctx context.Context, v *state.View, hours int64) (Forecast, error) {
	at := w.presentOf(v)
	s, err := at.newSimulation(at.now, market.HourOf(at.now)+workload.Instant(hours)*workload.HourMillis, 1)
	if err != nil {
		return Forecast{}, err
	}
	s.scene.Again, s.scene.Turns = false, true
	p, err := s.run(ctx, v.Policy, v.Policy, workload.One)
	return Forecast{From: at.now, Hours: p.hours, Published: p.published, Prices: describePrices(s.until, p)}, err
}
