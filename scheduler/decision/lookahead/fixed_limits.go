package lookahead

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/sluice-project/sluice/workload"
)

// Unlimited stands for the watts or watt-hours of a limit that does not exist.
const Unlimited = math.MaxInt64

// FixedLimits returns, for each charge, the watts of mining that pay in its hours if one limit holds for the whole
// period. The limits and the charges' lines count from the idle draw. quotaWh is the energy that miners may use.
func (o Outcomes) FixedLimits(d Demand, charges []Charge, quotaWh int64) []int64 {
	curves := o.durationCurves()
	limits, usedWh := curves.limits(d, charges, 0)
	if usedWh > quotaWh {
		price := searchMin(1, 2*maxWorth, func(price int64) bool {
			_, wh := curves.limits(d, charges, price)
			return wh <= quotaWh
		})
		low, lowWh := curves.limits(d, charges, price)
		high, highWh := curves.limits(d, charges, price-1)
		for i := range limits {
			limits[i] = shareOut(low[i], high[i], quotaWh-lowWh, max(highWh-lowWh, 1))
		}
	}
	for i, watts := range limits {
		if watts >= d.summed[len(d.worth)] {
			limits[i] = Unlimited
		}
	}
	return limits
}

// durationCurve holds the time with one cap and one set of charges, the cheapest first.
type durationCurve struct {
	metered ChargeSet
	cap     int64
	prices  []int64
	// seconds[i] is the time at the first i prices, and cost[i] the micro-units that a kW costs in it.
	seconds, cost []int64
}

type durationCurves []durationCurve

func (o Outcomes) durationCurves() (curves durationCurves) {
	spans := slices.DeleteFunc(slices.Clone(o.spans), func(s Span) bool { return s.Banned })
	slices.SortFunc(spans, func(a, b Span) int { return cmp.Compare(a.Price, b.Price) })
	for _, s := range spans {
		i := slices.IndexFunc(curves, func(c durationCurve) bool { return c.metered == s.Metered && c.cap == s.Cap })
		if i < 0 {
			i = len(curves)
			curves = append(curves, durationCurve{metered: s.Metered, cap: s.Cap, seconds: []int64{0}, cost: []int64{0}})
		}
		c := &curves[i]
		c.seconds = append(c.seconds, c.seconds[len(c.prices)]+s.Seconds)
		c.cost = append(c.cost, c.cost[len(c.prices)]+s.Price*s.Seconds/hour)
		c.prices = append(c.prices, s.Price)
	}
	return curves
}

// limits returns the limits that pay if each kWh costs a quota's price more, and the energy that miners then use.
func (curves durationCurves) limits(d Demand, charges []Charge, quota int64) (limits []int64, usedWh int64) {
	edges := slices.Clone(d.summed) // All watts between two edges have the same worth and the same charges.
	for _, c := range charges {
		free := min(c.Line, d.summed[len(d.worth)])
		limits = append(limits, free)
		edges = append(edges, free)
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	for at, top := range edges[1:] {
		bottom := edges[at]
		worth, _ := d.worthAt(d.idle + bottom)
		paid, seconds := curves.bestCharges(Rise{Charges: charges, Line: bottom, Quota: quota}, worth, d.idle+bottom)
		usedWh += workload.MulDiv(top-bottom, seconds, hour, workload.Down)
		for i := range limits {
			if paid.Has(i) {
				limits[i] = top
			}
		}
	}
	return limits, usedWh
}

// bestCharges returns the charges with which a kW above a site's draw nets most, and how long it then runs.
func (curves durationCurves) bestCharges(r Rise, worth, draw int64) (best ChargeSet, runs int64) {
	due, most := r.Due(), int64(math.MinInt64)
	worth -= r.Quota
	for paid := due; ; paid = (paid - 1) & due {
		var net, seconds int64
		for _, c := range curves {
			if c.metered&due&^paid == 0 && (c.cap < 0 || c.cap > draw) {
				n := sort.Search(len(c.prices), func(i int) bool { return c.prices[i] >= worth })
				net += worth*c.seconds[n]/hour - c.cost[n]
				seconds += c.seconds[n]
			}
		}
		for i, c := range r.Charges {
			if paid.Has(i) {
				net = workload.AddClamped(net, -c.MicroPerKW)
			}
		}
		if net >= most {
			best, runs, most = paid, seconds, net
		}
		if paid == 0 {
			return best, runs
		}
	}
}
