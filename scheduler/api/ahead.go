package api

import (
	"context"
	"fmt"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// readAhead reads what a plan has to know of prices and the log has no quotes of:
// feeds that the change adds or edits, and the days on which targets begin to count.
// The notes say what could not be read. Constants need no reading.
func (o *operator) readAhead(ctx context.Context, v *state.View, c change, now workload.Instant) (planner.Ahead, []string) {
	readable, files, notes := c.readableFeeds(ctx, v)
	ahead := planner.Ahead{}
	if len(files) > 0 {
		for _, r := range o.core.ReadAhead(readable, now) {
			switch {
			case !files[r.Feed]:
			case r.Err != nil:
				notes = append(notes, unreadable(r.Feed, r.Err))
			default:
				ahead[now] = append(ahead[now], r.Observation)
				if f := c.after.Feed(r.Feed); (market.Quote{Observation: r.Observation}).Stale(f, now) {
					notes = append(notes, fmt.Sprintf("Feed/%s: its newest value is of %s, which is too old for its gate (stale): the price counts as not known",
						r.Feed, r.Observation.At.Time().UTC().Format("2006-01-02 15:04 UTC")))
				}
			}
		}
	}
	o.readDays(ahead, readable, planner.PricedAt(v, c.after, now))
	return ahead, notes
}

// readableFeeds is the changed policy without the feeds that a plan may not read, which the notes
// name. files are those of the change that it may.
func (c change) readableFeeds(ctx context.Context, v *state.View) (readable *config.Set, files map[string]bool, notes []string) {
	readable, files = c.after, map[string]bool{}
	// A file of the server is read for those alone who could have it read anyway.
	may := c.may(v, identity.CallerFrom(ctx)) == nil
	for _, d := range c.diff {
		feed := c.after.Feed(d.Key.Name)
		if d.Key.Kind != config.KindFeed || feed == nil || len(feed.Sources) == 0 {
			continue
		}
		for _, src := range feed.Sources {
			if _, set := v.Secrets[state.Secret{Name: src.Secret}.Key()]; src.Secret != "" && !set {
				notes = append(notes, unsetSecret(d.Key, src.Secret))
			}
		}
		if feed.Sources[0].Value != "" {
			continue
		}
		if feed.Sources[0].File != "" && may {
			files[d.Key.Name] = true
			continue
		}
		readable = readable.With(config.Edit{Delete: &d.Key})
		notes = append(notes, d.Key.String()+" is read once it is in force: until then its price is the last one known, if any")
	}
	return readable, files, notes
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
