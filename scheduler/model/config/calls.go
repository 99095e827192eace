package config

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A contract's calls to curtail are dates in its Calendar. So they are audited like any change, and
// every server counts the same hours.

// callWindows lists the windows of one date.
func (c *Calendar) callWindows(e Day, zone *time.Location) []workload.Window {
	first, _ := e.bounds()
	begins, _ := Date(first).Begins(zone)
	alone := *c
	alone.Dates = Days{e}
	return alone.Spans(begins-dayMillis, begins+3*dayMillis, zone)
}

// CallsBetween lists the windows of each call whose day lies near the time between two instants.
func (c *Calendar) CallsBetween(from, until workload.Instant, zone *time.Location) [][]workload.Window {
	var out [][]workload.Window
	earliest, latest := civilDateOf(from.Time().In(zone), 1).text, string(DateOf(until, zone))
	for _, e := range c.Dates {
		if day, _ := e.bounds(); c.Calls != nil && day >= earliest && day <= latest {
			out = append(out, c.callWindows(e, zone))
		}
	}
	return out
}

// Called sums up the past and future calls of one contract year.
type Called struct {
	From, Until workload.Instant
	Count       int
	Time        time.Duration
}

// CalledIn counts the calls of the contract's year that an instant lies in. Hours that two
// calls share count once.
func (c *Calendar) CalledIn(at workload.Instant, zone *time.Location) Called {
	start := string(cmp.Or(c.Calls.YearFrom, "01-01"))
	today := civilDateOf(at.Time().In(zone), 0)
	begin, _ := time.Parse(time.DateOnly, today.text[:len("2026-")]+start)
	if begin.After(today.Time) {
		begin = begin.AddDate(-1, 0, 0)
	}
	first, next := begin.Format(time.DateOnly), begin.AddDate(1, 0, 0).Format(time.DateOnly)
	var n Called
	n.From, _ = Date(first).Begins(zone)
	n.Until, _ = Date(next).Begins(zone)
	var spans []workload.Window
	for _, e := range c.Dates {
		if day, _ := e.bounds(); day >= first && day < next {
			n.Count, spans = n.Count+1, append(spans, c.callWindows(e, zone)...)
		}
	}
	n.Time = CoveredTime(spans)
	return n
}

// Exceeds reports whether more is called than the contract allows.
func (n Called) Exceeds(most *Calls) bool {
	return (most.Count > 0 && n.Count > most.Count) || (most.Hours > 0 && n.Time > most.Hours)
}

// CoveredTime returns the time that the windows cover. Overlaps count once.
func CoveredTime(spans []workload.Window) time.Duration {
	var sum time.Duration
	var reached workload.Instant
	for _, s := range slices.SortedFunc(slices.Values(spans), func(a, b workload.Window) int { return cmp.Compare(a.From, b.From) }) {
		if s.Until > reached {
			sum, reached = sum+s.Until.Sub(max(s.From, reached)), s.Until
		}
	}
	return sum
}
