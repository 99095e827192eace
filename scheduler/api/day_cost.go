package api

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/policy/change"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// maxFirstDays bounds the later days that one plan prices.
const maxFirstDays = 4

// priceDays adds to a plan the cost of the next 24 hours, and of the first days on which its
// documents hold.
func (o *operator) priceDays(ctx context.Context, v *state.View, c change.Change, m *sluicev1.PolicyPlan) error {
	if len(c.Diff) == 0 || v.Devices.Len() == 0 {
		return nil
	}
	now, _ := o.clock(v)
	zone, quick := v.Policy.Zone(), v.Devices.Len() <= planner.QuickFleet
	readable, _, _ := c.ReadableFeeds(v, identity.CallerFrom(ctx))
	price := func(from, until workload.Instant) (*sluicev1.DayCost, error) {
		s, err := o.stage(v, nextHour(from), nextHour(until), 2)
		if err != nil {
			return nil, err
		}
		without, err := s.play(ctx, v.Policy, v.Policy, workload.One)
		if err != nil {
			return nil, err
		}
		with, err := s.play(ctx, c.After, readable, workload.One)
		a, b := replay.Total(without.hours), replay.Total(with.hours)
		return &sluicev1.DayCost{FromMs: int64(s.from), Cost: int64(a.Net() - b.Net()), Known: a.Unpriced+b.Unpriced == 0, Prices: pricesOf(s.until, without, with)}, err
	}
	var err error
	if quick {
		if m.Day, err = price(now, now+dayMillis); err != nil {
			return err
		}
	}
	_, tomorrow := config.PeriodOf("day", now, zone)
	for _, changed := range c.Diff {
		d, _ := c.After.Get(changed.Key)
		at, timed := firstDay(c.After, d, tomorrow)
		switch {
		case !timed:
		case at == 0 || at > now+furthest:
			m.Notes = append(m.Notes, changed.Key.String()+" holds on no day of the next years after today")
		case !quick || len(m.FirstDays) == maxFirstDays:
			day := string(config.DateOf(at, zone))
			m.Notes = append(m.Notes, changed.Key.String()+" holds on "+day+", which is not priced here: sluice policy plan --days 1 --from "+day)
		default:
			day, err := price(config.PeriodOf("day", at, zone))
			if err != nil {
				return err
			}
			day.Document, day.Date = changed.Key.String(), string(config.DateOf(at, zone))
			m.FirstDays = append(m.FirstDays, day)
		}
	}
	return nil
}

// firstDay is the first instant from one on at which a document holds, or a tariff's next season;
// 0 where there is none. timed is false for a document whose every day is like today.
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
		if at = from; !c.ActiveAt(from, zone) {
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
