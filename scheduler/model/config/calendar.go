package config

import (
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// A window belongs to the day on which it begins. From, Until, Annual, Dates, Except and the weekdays
// all apply to that day, also for the hours after midnight.

const dayMillis = 24 * workload.HourMillis

// ActiveAt reports whether the calendar holds at an instant in its site's zone.
func (c *Calendar) ActiveAt(at workload.Instant, zone *time.Location) bool {
	return holdsAt(at.Time().In(zone), c.covers)
}

// covers reports whether a window that begins on day d is open at a minute after d's midnight.
func (c *Calendar) covers(d civilDate, minute int) bool {
	scheduled := c.scheduled(d, minute)
	if len(c.Dates) == 0 {
		return scheduled && c.Calls == nil && c.inTerm(d) && !c.Except.has(d)
	}
	return slices.ContainsFunc(c.Dates, func(e Day) bool {
		if !e.has(d) {
			return false
		}
		if own := e.hours(); own != nil {
			return own.has(minute)
		}
		return scheduled
	}) && c.inTerm(d) && !c.Except.has(d)
}

func (c *Calendar) scheduled(d civilDate, minute int) bool {
	if len(c.Windows) > 0 {
		return slices.ContainsFunc(c.Windows, func(w Part) bool { return w.Hours.has(minute) && w.Days.on(d) && w.Months.Has(d.Month()) })
	}
	if w := c.Window; w != nil {
		return w.Hours.has(minute) && w.Days.on(d)
	}
	return minute < 1440
}

// inTerm reports whether a day lies in the calendar's term and season.
func (c *Calendar) inTerm(d civilDate) bool {
	return d.text >= string(c.From) && (c.Until == "" || d.text <= string(c.Until)) &&
		(c.Annual == nil || inYear(string(c.Annual.Start), string(c.Annual.End), d))
}

// InForce reports whether a calendar's term and season hold, whatever its windows and dates say.
func (c *Calendar) InForce(at workload.Instant, zone *time.Location) bool {
	return c.inTerm(civilDateOf(at.Time().In(zone), 0))
}

// allHours yields the hours of every window and date.
func (c *Calendar) allHours(yield func(*Hours)) {
	if c.Window != nil {
		yield(c.Window.Hours)
	}
	for _, w := range c.Windows {
		yield(w.Hours)
	}
	for _, e := range c.Dates {
		yield(e.hours())
	}
}

// Lead returns how long before a window its power limit already applies.
func (c *Calendar) Lead() time.Duration {
	if c.Window == nil || (c.Reduce == nil && c.Floor == nil) {
		return 0
	}
	return c.Window.Ramp
}

// BindsAt reports whether the calendar holds at an instant, or begins within its lead.
func (c *Calendar) BindsAt(at workload.Instant, zone *time.Location) bool {
	if c.ActiveAt(at, zone) {
		return true
	}
	if c.Lead() == 0 {
		return false
	}
	shortest := 1440 // A window may be shorter than its lead.
	c.allHours(func(h *Hours) {
		for from, to := range h.parts {
			shortest = max(min(shortest, to-from), 1)
		}
	})
	for ahead := min(c.Lead(), 7*24*time.Hour); ahead > 0; ahead -= time.Duration(shortest) * time.Minute {
		if c.ActiveAt(at.Add(ahead), zone) {
			return true
		}
	}
	return false
}

// NextEdge returns the first instant after at when the calendar begins or ends. It looks 400
// days past the first day on which that could be.
func (c *Calendar) NextEdge(at workload.Instant, zone *time.Location) (workload.Instant, bool) {
	return c.edgeWithin(at, 400, zone)
}

func (c *Calendar) edgeWithin(at workload.Instant, days int, zone *time.Location) (workload.Instant, bool) {
	yesterday := civilDateOf(at.Time().In(zone), 1).text
	first, last := string(c.From), string(c.Until)
	if len(c.Dates) > 0 && !slices.ContainsFunc(c.Dates, func(e Day) bool { return !e.hasYear() }) {
		rest := *c // The copy leaves out the past dates, which may be many.
		rest.Dates = nil
		earliest, latest := "9999", ""
		for _, e := range c.Dates {
			if begins, ends := e.bounds(); ends >= yesterday {
				rest.Dates, earliest, latest = append(rest.Dates, e), min(earliest, begins), max(latest, ends)
			}
		}
		c, first = &rest, max(first, earliest)
		if latest == "" {
			return 0, false
		}
		if last == "" || latest < last {
			last = latest
		}
	}
	if (last != "" && last < yesterday) || (c.Calls != nil && len(c.Dates) == 0) {
		return 0, false
	}
	if begins, dated := Date(first).Begins(zone); dated { // Nothing begins before the first day.
		at = max(at, begins-dayMillis)
	}
	ends, dated := Date(last).Begins(zone)
	if c.Annual == nil && c.Window == nil && len(c.Windows)+len(c.Dates)+len(c.Except) == 0 {
		days = 3
		if dated && ends-dayMillis > at && c.ActiveAt(at, zone) {
			at = ends - dayMillis
		}
	}
	if dated {
		days = min(days, int((ends-at)/dayMillis)+4)
	}
	minutes := []int{0}
	c.allHours(func(h *Hours) { minutes = addHours(minutes, h) })
	return NextEdge(at, zone, minutes, days, func(u time.Time) any { return holdsAt(u, c.covers) })
}

// Spans lists the periods in which the calendar is active, clipped to from and until.
func (c *Calendar) Spans(from, until workload.Instant, zone *time.Location) []workload.Window {
	var out []workload.Window
	for at := from; at < until; {
		edge, more := c.edgeWithin(at, int((until-at)/dayMillis)+2, zone)
		if !more || edge > until {
			edge = until
		}
		if c.ActiveAt(at, zone) {
			out = append(out, workload.Window{From: at, Until: edge})
		}
		at = edge
	}
	return out
}

// Ended returns when the calendar was last active, or 0 if it is active or may be again.
func (c *Calendar) Ended(now workload.Instant, zone *time.Location) workload.Instant {
	last := string(c.Until)
	if len(c.Dates) > 0 && c.Calls == nil && !slices.ContainsFunc(c.Dates, func(e Day) bool { return !e.hasYear() }) {
		latest := ""
		for _, e := range c.Dates {
			_, ends := e.bounds()
			latest = max(latest, ends)
		}
		if last == "" || latest < last {
			last = latest
		}
	}
	begins, dated := Date(last).Begins(zone)
	if !dated || now < begins {
		return 0
	}
	_, ended := PeriodOf("day", begins, zone)
	if spans := c.Spans(begins, begins+3*dayMillis, zone); len(spans) > 0 && (c.Calls == nil || spans[len(spans)-1].Until > ended) {
		ended = spans[len(spans)-1].Until
	}
	if now < ended {
		return 0
	}
	return ended
}

// Bound returns the site's maximum draw while a calendar with reduce is active. ok is false for other
// calendars, and for one that subtracts from a cap that the site lacks.
func (c *Calendar) Bound(site *Site) (watts int64, ok bool) {
	switch r := c.Reduce; {
	case r == nil:
	case r.To != nil:
		return *r.To, true
	case r.Share != nil:
		return r.Share.Of(r.Of, workload.Down), true
	case r.By != nil && site.Power.Cap > 0:
		return max(site.Power.Cap-*r.By, 0), true
	}
	return 0, false
}

func (c *Calendar) check(bad report) {
	if c.Territory != "" && c.Site != "" {
		bad("site", "cannot be given together with territory")
	}
	// The calls of one contract may both bind and pay by the kWh.
	if countTrue(len(c.Forbids) > 0, c.Reduce != nil, c.Floor != nil, c.Offer != nil && (c.Calls == nil || c.Reduce == nil)) != 1 {
		bad("", "needs one of forbids, reduce, floor and offer")
	}
	if o := c.Offer; o != nil {
		if o.Baseline <= 0 {
			bad("offer.baseline", "must be above 0")
		}
		if o.Pay.Micro <= 0 {
			bad("offer.pay", "must be above 0")
		}
		if !slices.Contains([]time.Duration{0, time.Minute, 5 * time.Minute, 15 * time.Minute, 30 * time.Minute, time.Hour}, o.Settlement) {
			bad("offer.settlement", "is not 1m, 5m, 15m, 30m or 1h")
		}
	}
	if r := c.Reduce; r != nil && countTrue(r.To != nil, r.By != nil, r.Share != nil) != 1 {
		bad("reduce", "needs one of to, by and share")
	} else if r != nil && (r.Share != nil) != (r.Of > 0) {
		bad("reduce", "share and of go together, such as {share: 5%%, of: 4MW}")
	}
	if f := c.Floor; f != nil && f.Power <= 0 {
		bad("floor.power", "must be above 0")
	} else if f != nil && c.Site == "" {
		bad("floor", "needs the site that has to draw it")
	}
	if c.From != "" && c.Until != "" && c.From > c.Until {
		bad("until", "%s is before from %s", c.Until, c.From)
	}
	if c.Strike != nil {
		if c.Strike.Low.Currency != c.Strike.High.Currency {
			bad("strike.high", "is in another currency than low")
		} else if c.Strike.Low.Micro > c.Strike.High.Micro {
			bad("strike.high", "is below low")
		}
	}
	if c.Reduce == nil && c.Strike != nil {
		bad("strike", "belongs to a promise to the grid: needs reduce")
	}
	c.checkCredit(bad)
	if c.Exempt != nil && !c.Exempt.OwnIsolatedGeneration {
		bad("exempt", "exempts nobody: leave it out")
	}
	c.checkDays(bad)
}

func (c *Calendar) checkDays(bad report) {
	if w := c.Window; w != nil && len(c.Windows) > 0 && (w.Days != 0 || w.Hours != nil) {
		bad("window", "keeps only notice and ramp beside windows: move its days and hours there")
	}
	checkExcept("except", c.Except, bad)
	if len(c.Dates) > maxDays {
		bad("dates", "has %d entries, and %d are the most: leave out the past ones", len(c.Dates), maxDays)
		return
	}
	if c.Calls == nil {
		return
	}
	if c.Strike != nil {
		bad("strike", "triggers calls by price, and calls triggers them by date: give only one")
	}
	if c.Calls.YearFrom == "02-29" {
		bad("calls.yearFrom", "is a day that most years lack")
	}
	for i, e := range c.Dates {
		at := fmt.Sprintf("dates[%d]", i)
		switch first, last := e.bounds(); {
		case !e.hasYear() || first != last:
			bad(at, "is no single call: write one day, such as 2026-12-23 or \"2026-12-23 17:00-19:00\"")
		case slices.Contains(c.Dates[:i], e):
			bad(at, "%s is called twice", e)
		case len(c.callWindows(e, time.UTC)) == 0:
			bad(at, "%s is a day on which the calendar cannot hold: see its from, until, annual, except and days", first)
		}
	}
}

// countTrue counts the true values.
func countTrue(set ...bool) (n int) {
	for _, is := range set {
		if is {
			n++
		}
	}
	return n
}

// visitPayments visits the amounts that a calendar pays.
func (c *Calendar) visitPayments(visit func(path string, a *Amount)) {
	if c.Credit != nil {
		visit("credit", &c.Credit.Amount)
	}
	if c.Offer != nil {
		visit("offer.pay", &c.Offer.Pay)
	}
	if c.Calls != nil && c.Calls.Pay != nil {
		visit("calls.pay", c.Calls.Pay)
	}
}

func (v *validator) calendar(c *Calendar) {
	if v.refers("site", KindSite, string(c.Site)) && c.Floor != nil {
		v.floor(c.Floor, v.set.Site(c.Site))
	}
	if s := c.Strike; s != nil {
		v.money("strike.low", &s.Low)
		v.money("strike.high", &s.High)
	}
	money := c.PayCurrency()
	c.visitPayments(func(path string, a *Amount) {
		if c.FX == "" {
			v.foreign(path, "is in", a.Currency)
		} else if a.Currency != money {
			v.bad(path, "is in %s but the calendar pays in %s", a.Currency, money)
		}
	})
	if c.FX != "" && money == "" {
		v.bad("fx", "converts nothing: the calendar has no credit, offer or calls.pay")
	} else if c.FX != "" && v.refers("fx", KindFeed, c.FX) {
		v.exchange(money, c.FX)
	}
}

func (v *validator) floor(f *Floor, site *Site) {
	if site == nil {
		return
	}
	limit, hall := site.Power.Cap, site.Hall(f.Hall)
	if f.Hall != "" && hall == nil {
		v.bad("floor.hall", "the site has no hall named %q", f.Hall)
	}
	if hall != nil && hall.Cap > 0 {
		limit = hall.Cap
	}
	if limit > 0 && f.Power > limit {
		v.bad("floor.power", "%s is above the cap of %s", showWatts(f.Power), showWatts(limit))
	}
}
