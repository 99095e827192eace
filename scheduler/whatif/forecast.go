package whatif

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Forecast is the plan for the next hours under the policy in force.
type Forecast struct {
	Hours []replay.Hour
	// Published is the end of the published energy prices.
	Published workload.Instant
	// Prices says in words which prices the hours rest on.
	Prices string
}

// Forecast decides a number of hours from the next full one. No new job comes.
func (w *Service) Forecast(ctx context.Context, v *state.View, hours int64) (Forecast, error) {
	now, _ := part.Now(w.source, v)
	s, err := w.newSimulation(v, nextHour(now), nextHour(now)+workload.Instant(hours)*workload.HourMillis, 1)
	if err != nil {
		return Forecast{}, err
	}
	s.scene.Again, s.scene.Turns = false, true
	p, err := s.run(ctx, v.Policy, v.Policy, workload.One)
	return Forecast{Hours: p.hours, Published: p.published, Prices: describePrices(s.until, p)}, err
}
