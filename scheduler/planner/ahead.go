package planner

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// A target may count from a later date, or ask for more then. What it costs on
// that day is decided with the calendars and tariffs of the day and with what
// feeds are known to say then; where they say nothing, with the prices of today.

// Ahead is what feeds say at instants for which the log has no quotes: now, of
// those that a change adds or edits, and in days to come. It has to be read before
// anything is decided.
type Ahead map[workload.Instant][]market.Observation

// Basis says whose prices a figure rests on.
type Basis struct {
	Energy, Coins bool // of that day; else of today
}

// view is the cluster as it would be at an instant if only prices and the calendar
// moved until then.
func (a Ahead) view(v *state.View, policy *config.Set, now, at workload.Instant) (*state.View, Basis) {
	out := *v
	out.Quotes = market.Quotes{}
	hour := at - at%workload.HourMillis
	for name, q := range v.Quotes { // each alone: order does not matter
		if at > now && !q.Stale(policy.Feed(name), now) {
			q.At = max(q.At, hour) // so that a constant, which is stamped to the hour, still follows
		}
		out.Quotes[name] = q
	}
	told := map[string]bool{}
	for _, o := range a[at] {
		if q := (market.Quote{Observation: o}); at == now || !q.Stale(policy.Feed(o.Feed), at) {
			q.At = min(max(q.At, hour), at)
			if at == now {
				q.At = o.At // how old it is now matters
			}
			out.Quotes[o.Feed], told[o.Feed] = q, true
		}
	}
	return reprice(&out, policy, at), basisOf(policy, told)
}

// basisOf tells whether all energy and all coins have the prices of the day.
func basisOf(policy *config.Set, told map[string]bool) Basis {
	basis := Basis{Energy: true, Coins: true}
	for d := range policy.OfKind(config.KindSite) {
		if t := policy.Tariff(d.Site.Tariff); t != nil && t.Feed != "" && !told[t.Feed] {
			basis.Energy = false
		}
	}
	for d := range policy.OfKind(config.KindCoin) {
		for _, ref := range d.Coin.Earns() {
			if ref != nil && !told[ref.Feed] {
				basis.Coins = false
			}
		}
	}
	return basis
}

// TargetDate is a day from which on a target counts, or asks for more, and what
// it then comes to.
type TargetDate struct {
	Date   config.Date
	At     workload.Instant // when the day begins
	Target Target           // its cost is the mean of the day
	Moved  int              // devices that do something else because of it
	Prices Basis
}

// datesOf lists the days ahead on which a target begins to count, or has a point
// of its path.
func datesOf(policy *config.Set, t *config.Target, now workload.Instant) []TargetDate {
	zone := TargetZone(policy, t)
	today := config.Date(now.Time().In(zone).Format(time.DateOnly))
	days := []config.Date{t.From}
	for _, g := range t.Glide {
		days = append(days, g.Date)
	}
	slices.Sort(days)
	var out []TargetDate
	for _, day := range slices.Compact(days) {
		if begins, err := time.ParseInLocation(time.DateOnly, string(day), zone); err == nil && day > today && day >= t.From && (t.Until == "" || day <= t.Until) {
			out = append(out, TargetDate{Date: day, At: workload.InstantOf(begins)})
		}
	}
	return out
}

// maxDates and maxSpells bound how much of the time to come is decided: the last
// dates of a path count most, and prices that change all day are sampled.
const (
	maxDates  = 12
	maxSpells = 8
	hours     = 24
)

// effort is how many dates of a target are priced, and in how many spells each.
func effort(devices int) (dates, spells int) {
	if devices > QuickFleet {
		return 2, 1
	}
	return maxDates, maxSpells
}

