package whatif

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// Cost is the answer to every what-if about a period: the planner's net without a change, less its
// net with the change.
type Cost struct {
	From, Until workload.Instant
	Amount      workload.Money
	// Restart is what miners miss while they warm up just after the period. It is not in Amount.
	Restart workload.Money
	// WattHours is the energy that the change draws in addition.
	WattHours int64
	Displaced []Displaced
	Targets   []TargetOutcome
	// Known is false if energy has no price in some of the hours.
	Known bool
	// Published is false if some energy prices are estimates.
	Published bool
	// Prices says in words which prices the amount rests on.
	Prices string
	// Document and Date are set for the first day on which a changed document holds.
	Document config.Key
	Date     config.Date
	// Path says that the period is that of a glide path.
	Path bool
	// SampledDays is the number of days from which the figures are estimated, or 0 if all were decided.
	SampledDays int64
}

// Displaced is a job of the cluster that runs less because of a change.
type Displaced struct {
	Job    workload.JobID
	Millis int64 // It counts the lost device-milliseconds.
	Pay    workload.Money
}

// TargetOutcome is a target's share over a period.
type TargetOutcome struct {
	Name string
	Mean workload.PPM
	Last replay.Share
	// Counted and Missed are the milliseconds in which the target counts, and in which it is missed.
	Counted, Missed int64
}

// costOf compares a result with a baseline over the simulation's period.
func (s *simulation) costOf(with, baseline result) Cost {
	a, b := replay.Total(baseline.hours), replay.Total(with.hours)
	return Cost{From: s.from, Until: s.until, Amount: a.Net() - b.Net(), Restart: with.trace.Restart - baseline.trace.Restart, WattHours: b.WattHours - a.WattHours,
		Displaced: s.displaced(with, baseline, s.period()), Targets: with.targets(s.period()),
		Known: a.Unpriced+b.Unpriced == 0, Published: min(with.published, baseline.published) >= s.until, Prices: describePrices(s.until, baseline, with)}
}

// maxDisplaced limits the jobs that an answer names.
const maxDisplaced = 50

// displaced lists the cluster's jobs that run less in a period than under the baseline.
func (s *simulation) displaced(with, baseline result, period workload.Window) []Displaced {
	var out []Displaced
	for id := range baseline.trace.Jobs { // The list is sorted below.
		had, has := baseline.trace.Usage(id, period), with.trace.Usage(id, period)
		if id < s.v.NextJob && has.Millis < had.Millis {
			out = append(out, Displaced{Job: id, Millis: had.Millis - has.Millis, Pay: had.Pay - has.Pay})
		}
	}
	return mostDisplaced(out)
}

// mostDisplaced keeps the jobs that lose most time, and puts them first.
func mostDisplaced(jobs []Displaced) []Displaced {
	slices.SortFunc(jobs, func(a, b Displaced) int { return cmp.Or(cmp.Compare(b.Millis, a.Millis), cmp.Compare(a.Job, b.Job)) })
	return jobs[:min(len(jobs), maxDisplaced)]
}

// targets sums the shares of the targets that count in a period, in order of name.
func (p result) targets(period workload.Window) []TargetOutcome {
	var out []TargetOutcome
	for _, name := range slices.Sorted(maps.Keys(p.trace.Targets)) {
		t, sum := TargetOutcome{Name: name}, int64(0)
		for _, share := range p.trace.Targets[name] {
			millis := replay.Overlap(share.Window, period)
			if millis == 0 {
				continue
			}
			t.Last = share
			t.Counted += millis
			sum += int64(share.Actual) * millis
			if share.Missed() {
				t.Missed += millis
			}
		}
		if t.Counted > 0 {
			t.Mean = workload.PPM(sum / t.Counted)
			out = append(out, t)
		}
	}
	return out
}

// addSample adds a day that stands for so many milliseconds. The days must come in order of time.
func (c *Cost) addSample(day Cost, millis int64) {
	scale := func(n int64) int64 { return workload.MulDiv(n, millis, int64(day.Until-day.From), workload.Up) }
	c.SampledDays++
	c.Amount += workload.Money(scale(int64(day.Amount)))
	c.WattHours += scale(day.WattHours)
	c.Known, c.Published, c.Prices = c.Known && day.Known, day.Published, day.Prices
	for _, d := range day.Displaced {
		i := slices.IndexFunc(c.Displaced, func(o Displaced) bool { return o.Job == d.Job })
		if i < 0 {
			i = len(c.Displaced)
			c.Displaced = append(c.Displaced, Displaced{Job: d.Job})
		}
		c.Displaced[i].Millis += scale(d.Millis)
		c.Displaced[i].Pay += workload.Money(scale(int64(d.Pay)))
	}
	c.Displaced = mostDisplaced(c.Displaced)
	for _, t := range day.Targets {
		i := slices.IndexFunc(c.Targets, func(o TargetOutcome) bool { return o.Name == t.Name })
		if i < 0 {
			i = len(c.Targets)
			c.Targets = append(c.Targets, TargetOutcome{Name: t.Name})
		}
		sum, counted := &c.Targets[i], scale(t.Counted)
		sum.Mean = workload.PPM((int64(sum.Mean)*sum.Counted + int64(t.Mean)*counted) / (sum.Counted + counted))
		sum.Last = t.Last
		sum.Counted += counted
		sum.Missed += scale(t.Missed)
	}
}
