package whatif

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/policy/change"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// changeQuery holds the inputs for estimating what a change of the policy costs.
type changeQuery struct {
	baseState
	after *config.Set
	// readable is the changed policy without the feeds that the caller may not read.
	readable *config.Set
}

// pricePeriod simulates a period with and without the policy change, and returns the difference. Unless isTotal is
// set, the change outlasts the period.
func (q changeQuery) pricePeriod(ctx context.Context, from, until workload.Instant, isTotal bool) (Cost, error) {
	s, err := q.newSimulation(from, until, 2)
	if err != nil {
		return Cost{}, err
	}
	s.repeatWeek()
	if !isTotal {
		s.limitRounds()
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
	if !isTotal {
		cost.Restart = 0 // No miner restarts at its end.
	}
	return cost, nil
}

// ChangeCosts holds the cost of a policy change for several periods.
type ChangeCosts struct {
	// Day covers the next 24 hours. It is nil in a large fleet.
	Day *Cost
	// Week covers the next seven days of a lasting change, unless Total covers more. It is nil in a large fleet.
	Week *Cost
	// Total covers the whole duration of a temporary change, or of a target's gradual change (its glide path). It
	// is nil for any other permanent change.
	Total     *Cost
	FirstDays []Cost
	Notes     []string
}

// maxFirstDays limits ChangeCosts.FirstDays, as each of those days needs its own simulation.
const maxFirstDays = 4

// PriceChange estimates the cost of a policy change for the next 24 hours, for a week or its whole duration, and
// for the first day on which each changed document takes effect.
func (w *Service) PriceChange(ctx context.Context, v *state.View, c change.Change) (costs ChangeCosts, err error) {
	if len(c.Diff) == 0 || v.Devices.Len() == 0 {
		return costs, nil
	}
	readable, _, _ := c.ReadableFeeds(v, identity.CallerFrom(ctx))
	q := changeQuery{baseState: w.captureBaseState(v), after: c.After, readable: readable}
	now, zone, quick := q.now, v.Policy.Zone(), v.Devices.Len() <= planner.QuickFleet
	if quick {
		day, err := q.pricePeriod(ctx, now, now+dayMillis, false)
		if err != nil {
			return costs, err
		}
		costs.Day = &day
	}
	if t, ok := effectPeriodOf(v.Policy, c, now); ok {
		var note string
		if costs.Total, note, err = q.priceWholeDuration(ctx, t); err != nil {
			return costs, err
		}
		if note != "" {
			costs.Notes = append(costs.Notes, note)
		}
	}
	needsWeek := costs.Total == nil || (costs.Total.Path && costs.Total.Until < now+replay.WeekMillis)
	if needsWeek && !quick && checkSize(v, now, now+replay.WeekMillis, 2) == nil {
		costs.Notes = append(costs.Notes, "a week of so many devices is not priced here: sluice policy plan --days 7")
	}
	if needsWeek && quick {
		week, err := q.pricePeriod(ctx, now, now+replay.WeekMillis, false)
		if err != nil {
			return costs, err
		}
		costs.Week = &week
	}
	_, tomorrow := config.PeriodOf("day", now, zone)
	for _, changed := range c.Diff {
		d, _ := c.After.Get(changed.Key)
		at, timed := firstEffectiveTime(c.After, d, tomorrow)
		switch {
		case !timed:
		case at == 0 && costs.Total != nil: // It ends today.
		case at == 0 || at > now+maxLookahead:
			costs.Notes = append(costs.Notes, changed.Key.String()+" holds on no day of the next years after today")
		case !quick || len(costs.FirstDays) == maxFirstDays:
			day := string(config.DateOf(at, zone))
			costs.Notes = append(costs.Notes, changed.Key.String()+" holds on "+day+", which is not priced here: sluice policy plan --days 1 --from "+day)
		default:
			from, until := config.PeriodOf("day", at, zone)
			day, err := q.pricePeriod(ctx, nextHour(from), nextHour(until), false)
			if err != nil {
				return costs, err
			}
			day.Document, day.Date = changed.Key, config.DateOf(at, zone)
			costs.FirstDays = append(costs.FirstDays, day)
		}
	}
	return costs, nil
}

// firstEffectiveTime returns the first instant at or after from at which a policy document takes effect, or at which a
// tariff's next season begins. It returns 0 if there is none. timed is false if the document has the same
// effect on every day.
func firstEffectiveTime(policy *config.Set, d config.Document, from workload.Instant) (at workload.Instant, timed bool) {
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
		seasons := d.Tariff.Items()
		first := from.Time().In(zone)
		for day := first; day.Before(first.AddDate(1, 0, 0)); day = day.AddDate(0, 0, 1) {
			if slices.ContainsFunc(seasons, func(b config.Item) bool {
				return !b.Months.Has(first.Month()) && b.Months.Has(day.Month()) && b.Days.Has(int(day.Weekday()+time.Saturday)%7)
			}) {
				return workload.InstantOf(day), true
			}
		}
	}
	return 0, false
}

// PriceDocuments returns what each policy document costs over the next days, by simulating them with and
// without it. The note says how the costs were computed, or why there are none.
func (w *Service) PriceDocuments(ctx context.Context, v *state.View, keys []config.Key, days int64) (costs []Cost, note string, err error) {
	at := w.captureBaseState(v)
	s, err := at.newSimulation(at.now, at.now+workload.Instant(days*dayMillis), len(keys)+1)
	if err != nil || days*int64(len(keys)+1) > maxSimulatedDays {
		return nil, fmt.Sprintf("the costs of %d documents over %d days take too long to decide: ask for fewer days, or for one site", len(keys), days), nil
	}
	s.repeatWeek()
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
	return costs, "costs count from now, at " + describePrices(s.until, with) + "; each cost assumes that the other rules stay", nil
}

// maxSimulatedDays limits the days that PriceDocuments simulates, for all documents together.
const maxSimulatedDays = 250
