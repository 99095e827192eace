package solve

import (
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// smallFleet is the most devices for which an exhaustive search is tried, though not claimed as a proof.
const smallFleet = 40

// searchSmallFleet looks for a plan that comes nearer to the targets. Under a cap that may take an exchange of several
// devices, such as three small miners for two large ones, which neither rounding nor single changes find. Where gangs
// span classes it also looks for profit, as seating and packs cannot move them.
func (l *ladder) searchSmallFleet() {
	switch {
	case l.mayMissLess():
		l.searchPlans(l.b.Nodes, l.in.spans == nil)
	case l.in.spans != nil:
		l.searchPlans(l.b.Nodes/8, false)
	default:
		l.searchMiners()
	}
	if l.in.spans == nil && anyPositive(l.s.shorts()) && slices.Contains(l.s.offer, decide.None) {
		l.searchPlans(l.b.Nodes/32, false) // A missed target distorts the prices by which single changes choose a job's class.
	}
}

// searchPlans tries all places of the jobs with all mixes of miners, for at most so many steps.
func (l *ladder) searchPlans(budget int64, targetsOnly bool) {
	e := newSearcher(l.s, budget)
	e.shortBound, e.targetsOnly = newShortBound(l.in, e.jobs), targetsOnly
	e.job(0)
	l.work.Nodes += budget - max(0, e.nodes)
	if !e.done && !slices.Equal(e.short, l.s.shorts()) { // The search ended before it had found the most profit.
		l.work.Moves += improve(e.best, l.g.candidates(1), l.b.Moves/16)
	}
	l.offer(e.best)
}

// searchMiners tries all mixes of miners beside the plan's jobs, if a cap keeps out one that would pay. Filling by value
// per watt may leave nearly a miner's power unused, which is several percent of a small fleet's profit.
func (l *ladder) searchMiners() {
	if !l.s.capKeepsMinerOut() {
		return
	}
	budget := l.b.Nodes / 32
	e := newSearcher(l.s, budget)
	for j, f := range l.s.offer {
		if f != decide.None {
			e.s.setOffer(j, f)
		}
	}
	e.class(0)
	l.work.Nodes += budget - max(0, e.nodes)
	l.offer(e.best)
}

func (s *state) capKeepsMinerOut() bool {
	for k, m := range s.in.p.Mining {
		exceeds := func(z int) bool { return s.usedW[z]+s.in.cellW[k] > s.in.capZ[z] }
		if gain, _ := s.next(k); gain > 0 && s.gives(m.Class, park) && slices.ContainsFunc(s.in.above[m.Class], exceeds) {
			return true
		}
	}
	return false
}

// mayMissLess reports whether the plan misses more of a tier than its program proves necessary.
func (l *ladder) mayMissLess() bool {
	shorts := l.s.shorts()
	for t, short := range shorts {
		if short > 0 && (l.tiers == nil || l.tiers[t] == nil || l.free.leastMissed(t, l.tiers[t], shorts) < short) {
			return true
		}
	}
	return false
}

// shortBound bounds from below what any completion of a partial plan misses of each tier.
type shortBound struct {
	rows  []rowYield
	tiers []int64 // tiers and zones are scratch space.
	zones []zoneYield
}

// rowYield is the most that miners and jobs can add to one soft row.
type rowYield struct {
	row         int
	step        int64        // Every coefficient is a multiple of step.
	mining, all []classYield // These are indexed by class; all covers jobs too.
	laterJobs   []int64      // This is the most that the jobs from each position of the search on can add.
}

// classYield holds the best rates among the columns of a class that add to a row.
type classYield struct{ perDevice, perWatt float64 }

type zoneYield struct{ sum, perWatt float64 }

func (y *classYield) include(coefficient, devices, watts int64) {
	if coefficient > 0 {
		y.perDevice = max(y.perDevice, float64(coefficient)/float64(devices))
		y.perWatt = max(y.perWatt, float64(coefficient)/float64(watts)) // No cap limits a column without watts.
	}
}

func newShortBound(in *instance, jobs []int) *shortBound {
	b := &shortBound{tiers: make([]int64, len(in.tiers)), zones: make([]zoneYield, len(in.p.Zones))}
	for r := range in.rows {
		if in.rows[r].soft {
			b.rows = append(b.rows, newRowYield(in, r, jobs))
		}
	}
	return b
}

func newRowYield(in *instance, r int, jobs []int) rowYield {
	y := rowYield{row: r, mining: make([]classYield, len(in.p.Classes)), laterJobs: make([]int64, len(jobs)+1)}
	for k, m := range in.p.Mining {
		if in.limit[k] > 0 && (in.rows[r].coin != decide.None || slices.Contains(in.scope[m.Class], r)) {
			y.mining[m.Class].include(in.cellRow(r, k), 1, in.cellW[k])
			y.step = gcd(y.step, in.cellRow(r, k))
		}
	}
	y.all = slices.Clone(y.mining)
	for i, j := range slices.Backward(jobs) {
		var best int64
		for f := in.offLo[j]; f < in.offLo[j+1]; f++ {
			if !in.usable[f] || !slices.Contains(in.rowsOf(f), r) {
				continue
			}
			best = max(best, in.offerRow(r, f))
			y.step = gcd(y.step, in.offerRow(r, f))
			for seg := range in.segmentsOf(f) {
				if o := in.segment(seg); slices.Contains(in.scope[o.Class], r) {
					y.all[o.Class].include(in.offerRow(r, seg), o.Width, in.offW[seg])
				}
			}
		}
		y.laterJobs[i] = y.laterJobs[i+1] + best
	}
	y.step = max(1, y.step)
	return y
}

func gcd(a, b int64) int64 {
	for b != 0 {
		a, b = b, a%b
	}
	return max(a, -a)
}

// at returns the bound while the jobs from position job on, and the miners from class on, are open. The next call
// overwrites it.
func (b *shortBound) at(s *state, job, class int) []int64 {
	clear(b.tiers)
	for i := range b.rows {
		y := &b.rows[i]
		if s.act[y.row] >= 0 {
			continue
		}
		gain := b.capacity(s, y.mining, class)
		if y.laterJobs[job] > 0 {
			gain = min(gain+y.laterJobs[job], b.capacity(s, y.all, class))
		}
		gain -= gain % y.step
		b.tiers[s.in.rows[y.row].tier] += max(0, -s.act[y.row]-gain)
	}
	return b.tiers
}

// capacity is the most that the free devices of the classes from the given one on can add under their caps.
func (b *shortBound) capacity(s *state, yields []classYield, from int) int64 {
	in := s.in
	clear(b.zones)
	for c := from; c < len(yields); c++ {
		if free := in.awake[c] - s.usedC[c]; free > 0 {
			b.zones[in.p.Classes[c].Zone].add(float64(float64(free)*yields[c].perDevice), yields[c].perWatt)
		}
	}
	var total float64
	for z, y := range slices.Backward(b.zones) { // A zone comes after its parent.
		if in.capZ[z] >= 0 && !math.IsInf(y.perWatt, 1) {
			y.sum = min(y.sum, float64(float64(in.capZ[z]-s.usedW[z])*y.perWatt))
		}
		if parent := in.p.Zones[z].Parent; parent != decide.None {
			b.zones[parent].add(y.sum, y.perWatt)
		} else {
			total += y.sum
		}
	}
	return int64(min(total*(1+doubt), 1<<62))
}

func (y *zoneYield) add(sum, perWatt float64) {
	y.sum += sum
	y.perWatt = max(y.perWatt, perWatt)
}
