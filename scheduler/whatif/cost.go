package whatif

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/policy/change"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// question asks what a change of the policy costs.
type question struct {
	present
	after *config.Set
	// readable is that policy without the feeds that the caller may not read.
	readable *config.Set
}

// price decides a period with the change and without it. A total follows the books. A day stands
// for all days, so it bears an even share of demand charges, and its jobs come again.
func (q question) price(ctx context.Context, from, until workload.Instant, total bool) (Cost, error) {
	s, err := q.newSimulation(from, until, 2)
	if err != nil {
		return Cost{}, err
	}
	if total {
		s.asBooked()
		s.scene.Again = until > q.now+dayMillis
	}
	without, err := s.run(ctx, q.v.Policy, q.v.Policy, workload.One)
	if err != nil {
		return Cost{}, err
	}
	with, err := s.run(ctx, q.after, q.readable, workload.One)
	if err != nil {
		return Cost{}, err
	}
	cost := s.costOf(with, without)
	if !total {
		cost.Restart = 0 // The change goes on after the day.
	}
	return cost, nil
}

// ChangeCosts holds the cost of a policy change for several periods.
type ChangeCosts struct {
	// Day covers the next 24 hours. It is nil in a large fleet.
	Day *Cost
	// Total covers a change that ends, or a glide path. It is nil for a lasting change.
	Total     *Cost
	FirstDays []Cost
	Notes     []string
}

// maxFirstDays limits the future days that one change is priced on.
const maxFirstDays = 4

// PriceChange returns the cost of a change in the next 24 hours, in total, and on the first days on
// which its documents hold.
func (w *Service) PriceChange(ctx context.Context, v *state.View, c change.Change) (costs ChangeCosts, err error) {
	if len(c.Diff) == 0 || v.Devices.Len() == 0 {
		return costs, nil
	}
	readable, _, _ := c.ReadableFeeds(v, identity.CallerFrom(ctx))
	q := question{present: w.presentOf(v), after: c.After, readable: readable}
	now, zone, quick := q.now, v.Policy.Zone(), v.Devices.Len() <= planner.QuickFleet
	if quick {
		day, err := q.price(ctx, now, now+dayMillis, false)
		if err != nil {
			return costs, err
		}
		costs.Day = &day
	}
	if t, ok := termOf(v.Policy, c, now); ok {
		var note string
		if costs.Total, note, err = q.priceTerm(ctx, t); err != nil {
			return costs, err
		}
		if note != "" {
			costs.Notes = append(costs.Notes, note)
		}
	}
	_, tomorrow := config.PeriodOf("day", now, zone)
	for _, changed := range c.Diff {
		d, _ := c.After.Get(changed.Key)
		at, timed := firstDay(c.After, d, tomorrow)
		switch {
		case !timed:
		case at == 0 && costs.Total != nil: // It ends today.
		case at == 0 || at > now+maxLead:
			costs.Notes = append(costs.Notes, changed.Key.String()+" holds on no day of the next years after today")
		case !quick || len(costs.FirstDays) == maxFirstDays:
			day := string(config.DateOf(at, zone))
			costs.Notes = append(costs.Notes, changed.Key.String()+" holds on "+day+", which is not priced here: sluice policy plan --days 1 --from "+day)
		default:
			from, until := config.PeriodOf("day", at, zone)
			day, err := q.price(ctx, nextHour(from), nextHour(until), false)
			if err != nil {
				return costs, err
			}
			day.Document, day.Date = changed.Key, config.DateOf(at, zone)
			costs.FirstDays = append(costs.FirstDays, day)
		}
	}
	return costs, nil
}

// firstDay returns the first instant at or after from at which a document holds, or at which a
// tariff's next season begins. It returns 0 if there is none. timed is false if the document holds
// alike on every day.
func firstDay(policy *config.Set, d config.Document, from workload.Instant) (at workload.Instant, timed bool) {
	zone := policy.Zone()
	switch {
	case d.Override != nil:
		return d.Override.From, d.Override.From >= from
	case d.Calendar != nil:
		c := d.Calendar
		for site := range policy.OfKind(config.KindSite) {
			if c.Applies(workload.SiteName(site.Name), site.Site) {
				zone = site.Site.Location()
				break
			}
		}
		at = from
		if !c.ActiveAt(from, zone) {
			at, _ = c.NextEdge(from, zone)
		}
		return at, c.From != "" || c.Annual != nil || c.Window != nil || len(c.Windows)+len(c.Dates)+len(c.Except) > 0
	case d.Tariff != nil:
		if begins, dated := d.Tariff.From.Begins(zone); dated && begins >= from {
			return begins, true
		}
		seasons := slices.Clone(d.Tariff.Bands)
		if charge := d.Tariff.DemandCharge; charge != nil {
			seasons = append(seasons, config.Band{Months: charge.Months, Days: charge.Days})
		}
		first := from.Time().In(zone)
		for day := first; day.Before(first.AddDate(1, 0, 0)); day = day.AddDate(0, 0, 1) {
			if slices.ContainsFunc(seasons, func(b config.Band) bool {
				return !b.Months.Has(first.Month()) && b.Months.Has(day.Month()) && b.Days.Has(int(day.Weekday()+time.Saturday)%7)
			}) {
				return workload.InstantOf(day), true
			}
		}
	}
	return 0, false
}

// PriceDocuments returns what each document costs over some days, by deciding them with and without
// it. The note explains the basis, or why there are no costs.
func (w *Service) PriceDocuments(ctx context.Context, v *state.View, keys []config.Key, days int64) (costs []Cost, note string, err error) {
	at := w.presentOf(v)
	s, err := at.newSimulation(at.now, at.now+workload.Instant(days*dayMillis), len(keys)+1)
	if err != nil || days*int64(len(keys)+1) > maxSimulatedDays {
		return nil, fmt.Sprintf("the costs of %d documents over %d days take too long to decide: ask for fewer days, or for one site", len(keys), days), nil
	}
	with, err := s.run(ctx, v.Policy, v.Policy, workload.One)
	if err != nil {
		return nil, "", err
	}
	for _, key := range keys {
		others := v.Policy.With(config.Edit{Delete: &key})
		without, err := s.run(ctx, others, others, workload.One)
		if err != nil {
			return nil, "", err
		}
		cost := s.costOf(with, without)
		cost.Document = key
		costs = append(costs, cost)
	}
	return costs, "costs count from now, at " + describePrices(s.until, with) + "; each document is left out alone", nil
}

// maxSimulatedDays limits the days that one answer decides, for all documents together.
const maxSimulatedDays = 250
