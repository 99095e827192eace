package lookahead

import (
	"math"
	"sort"

	"github.com/sluice-project/sluice/workload"
)

// Charge is a demand charge. Each kW above the watts of Line costs MicroPerKW.
type Charge struct{ Line, MicroPerKW int64 }

// ChargeSet has one bit for each charge of a list.
type ChargeSet uint8

// MaxCharges is the size of the largest ChargeSet.
const MaxCharges = 8

// Has reports whether the set holds the charge with an index.
func (s ChargeSet) Has(i int) bool { return s>>i&1 != 0 }

// Rise is one more kW above the watts of Line, at a time that counts for the charges in Metered. Quota is
// added to the price of every kWh.
type Rise struct {
	Charges     []Charge
	Metered     ChargeSet
	Line, Quota int64
}

// Due returns the charges that the kW would raise in their hours.
func (r Rise) Due() (due ChargeSet) {
	for i, c := range r.Charges {
		if c.Line <= r.Line {
			due |= 1 << i
		}
	}
	return due
}

// surplus returns what the rise earns beyond its charges, given the earnings of the hours under each set of
// charges. A kW runs in an hour only if it pays all of that hour's charges. The result therefore compares the
// best choice of charges that allows the rise with the best that does not.
func (r Rise) surplus(earned []int64) int64 {
	due := r.Due()
	with, without := int64(math.MinInt64), int64(0)
	for paid := due; paid != 0; paid = (paid - 1) & due {
		var net int64
		for hours := paid; hours != 0; hours = (hours - 1) & paid {
			net += earned[hours]
		}
		for i, c := range r.Charges {
			if paid.Has(i) {
				net = workload.AddClamped(net, -c.MicroPerKW)
			}
		}
		if r.Metered&due&^paid == 0 {
			with = max(with, net)
		} else {
			without = max(without, net)
		}
	}
	return workload.AddClamped(with, -without)
}

// earnings returns the micro-units that the kW earns with a use of that worth, by the set of charges that are due
// in its hours.
func (o Outcomes) earnings(r Rise, worth int64) []int64 {
	due := r.Due()
	earned := make([]int64, int(due)+1)
	for i := range o.spans {
		s := &o.spans[i]
		// Under a present ban only jobs want power, and no ban stops them.
		if (!s.Banned || o.spans[0].Banned) && (s.Cap < 0 || s.Cap > r.Line) {
			earned[s.Metered&due] += max(s.margin(worth)-r.Quota, 0) * s.Seconds
		}
	}
	for i := range earned {
		earned[i] /= hour
	}
	return earned
}

// Peak is the least that a kWh must be worth for a rise to earn its charges.
func (o Outcomes) Peak(r Rise) (worth int64) {
	pays := func(worth int64) bool { return r.surplus(o.earnings(r, worth)) >= 0 }
	high := int64(1 << 18)
	for high < maxWorth && !pays(high) {
		high *= 4
	}
	return searchMin(0, min(high, maxWorth), pays)
}

// Line is the highest draw that earns the charges of a rise. Each demand stands for an equal share of the time,
// so a kW that only the busiest hours of jobs need earns in those alone. loses is the part of its
// charges that the next kW would not earn, above that draw and the line so far.
func (o Outcomes) Line(demands []Demand, r Rise) (watts, loses int64) {
	byWorth := map[int64][]int64{}
	surplus := func(watts int64) int64 {
		mean := make([]int64, int(r.Due())+1)
		for i := range demands {
			worth, some := demands[i].worthAt(watts)
			if !some {
				continue
			}
			if byWorth[worth] == nil {
				byWorth[worth] = o.earnings(r, worth)
			}
			for set, micro := range byWorth[worth] {
				mean[set] += micro
			}
		}
		for set := range mean {
			mean[set] /= int64(len(demands))
		}
		return r.surplus(mean)
	}
	most := r.Line
	for i := range demands {
		most = max(most, demands[i].Above(0))
	}
	watts = searchMin(0, most, func(watts int64) bool { return surplus(watts) < 0 })
	return watts, max(-surplus(max(watts, r.Line)), 0)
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
