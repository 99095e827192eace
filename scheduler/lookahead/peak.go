package lookahead

import (
	"sort"

	"github.com/sluice-project/sluice/workload"
)

// yieldOptimism is how much more than today mining may earn in hours without a published price.
const yieldOptimism = workload.One / 10

// peakEarnings returns what one kW above the line earns with a use of that worth, over the metered hours in which
// the use would run. The unit is micro-units per hour times seconds. quota is added to the price of every kWh.
// Guessed hours get the benefit of the doubt: holding back a kW that barely misses its charge saves next to
// nothing, and loses much if prices fall.
func (o Outcomes) peakEarnings(worth, quota, line int64) (sum int64) {
	hope := yieldOptimism.Of(worth, workload.Down) + o.forecastError/errorDivisor
	for i := range o.spans {
		s := &o.spans[i]
		// Under a present ban only jobs want power, and no ban stops them.
		if s.Metered && (!s.Banned || o.spans[0].Banned) && (s.Cap < 0 || s.Cap > line) {
			margin := s.margin(worth) - quota
			if s.Guessed {
				margin += hope
			}
			sum += max(margin, 0) * s.Seconds
		}
	}
	return sum
}

// Peak is the least that a kWh must be worth for one more kW above the line to earn its charge.
func (o Outcomes) Peak(microPerKW, quota, line int64) (worth int64) {
	if len(o.spans) == 0 {
		return maxWorth
	}
	charge := workload.MulDiv(microPerKW, hour, 1, workload.Up)
	pays := func(worth int64) bool { return o.peakEarnings(worth, quota, line) >= charge }
	high := int64(1 << 18)
	for high < maxWorth && !pays(high) {
		high *= 4
	}
	return searchMin(0, min(high, maxWorth), pays)
}

// Line is the highest draw that earns its charge. Each demand stands for an equal share of the time,
// so a kW that only the busiest hours of jobs need earns in those alone. loses is the part of its
// charge that the next kW would not earn, above that draw and the line so far.
func (o Outcomes) Line(demands []Demand, microPerKW, quota, line int64) (watts, loses int64) {
	earned := map[int64]int64{} // The key is the worth.
	next := func(watts int64) (micro int64) {
		for i := range demands {
			if worth, some := demands[i].worthAt(watts); some {
				if _, known := earned[worth]; !known {
					earned[worth] = o.peakEarnings(worth, quota, line) / hour
				}
				micro += earned[worth]
			}
		}
		return micro / int64(len(demands))
	}
	most := line
	for i := range demands {
		most = max(most, demands[i].Above(0))
	}
	watts = searchMin(0, most, func(watts int64) bool { return next(watts) < microPerKW })
	return watts, max(microPerKW-next(max(watts, line)), 0)
}

// worthAt returns the worth of the use that gets the next watt above a draw, where the best uses go first.
func (d *Demand) worthAt(watts int64) (worth int64, some bool) {
	if watts -= d.idle; watts < 0 {
		return maxWorth, true
	}
	better := sort.Search(len(d.worth), func(i int) bool { return d.worth[i] <= d.jobs.Worth })
	if watts >= d.summed[better] {
		if watts -= d.jobs.Watts; watts < d.summed[better] {
			return d.jobs.Worth, true
		}
	}
	if i := sort.Search(len(d.worth), func(i int) bool { return d.summed[i+1] > watts }); i < len(d.worth) {
		return d.worth[i], true
	}
	return 0, false
}

// BestMining is the worth of a kWh of the best way to mine.
func (d *Demand) BestMining() int64 {
	if len(d.worth) == 0 {
		return 0
	}
	return d.worth[0]
}
