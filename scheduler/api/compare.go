package api

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/policy/change"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	maxVariants = 8
	maxDays     = 366
	// furthest is how far ahead a period may begin.
	furthest = 5 * 366 * dayMillis
)

func (o *operator) ComparePolicies(ctx context.Context, req *sluicev1.ComparePoliciesRequest) (*sluicev1.PolicyComparison, error) {
	m, err := o.comparePolicies(ctx, req)
	return answer(o, "ComparePolicies", m, err)
}

func (o *operator) comparePolicies(ctx context.Context, req *sluicev1.ComparePoliciesRequest) (*sluicev1.PolicyComparison, error) {
	if req.GetShadow() {
		return o.shadowReport(req)
	}
	if n := len(req.GetVariants()); n == 0 || n > maxVariants {
		return nil, workload.Errorf(workload.Invalid, "variants: %d are not between 1 and %d", n, maxVariants)
	}
	factor := cmp.Or(req.GetCoinFactor(), 1)
	if !(factor > 0 && factor <= 100) {
		return nil, workload.Errorf(workload.Invalid, "coin_factor: %v is not above 0 and at most 100", factor)
	}
	v := o.core.View()
	zone := v.Policy.Zone()
	m := &sluicev1.PolicyComparison{Currency: v.Policy.Cluster().Currency, Zone: zone.String()}
	changes := []change.Change{{After: v.Policy}}
	for _, variant := range req.GetVariants() {
		c, err := changes[0], error(nil)
		if variant.GetDocument() != "" || len(variant.GetDelete()) > 0 || factor == 1 {
			if c, err = change.Parse(v, variant.GetFile(), variant.GetDocument(), variant.GetDelete()); err == nil {
				err = c.CheckCurrency(v, o.core.Book)
			}
		}
		if err != nil {
			return nil, err
		}
		changes, m.Notes = append(changes, c), append(m.Notes, c.Notes...)
	}
	from, until, err := o.periodOf(v, req, changes)
	if err != nil {
		return nil, err
	}
	s, err := o.stage(v, from, until, len(changes))
	if err != nil {
		return nil, err
	}
	var plays []played
	m.FromMs, m.ToMs, m.PublishedUntilMs = int64(from), int64(until), int64(until)
	for i, c := range changes {
		name, scale := "in force", workload.One
		if i > 0 {
			name, scale = cmp.Or(workload.OneLine(req.GetVariants()[i-1].GetName(), 200), fmt.Sprint("variant ", i)), workload.PPM(factor*float64(workload.One))
		}
		readable, _, notes := c.ReadableFeeds(v, identity.CallerFrom(ctx))
		p, err := s.play(ctx, c.After, readable, scale)
		if err != nil {
			return nil, err
		}
		plays, m.PublishedUntilMs = append(plays, p), min(m.PublishedUntilMs, int64(p.published))
		m.Variants, m.Notes = append(m.Variants, outcomeOf(name, p.days(zone), plays[0].days(zone), p.coins, zone)), append(m.Notes, notes...)
		if n := m.Variants[i].GetUnpricedHours(); n > 0 {
			m.Notes = append(m.Notes, fmt.Sprintf("%s: energy has no price in %d hours, so that net and cost are not known", name, n))
		}
	}
	m.Notes = append(m.Notes, "each hour is decided at "+pricesOf(until, plays...))
	if m.PublishedUntilMs < m.ToMs {
		m.Notes = append(m.Notes, "energy prices are published until "+time.UnixMilli(m.PublishedUntilMs).In(zone).Format("2006-01-02 15:04")+"; later hours (~) repeat the week before")
	}
	m.Notes = append(m.Notes, "today's fleet meets today's jobs, and a job that ends comes again")
	return m, nil
}

// daysOf is the number of days that a request asks about.
func daysOf(req *sluicev1.ComparePoliciesRequest) (int64, error) {
	days := cmp.Or(req.GetDays(), 30)
	if days < 1 || days > maxDays {
		return 0, workload.Errorf(workload.Invalid, "days: %d is not between 1 and %d", days, maxDays).Hint("sluice sim run plays longer periods")
	}
	return days, nil
}

