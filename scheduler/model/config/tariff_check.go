package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	maxCharges       = 200
	maxWindows       = 48
	ratchetMonths    = 11
	maxRatchetMonths = 36
)

// path returns the place of one of the item's keys in the document.
func (it *Item) path(key string) string {
	path := it.Key
	if it.Index >= 0 {
		path = fmt.Sprintf("%s[%d]", it.Key, it.Index)
	}
	if key == "" || it.Key == "fixed" {
		return path
	}
	return join(path, key)
}

func (t *Tariff) check(bad report) {
	if n := len(t.Charges) + len(t.DemandCharge); n > maxCharges {
		bad("", "has %d charges, and %d are the most: join those of one price with windows", n, maxCharges)
		return
	}
	var first, last []When // Every hour needs a price for the month's first kWh, and for its last.
	for _, it := range t.Items() {
		it.check(t.Currency, func(key, format string, args ...any) { bad(it.path(key), format, args...) })
		if it.IsBand() && it.Index > 0 && t.Bands[it.Index-1].Always() {
			bad(it.path(""), "is never reached: the band before covers every hour")
		}
		if it.Quantity() != QuantityEnergy || it.Key == "adders" || it.Use != "" || (len(t.Bands) > 0 && !it.IsBand()) {
			continue
		}
		if it.Above == nil || it.Above.Amount == 0 {
			first = append(first, it.When)
		}
		if it.UpTo == nil {
			last = append(last, it.When)
		}
	}
	switch gap := cmp.Or(firstGap(first), firstGap(last)); {
	case t.Feed != "" && len(t.Bands) > 0:
		bad("", "needs either feed or bands: write prices on top of the feed as adders with hours")
	case gap == "":
	case len(t.Bands) > 0:
		bad("bands", "leave hours of the week without a price: end with a band that has neither days nor hours")
	case len(t.Charges) > 0:
		bad("charges", "leave energy without a price on %s: give that time a price per kWh in every tier, by charges without dates and except", gap)
	default:
		bad("", "needs either feed or bands, or charges")
	}
	if t.From != "" && t.Until != "" && t.From > t.Until {
		bad("until", "%s is before from %s", t.Until, t.From)
	}
	if t.Otherwise != "" && t.From == "" && t.Until == "" {
		bad("otherwise", "never holds: give from or until")
	}
}

func (it *Item) check(currency string, bad report) {
	it.When.check(bad)
	quantity := it.Quantity()
	switch p := it.Price; {
	case (p == nil) == (it.Feed == ""):
		bad("", "needs either price or feed")
	case p == nil:
		if it.Tiered() || it.Use != "" {
			bad("feed", "prices every kWh alike: move use, above and upTo to a charge with a price")
		}
	case p.Currency == "": // The parser has refused the price.
		return
	case currency != "" && p.Currency != currency:
		bad("price", "is in %s but the tariff is in %s", p.Currency, currency)
	case p.Micro < 0 && it.Use != "":
		bad("price", "is a levy, and must not be negative")
	case p.Micro < 0 && quantity == QuantityPeak:
		bad("price", "must not be negative")
	case quantity == QuantityPromised && it.Power == 0:
		bad("price", "counts promised power: give power, or write %s/kW for a charge on the peak draw", p.Currency)
	}
	needs := func(key string, given bool, want Quantity) {
		if given && quantity != want {
			bad(key, "belongs to a charge on %s, but the unit of the price counts %s", want, quantity)
		}
	}
	perKW := false
	for i, bound := range []*Threshold{it.Above, it.UpTo} {
		key := []string{"above", "upTo"}[i]
		needs(key, bound != nil && bound.Unit == "W", QuantityPeak)
		needs(key, bound != nil && strings.HasPrefix(bound.Unit, "Wh"), QuantityEnergy)
		perKW = perKW || (bound != nil && bound.Unit == "Wh/kW")
	}
	needs("use", it.Use != "", QuantityEnergy)
	needs("of", it.Of != "", QuantityEnergy)
	needs("per", it.Per != "", QuantityPeak)
	needs("peak", it.Peak != 0 && !perKW, QuantityPeak)
	needs("meanOf", it.MeanOf != 0, QuantityPeak)
	needs("minimum", it.Minimum != 0, QuantityPeak)
	needs("ratchet", it.Ratchet != nil, QuantityPeak)
	needs("power", it.Power != 0, QuantityPromised)
	if it.Use != "" && it.Tiered() {
		bad("use", "cannot have tiers: leave out above and upTo")
	}
	if it.Above != nil && it.UpTo != nil && it.Above.Unit == it.UpTo.Unit && it.Above.Amount >= it.UpTo.Amount {
		bad("upTo", "must be more than above")
	}
	if it.Interval() < time.Minute || it.Interval() > 24*time.Hour {
		bad("peak", "must be from 1m to 24h")
	}
	if it.MeanOf > 1 && it.Per == "day" {
		bad("meanOf", "counts days: write per: month or per: year")
	}
	maxMonths := ratchetMonths
	if it.Key == "charges" {
		maxMonths = maxRatchetMonths
	}
	if it.Ratchet != nil && it.Period() != "month" {
		bad("ratchet", "counts months: write per: month")
	}
	if it.Ratchet != nil && it.Ratchet.Months > maxMonths {
		bad("ratchet.months", "must be at most %d", maxMonths)
	}
}

