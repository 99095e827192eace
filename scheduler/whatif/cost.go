package whatif

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/policy/change"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Cost is what one policy nets less than another over some hours.
type Cost struct {
	From   workload.Instant
	Amount workload.Money
	// Known is false if energy has no price in some of the hours.
	Known bool
	// Prices says in words which prices the amount rests on.
	Prices string
	// Document and Date are set for the first day on which a changed document holds.
	Document config.Key
	Date     config.Date
}

// costOf compares the hours of a policy with those of a baseline.
func (s *simulation) costOf(with, baseline result) Cost {
	a, b := replay.Total(baseline.hours), replay.Total(with.hours)
	return Cost{From: s.from, Amount: a.Net() - b.Net(), Known: a.Unpriced+b.Unpriced == 0, Prices: describePrices(s.until, baseline, with)}
}

// ChangeCosts holds the cost of a policy change for each of several days.
type ChangeCosts struct {
	// Day covers the next 24 hours. It is nil in a large fleet.
	Day       *Cost
	FirstDays []Cost
	Notes     []string
}

// maxFirstDays limits the future days that one change is priced on.
const maxFirstDays = 4

// PriceChange returns the cost of the next 24 hours, and of the first days on which its
// documents hold.
func (w *Service) PriceChange(ctx context.Context, v *state.View, c change.Change) (costs ChangeCosts, err error) {
	if len(c.Diff) == 0 || v.Devices.Len() == 0 {
		return costs, nil
	}
	now, _ := part.Now(w.source, v)
	zone, quick := v.Policy.Zone(), v.Devices.Len() <= planner.QuickFleet
	readable, _, _ := c.ReadableFeeds(v, identity.CallerFrom(ctx))
	price := func(from, until workload.Instant) (*Cost, error) {
		s, err := w.newSimulation(v, nextHour(from), nextHour(until), 2)
		if err != nil {
			return nil, err
		}
		without, err := s.run(ctx, v.Policy, v.Policy, workload.One)
		if err != nil {
			return nil, err
		}
		with, err := s.run(ctx, c.After, readable, workload.One)
		cost := s.costOf(with, without)
		return &cost, err
	}
	if quick {
		if costs.Day, err = price(now, now+dayMillis); err != nil {
			return costs, err
		}
	}
	_, tomorrow := config.PeriodOf("day", now, zone)
	for _, changed := range c.Diff {
		d, _ := c.After.Get(changed.Key)
		at, timed := firstDay(c.After, d, tomorrow)
		switch {
		case !timed:
		case at == 0 || at > now+maxLead:
			costs.Notes = append(costs.Notes, changed.Key.String()+" holds on no day of the next years after today")
		case !quick || len(costs.FirstDays) == maxFirstDays:
			day := string(config.DateOf(at, zone))
			costs.Notes = append(costs.Notes, changed.Key.String()+" holds on "+day+", which is not priced here: sluice policy plan --days 1 --from "+day)
		default:
			day, err := price(config.PeriodOf("day", at, zone))
			if err != nil {
				return costs, err
			}
			day.Document, day.Date = changed.Key, config.DateOf(at, zone)
			costs.FirstDays = append(costs.FirstDays, *day)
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
func (w *Service) PriceDocuments(ctx context.Context, v *state.View, now workload.Instant, keys []config.Key, days int64) (costs []Cost, note string, err error) {
	from := nextHour(now)
	s, err := w.newSimulation(v, from, from+workload.Instant(days*dayMillis), len(keys)+1)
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
	return costs, "costs count from the next full hour, at " + describePrices(s.until, with) + "; each document is left out alone", nil
}

// maxSimulatedDays limits the days that one answer decides, for all documents together.
const maxSimulatedDays = 250
