package tariff

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// Periodic reports whether a tariff has charges that depend on a whole period, and so need bills.
func Periodic(t *config.Tariff) bool {
	return slices.ContainsFunc(t.Items(), func(it config.Item) bool { return it.Quantity() != config.QuantityEnergy || it.Tiered() })
}

// HasYearlyPeak reports whether a month's bills may depend on the tariffs of the year's earlier months.
func (c Contract) HasYearlyPeak() bool {
	return slices.ContainsFunc(c.terms, func(t term) bool {
		return slices.ContainsFunc(t.items, func(it config.Item) bool { return it.Per == "year" })
	})
}

// Bills returns what a billing month costs beyond the prices of its kWh, by the load so far.
func (c Contract) Bills(month workload.Window) (bills ledger.Bills) {
	for _, t := range c.terms {
		span := t.Clip(month)
		bills = bills.Add(ledger.Peaked, span, t.fees(span, c.cycle))
		span.Until = min(span.Until, c.load.Until)
		bills = bills.Add(ledger.Tiered, span, c.tiers(t, month))
	}
	for _, d := range c.demands(month) {
		for _, p := range d.parts {
			bills = bills.Add(ledger.Peaked, p.Clip(month), p.cost(d.peak, month))
		}
		// A year's new peak also raises its earlier months. This month pays for that, as on a utility's bill.
		if earlier := (workload.Window{From: d.From, Until: month.From}); earlier.Millis() > 0 {
			before, _ := c.peak(&d.Item, d.period, workload.Window{From: d.since, Until: month.From})
			bills = bills.Add(ledger.Peaked, d.Clip(month), d.cost(d.peak, earlier)-d.cost(before, earlier))
		}
	}
	return bills
}

// FeeRate returns the mean hourly cost of the charges on time and on promised power, in an instant's month.
func (c Contract) FeeRate(at workload.Instant) workload.Rate {
	month := c.periodOf("month", at)
	for _, t := range c.terms {
		if at < t.Until {
			return workload.Rate(workload.MulDiv(t.fees(month, c.cycle), workload.HourMillis, month.Millis(), workload.Up))
		}
	}
	return 0
}

// fees returns what the charges on time and on promised power cost in a span. The price of a day, month
// or year is spread over that period's time in the charge's window.
func (r Rates) fees(span workload.Window, c cycle) (sum int64) {
	for _, it := range r.items {
		if q := it.Quantity(); q != config.QuantityTime && q != config.QuantityPromised {
			continue
		}
		open := func(w workload.Window) int64 { return config.CoveredTime(it.Spans(w, r.zone)).Milliseconds() }
		amount, per := amountPer(*it.Price, it.Power)
		if per == "h" {
			sum = workload.AddClamped(sum, workload.MulDiv(amount, open(span), workload.HourMillis, workload.Up))
			continue
		}
		for period := range c.periods(per, span) {
			due := c.prorate(amount, per, it.Months, period)
			sum = workload.AddClamped(sum, workload.MulDiv(due, open(span.Clip(period)), open(period), workload.Up))
		}
	}
	return r.taxed(sum)
}

// amountPer returns the money for one period of a price, and the kind of that period.
func amountPer(price config.Price, watts int64) (micro int64, per string) {
	unit, per := price.Per()
	if unit == 0 {
		return price.Micro, per
	}
	return workload.MulDiv(price.Micro, watts, unit, workload.Down), per
}

// Credit returns what a calendar's credit pays a site per hour at an instant of its term.
func Credit(c *config.Calendar, site *config.Site, at workload.Instant) workload.Rate {
	zone := site.Location()
	amount, per := amountPer(*c.Credit, c.PromisedWatts(site))
	millis := int64(workload.HourMillis)
	switch per {
	case "h":
		if !c.Standby().ActiveAt(at, zone) {
			return 0
		}
	case "year":
		millis *= 365 * 24
	case "season":
		millis = c.Season(at, zone).Millis()
	default:
		millis = periodOf(per, at, zone).Millis()
	}
	return workload.Rate(workload.MulDiv(amount, workload.HourMillis, millis, workload.Down))
}

// kilowattHour is a kWh in watt-milliseconds.
const kilowattHour = 1000 * workload.HourMillis

// tiers returns what a term's energy in a month costs beyond the price of its last tier.
func (c Contract) tiers(t term, month workload.Window) (sum int64) {
	billed := c.span.Clip(month)
	billed.Until = min(billed.Until, c.load.Until) // Part of a month gets its part of each tier.
	for _, it := range t.items {
		if it.Quantity() != config.QuantityEnergy || !it.Tiered() {
			continue
		}
		own := c.load.WattMillis(it.Spans(t.Clip(month), c.zone)...)
		if own == 0 {
			continue
		}
		if it.Of == "all" {
			it.When = config.When{}
		}
		total := c.load.WattMillis(it.Spans(billed, c.zone)...)
		inTier := tierOf(total, &it, func(bound config.Threshold) int64 {
			wattMillis := workload.MulDiv(bound.Amount, workload.HourMillis, 1, workload.Down)
			switch bound.Unit {
			case "Wh/day":
				days := (month.Millis()/workload.HourMillis + 12) / 24
				wattMillis = workload.MulDiv(wattMillis, days, 1, workload.Down)
			case "Wh/kW":
				wattMillis = workload.MulDiv(wattMillis, c.load.Peak(month.From, it.Interval().Milliseconds(), billed), 1_000_000, workload.Down)
			}
			return workload.MulDiv(wattMillis, billed.Millis(), month.Millis(), workload.Down)
		})
		if it.UpTo == nil { // The hours have paid this price for every kWh.
			inTier -= total
		}
		sum = workload.AddClamped(sum, workload.MulDiv(it.Price.Micro, workload.MulDiv(own, inTier, total, workload.Down), kilowattHour, workload.Up))
	}
	return t.taxed(sum)
}

// tierOf returns the part of a quantity that lies in a charge's tier. convert gives a bound in the same unit.
func tierOf(quantity int64, it *config.Item, convert func(config.Threshold) int64) int64 {
	if it.UpTo != nil {
		quantity = min(quantity, convert(*it.UpTo))
	}
	if it.Above != nil {
		quantity = max(quantity-convert(*it.Above), 0)
	}
	return quantity
}

// TierPrice returns what tiers add to the price of a further kWh. It is the mean over all the energy by
// which full work would exceed rest until the month ends. Both draws are in watts.
func (c Contract) TierPrice(at workload.Instant, rest, full int64) int64 {
	month := c.periodOf("month", at)
	left := workload.Window{From: max(at, c.load.Until), Until: c.span.Clip(month).Until}
	full = max(full, rest+1)
	cost := func(watts int64) (sum int64) {
		trial := c
		trial.load = c.load.Extended(month.From, left, watts)
		for _, t := range c.terms {
			sum = workload.AddClamped(sum, trial.tiers(t, month))
		}
		return sum
	}
	twice := workload.MulDiv(cost(full)-cost(rest), 2*kilowattHour, workload.MulDiv(full-rest, left.Millis(), 1, workload.Up), workload.Down)
	return min(max(workload.MulDiv(twice, 1, 2, workload.Up), -MaxPrice), MaxPrice) // This rounds to the nearest.
}
