package lookahead

import "github.com/sluice-project/sluice/workload"

// Quota is the worth of a quota of energy.
type Quota struct {
	// Price is what a kWh has to earn beyond its tariff to be among those that fit.
	Price int64
	// Shared says that the present span is among the last to fit, and fits only in part. Watts is then its share above
	// the idle draw, as no price can tell equal hours apart.
	Shared bool
	Watts  int64
}

// Quota fills the watt-hours that the idle draw leaves with the best uses of the best hours. The first use
// that is left out sets the price. The lines of the charges bound their spans.
func (o Outcomes) Quota(d Demand, leftWh int64, charges []Charge) Quota {
	left := workload.MulDiv(max(leftWh, 0), hour, 1, workload.Down)
	need := func(price int64) (wattSeconds int64) {
		for i := range o.spans {
			wattSeconds += d.draw(&o.spans[i], price, charges) * o.spans[i].Seconds
		}
		return wattSeconds
	}
	if len(o.spans) == 0 || need(0) <= left {
		return Quota{}
	}
	last := searchMin(1, o.marginBelow(d, 1<<62), func(price int64) bool { return need(price) <= left })
	var q Quota
	if next := o.marginBelow(d, last); next > 0 { // A price between the two keeps the last use that fits worth a start.
		q.Price = (next + last + 1) / 2
	}
	// A quota that is held back for hours that never come is lost, so an uncertain price shrinks.
	if q.Price > 0 && o.forecastError > 0 {
		q.Price = workload.MulDiv(q.Price, q.Price, q.Price+o.forecastError/errorDivisor, workload.Up)
		return q
	}
	sure, all := d.draw(&o.spans[0], last, charges), d.draw(&o.spans[0], last-1, charges)
	if all > sure {
		fits := need(last)
		q.Shared, q.Watts = true, shareOut(sure, all, left-fits, need(last-1)-fits)
	}
	return q
}

// shareOut returns the present span's amount, between sure and all, if the spans at the last price ask for more than
// is left. Each of them gets the same part.
func shareOut(sure, all, left, asked int64) int64 {
	return sure + workload.MulDiv(all-sure, left, asked, workload.Down)
}

// errorDivisor lets a price give way by up to a quarter of the forecast's error.
const errorDivisor = 4

// marginBelow is the greatest margin of any use in any span that lies below a price, or 0.
func (o Outcomes) marginBelow(d Demand, price int64) int64 {
	best := int64(0)
	for i := range o.spans {
		s := &o.spans[i]
		if n := d.countPaying(s, price-1); n < len(d.worth) && !s.Banned {
			best = max(best, s.margin(d.worth[n]))
		}
		if m := d.jobs.Worth - s.Price; d.jobs.Watts > 0 && m < price {
			best = max(best, m)
		}
	}
	return best
}