func (w *When) check(bad report) {
	checkExcept("except", w.Except, bad)
	if len(w.Dates) > maxDays || slices.ContainsFunc(w.Dates, func(d Day) bool { return d.hours() != nil }) {
		bad("dates", "takes at most %d whole days or ranges: write their hours in hours", maxDays)
	}
	if len(w.Windows) > maxWindows {
		bad("windows", "has %d entries, and %d are the most: join those with the same hours", len(w.Windows), maxWindows)
	}
	if w.Months != 0 && slices.ContainsFunc(w.Windows, func(p Part) bool { return p.Months != 0 && p.Months&w.Months == 0 }) {
		bad("windows", "has an entry outside the charge's months, which never holds: give months in one place")
	}
	if len(w.Windows) > 0 && (w.Days != 0 || w.Hours != nil) {
		bad("windows", "replaces days and hours: move them into the list")
	}
}

// firstGap describes a time that no window covers, or returns "". Windows that skip some weeks do not count.
func firstGap(windows []When) string {
	minutes := []int{0}
	for _, w := range windows {
		minutes = append(minutes, w.Minutes()...)
	}
	slices.Sort(minutes)
	for _, minute := range slices.Compact(minutes) {
		for i := range 12 * 7 {
			month, day := time.Month(i/7+1), i%7
			begins := func(days Weekdays, back int) bool { return days.Has((day + 7 - back) % 7) }
			if !slices.ContainsFunc(windows, func(w When) bool { return len(w.Except)+len(w.Dates) == 0 && w.holds(month, minute, begins) }) {
				return fmt.Sprintf("%ss in %s at %02d:%02d", time.Weekday((day+1)%7), month, minute/60, minute%60)
			}
		}
	}
	return ""
}

func (v *validator) tariff(t *Tariff) {
	v.otherwise(t)
	if t.FX == "" {
		v.foreign("currency", "is", t.Currency)
	} else if v.refers("fx", KindFeed, t.FX) {
		v.exchange(t.Currency, t.FX)
	}
	for _, it := range t.Items() {
		if it.Feed == "" || !v.refers(it.path("feed"), KindFeed, it.Feed) {
			continue
		}
		f := v.set.Feed(it.Feed)
		_, per, _ := strings.Cut(f.Unit, "/")
		if per != "kWh" && per != "MWh" {
			v.bad(it.path("feed"), "%q gives %s, not a price per kWh or MWh", it.Feed, unitOf(f))
		} else if money := f.ValueCurrency(); f.FX == "" && money != t.Currency && money != v.currency {
			v.bad(it.path("feed"), "%q is in %s but the tariff is in %s", it.Feed, money, t.Currency)
		}
	}
}
