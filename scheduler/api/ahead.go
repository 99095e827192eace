package api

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

// readAhead reads what a plan has to know of prices and the log has no quotes of:
// feeds that the change adds or edits, and the days on which targets begin to count.
// The notes say what could not be read. Constants need no reading.
func (o *operator) readAhead(ctx context.Context, v *state.View, c change.Change, now workload.Instant) (planner.Ahead, []string) {
	readable, files, notes := c.ReadableFeeds(v, identity.CallerFrom(ctx))
	ahead := planner.Ahead{}
	if len(files) > 0 {
		for _, r := range o.core.ReadAhead(readable, now) {
			switch {
			case !files[r.Feed]:
			case r.Err != nil:
				notes = append(notes, unreadable(r.Feed, r.Err))
			default:
				ahead[now] = append(ahead[now], r.Observation)
				if f := c.After.Feed(r.Feed); (market.Quote{Observation: r.Observation}).Stale(f, now) {
					notes = append(notes, fmt.Sprintf("Feed/%s: its newest value is of %s, which is too old for its gate (stale): the price counts as not known",
						r.Feed, r.Observation.At.Time().UTC().Format("2006-01-02 15:04 UTC")))
				}
			}
		}
	}
	o.readDays(ahead, readable, planner.PricedAt(v, c.After, now))
	return ahead, notes
}

// readDays adds what feeds say at instants to come.
func (o *operator) readDays(ahead planner.Ahead, set *config.Set, at []workload.Instant) {
	for _, at := range at {
		for _, r := range o.core.ReadAhead(set, at) {
			if r.Err == nil {
				ahead[at] = append(ahead[at], r.Observation)
			}
		}
	}
}
