package whatif

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// Forecast is the plan for the next hours under the policy in force.
type Forecast struct {
	From  workload.Instant // It is now, and lies within the first hour.
	Hours []replay.Hour
	// Published is the end of the published energy prices.
	Published workload.Instant
	// Prices is a phrase for people that says whether known or estimated prices were used.
	Prices string
}

// Forecast simulates the rest of this hour and the following ones, assuming that no new job arrives.
func (w *Service) Forecast(ctx context.Context, v *state.View, hours int64) (Forecast, error) {
	at := w.captureBaseState(v)
	s, err := at.newSimulation(at.now, market.HourOf(at.now)+workload.Instant(hours)*workload.HourMillis, 1)
	if err != nil {
		return Forecast{}, err
	}
	s.scene.Turns = true
	p, err := s.run(ctx, v.Policy, v.Policy, workload.One)
	return Forecast{From: at.now, Hours: p.hours, Published: p.publishedUntil, Prices: describePrices(s.until, p)}, err
}
