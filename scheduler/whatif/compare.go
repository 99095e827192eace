package whatif

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/policy/change"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// maxLead is how far ahead a period may begin.
const maxLead = 5 * 366 * dayMillis

// Comparison is the same days under several policies.
type Comparison struct {
	From, Until workload.Instant
	// Published is the end of the published energy prices, or Until if that comes first.
	Published workload.Instant
	// Prices says in words which prices the days rest on.
	Prices   string
	Variants []Variant
}

// Variant is the outcome of one policy.
type Variant struct {
	Days []state.PlayedDay
	// CoinsKnown is false if today's coin prices stand in for those of the days.
	CoinsKnown bool
	Notes      []string
}

// Compare decides a number of days under each change. The first change is the baseline. Under the
// others, coins earn coinFactor times as much. An empty first day means tomorrow, or the first day
// of a changed tariff.
func (w *Service) Compare(ctx context.Context, v *state.View, changes []change.Change, first config.Date, days int64, coinFactor workload.PPM) (Comparison, error) {
	from, until, err := w.periodOf(v, first, days, changes)
	if err != nil {
		return Comparison{}, err
	}
	s, err := w.newSimulation(v, from, until, len(changes))
	if err != nil {
		return Comparison{}, err
	}
	out := Comparison{From: from, Until: until, Published: until}
	var runs []result
	for i, c := range changes {
		factor := coinFactor
		if i == 0 {
			factor = workload.One
		}
		readable, _, notes := c.ReadableFeeds(v, identity.CallerFrom(ctx))
		p, err := s.run(ctx, c.After, readable, factor)
		if err != nil {
			return Comparison{}, err
		}
		runs = append(runs, p)
		out.Published = min(out.Published, p.published)
		out.Variants = append(out.Variants, Variant{Days: p.days(v.Policy.Zone()), CoinsKnown: p.coins, Notes: notes})
	}
	out.Prices = describePrices(until, runs...)
	return out, nil
}

// periodOf returns the hours that a comparison covers.
func (w *Service) periodOf(v *state.View, first config.Date, days int64, changes []change.Change) (from, until workload.Instant, err error) {
	now, _ := part.Now(w.source, v)
	zone := v.Policy.Zone()
	_, tomorrow := config.PeriodOf("day", now, zone)
	from = tomorrow
	for _, c := range changes {
		for _, e := range c.Edits {
			if e.Put != nil && e.Put.Tariff != nil {
				if begins, dated := e.Put.Tariff.From.Begins(zone); dated && begins <= now+maxLead {
					from = max(from, begins)
				}
			}
		}
	}
	if first != "" {
		var dated bool
		if from, dated = first.Begins(zone); !dated || from < tomorrow || from > now+maxLead {
			return 0, 0, workload.Errorf(workload.Invalid, "from: %.40q is not a day from %s on, within five years", first, config.DateOf(tomorrow, zone)).
				Hint("sluice plan shadow looks back")
		}
	}
	return nextHour(from), nextHour(workload.InstantOf(from.Time().In(zone).AddDate(0, 0, int(days)))), nil
}