// PricedAt lists the instants to come whose prices a preview of a change asks for.
func PricedAt(v *state.View, changed *config.Set, now workload.Instant) []workload.Instant {
	var out []workload.Instant
	names, _ := editedTargets(v.Policy, changed)
	for _, name := range names {
		out = append(out, HoursAhead(v, changed, name, now)...)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// HoursAhead lists those that the price of one target asks for.
func HoursAhead(v *state.View, policy *config.Set, name string, now workload.Instant) []workload.Instant {
	var out []workload.Instant
	most, _ := effort(v.Devices.Len())
	d, _ := policy.Get(config.Key{Kind: config.KindTarget, Name: name})
	dates := datesOf(policy, d.Target, now)
	for _, date := range dates[max(0, len(dates)-most):] {
		for h := range workload.Instant(hours) {
			out = append(out, date.At+h*workload.HourMillis)
		}
	}
	return out
}

// Idle describes a target that counts for nothing now: it is still to come, over,
// or about what is not there.
func Idle(policy *config.Set, d config.Document, now workload.Instant) Target {
	t := Target{Name: d.Name, Use: d.Target.Use, Min: -1, Max: -1, Code: TargetEmpty}
	if _, _, hasMin, hasMax := d.Target.BoundsAt(now, TargetZone(policy, d.Target)); hasMin || hasMax {
		return t
	}
	t.Code = TargetOver
	if dates := datesOf(policy, d.Target, now); len(dates) > 0 {
		t.Code, t.From = TargetAhead, dates[0].Date
	}
	return t
}

// Price works out what a target comes to on its dates.
func (a Ahead) Price(v *state.View, policy *config.Set, name string, now, wall workload.Instant) []TargetDate {
	d, _ := policy.Get(config.Key{Kind: config.KindTarget, Name: name})
	dates := datesOf(policy, d.Target, now)
	most, _ := effort(v.Devices.Len())
	for i := range dates {
		date := &dates[i]
		date.Target = Target{Name: name, Use: d.Target.Use, Min: -1, Max: -1}
		if lo, hi, hasMin, hasMax := d.Target.BoundsAt(date.At, TargetZone(policy, d.Target)); hasMin || hasMax {
			if hasMin {
				date.Target.Min = lo
			}
			if hasMax {
				date.Target.Max = hi
			}
		}
		if i >= len(dates)-most && v.Devices.Len() <= costLimit {
			a.priceDay(date, v, policy, now, wall)
		}
	}
	return dates
}

// priceDay decides each spell of a day with the target and without.
func (a Ahead) priceDay(date *TargetDate, v *state.View, policy *config.Set, now, wall workload.Instant) {
	name := date.Target.Name
	cost := Cost{Known: true}
	var sum, reached int64
	for _, sp := range a.spells(v, policy, now, date.At) {
		s := try(sp.view, policy, sp.at, wall, nil, []string{name})
		c := s.Cost(name)
		sum += int64(c.Rate) * sp.hours
		cost.Known, cost.Unclear = cost.Known && c.Known, cost.Unclear || c.Unclear
		for _, site := range c.Unpriced {
			if !slices.Contains(cost.Unpriced, site) {
				cost.Unpriced = append(cost.Unpriced, site)
			}
		}
		date.Prices = sp.basis
		for _, t := range s.With.Targets() {
			if t.Name != name {
				continue
			}
			reached += int64(t.Actual) * sp.hours
			if date.Target.Code == "" || rank(decide.TargetCode(t.Code)) > rank(decide.TargetCode(date.Target.Code)) {
				date.Target.Code, date.Target.Best, date.Target.Limits = t.Code, t.Best, t.Limits
			}
		}
		moved := 0
		for _, stake := range s.Stakes(nil) {
			moved += stake.Devices
		}
		date.Moved = max(date.Moved, moved)
	}
	date.Target.Actual = workload.PPM(reached / hours)
	cost.Rate = workload.Rate(workload.MulDiv(sum, 1, hours, workload.Up))
	date.Target.Price(cost)
}

// spell is all hours of a day in which the same prices and the same rules hold.
type spell struct {
	view  *state.View
	at    workload.Instant // the first of them
	hours int64
	basis Basis
}

func (a Ahead) spells(v *state.View, policy *config.Set, now, from workload.Instant) []spell {
	_, most := effort(v.Devices.Len())
	for step := int64(1); ; step++ {
		if out := a.sample(v, policy, now, from, step); len(out) <= most || step == hours {
			return out
		}
	}
}

// sample looks at a day every so many hours.
func (a Ahead) sample(v *state.View, policy *config.Set, now, from workload.Instant, step int64) []spell {
	var out []spell
	at := map[string]int{}
	for h := int64(0); h < hours; h += step {
		s := spell{at: from + workload.Instant(h*workload.HourMillis), hours: min(step, hours-h)}
		s.view, s.basis = a.view(v, policy, now, s.at)
		key := conditions(s.view, policy, s.at)
		if i, seen := at[key]; seen {
			out[i].hours += s.hours
			continue
		}
		at[key] = len(out)
		out = append(out, s)
	}
	return out
}

// conditions spells out what a decision depends on that changes with the clock.
func conditions(v *state.View, policy *config.Set, at workload.Instant) string {
	s := newSites(&base{View: v, Policy: policy, Now: at})
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(s.byName)) {
		fmt.Fprintf(&text, "%s %+v\n", name, s.byName[name])
	}
	for _, o := range s.overrides {
		text.WriteString(o.Name + "\n")
	}
	for d := range policy.OfKind(config.KindCoin) {
		yield, _, ok := market.Yield(policy, workload.CoinName(d.Name), v.Quotes, at)
		fmt.Fprintf(&text, "%s %v %t\n", d.Name, yield, ok)
	}
	return text.String()
}
