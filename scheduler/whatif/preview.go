package whatif

import (
	"context"
	"fmt"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/policy/change"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// readAhead reads the prices that a preview needs and the log lacks: those of new or edited feeds,
// and those of the days on which targets begin. The notes name feeds that could not be read.
func (w *Service) readAhead(v *state.View, caller identity.Caller, c change.Change, now workload.Instant) (planner.Ahead, []string) {
	readable, files, notes := c.ReadableFeeds(v, caller)
	ahead := planner.Ahead{}
	if len(files) > 0 {
		for _, r := range w.source.ReadAhead(readable, now) {
			switch {
			case !files[r.Feed]:
			case r.Err != nil:
				notes = append(notes, change.UnreadableNote(r.Feed, r.Err))
			default:
				ahead[now] = append(ahead[now], r.Observation)
				if f := c.After.Feed(r.Feed); (market.Quote{Observation: r.Observation}).Stale(f, now) {
					notes = append(notes, fmt.Sprintf("Feed/%s: its newest value is of %s, which is too old for its gate (stale): the price counts as not known",
						r.Feed, r.Observation.At.Time().UTC().Format("2006-01-02 15:04 UTC")))
				}
			}
		}
	}
	w.readDays(ahead, readable, planner.PricedAt(v, c.After, now))
	return ahead, notes
}

// readDays adds the feeds' values at future instants.
func (w *Service) readDays(ahead planner.Ahead, set *config.Set, at []workload.Instant) {
	for _, at := range at {
		for _, r := range w.source.ReadAhead(set, at) {
			if r.Err == nil {
				ahead[at] = append(ahead[at], r.Observation)
			}
		}
	}
}

// Preview decides with a change and without it. The notes name feeds that could not be read.
func (w *Service) Preview(ctx context.Context, v *state.View, c change.Change) (plan planner.Preview, notes []string, err error) {
	release, err := w.Acquire(ctx)
	if err != nil {
		return plan, nil, err
	}
	defer release()
	at := w.presentOf(v)
	ahead, notes := w.readAhead(v, identity.CallerFrom(ctx), c, at.now)
	return planner.PlanChange(v, c.After, ahead, at.now, at.wall), notes, nil
}

// TargetDates prices a target on the days on which its share changes. The caller holds the slot.
func (w *Service) TargetDates(v *state.View, name string) []planner.TargetDate {
	at := w.presentOf(v)
	ahead := planner.Ahead{}
	w.readDays(ahead, v.Policy, planner.HoursAhead(v, v.Policy, name, at.now))
	return ahead.Price(v, v.Policy, name, at.now, at.wall)
}