// periodOf is the hours that a comparison asks about.
func (o *operator) periodOf(v *state.View, req *sluicev1.ComparePoliciesRequest, changes []change.Change) (from, until workload.Instant, err error) {
	now, _ := o.clock(v)
	zone := v.Policy.Zone()
	days, err := daysOf(req)
	if err != nil {
		return 0, 0, err
	}
	_, tomorrow := config.PeriodOf("day", now, zone)
	from = tomorrow
	for _, c := range changes {
		for _, e := range c.Edits {
			if e.Put != nil && e.Put.Tariff != nil {
				if begins, dated := e.Put.Tariff.From.Begins(zone); dated && begins <= now+furthest {
					from = max(from, begins)
				}
			}
		}
	}
	if req.GetFrom() != "" {
		var dated bool
		if from, dated = config.Date(req.GetFrom()).Begins(zone); !dated || from < tomorrow || from > now+furthest {
			return 0, 0, workload.Errorf(workload.Invalid, "from: %.40q is not a day from %s on, within five years", req.GetFrom(), config.DateOf(tomorrow, zone)).
				Hint("sluice plan shadow looks back")
		}
	}
	return nextHour(from), nextHour(workload.InstantOf(from.Time().In(zone).AddDate(0, 0, int(days)))), nil
}

// nextHour is the first full hour from an instant on.
func nextHour(at workload.Instant) workload.Instant {
	return market.HourOf(at + workload.HourMillis - 1)
}

// days adds a play up by the day.
func (p played) days(zone *time.Location) (out []state.PlayedDay) {
	for _, hours := range replay.Days(p.hours, zone) {
		t := replay.Total(hours)
		day := state.PlayedDay{At: hours[0].At, Revenue: t.Revenue(), Cost: t.Cost(), WattHours: t.WattHours, Unpriced: t.Unpriced,
			Estimated: hours[len(hours)-1].At >= p.published, Binds: map[string]int64{}}
		for _, h := range hours {
			for _, name := range h.Binds {
				day.Binds[name]++
			}
		}
		out = append(out, day)
	}
	return out
}

// outcomeOf sets the days of a policy beside those of the policy in force. coins says that coins had
// the prices of their hours.
func outcomeOf(name string, days, inForce []state.PlayedDay, coins bool, zone *time.Location) *sluicev1.VariantOutcome {
	m, binds := &sluicev1.VariantOutcome{Name: name}, map[string]int64{}
	var costs []int64
	for i, d := range days {
		day := &sluicev1.VariantDay{Date: string(config.DateOf(d.At, zone)), AtMs: int64(d.At), Revenue: int64(d.Revenue), Energy: int64(d.Cost),
			Net: int64(d.Totals().Net()), Cost: int64(inForce[i].Totals().Net() - d.Totals().Net()), WattHours: d.WattHours, Published: !d.Estimated && !inForce[i].Estimated}
		if limits := limitsOf(d.Binds); len(limits) > 0 {
			day.Limit = limits[0].GetName()
		}
		for limit, hours := range d.Binds { // sums: order does not matter
			binds[limit] += hours
		}
		m.Net, m.Cost, m.WattHours, m.UnpricedHours = m.Net+day.Net, m.Cost+day.Cost, m.WattHours+d.WattHours, m.UnpricedHours+d.Unpriced
		m.Days, costs = append(m.Days, day), append(costs, day.Cost)
	}
	m.Limits = limitsOf(binds)
	slices.Sort(costs)
	for _, day := range m.Days {
		low, high := day.Cost, day.Cost
		if tenth := len(costs) / 10; !day.Published || !coins {
			low, high = min(low, costs[tenth]), max(high, costs[len(costs)-1-tenth])
		}
		m.CostLow, m.CostHigh = m.CostLow+low, m.CostHigh+high
	}
	return m
}

// limitsOf lists limits by the hours in which they bind, the most first.
func limitsOf(counts map[string]int64) []*sluicev1.BindingLimit {
	var out []*sluicev1.BindingLimit
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		out = append(out, &sluicev1.BindingLimit{Name: name, Hours: counts[name]})
	}
	slices.SortStableFunc(out, func(a, b *sluicev1.BindingLimit) int { return cmp.Compare(b.Hours, a.Hours) })
	return out
}
