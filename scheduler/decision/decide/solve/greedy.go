package solve

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// greedy turns prices into a plan: promises first, then the jobs that pay most
// above the posted prices, then what floors still miss, then mining.
func greedy(in *instance, g *pricer, order []candidate) *state {
	s := newState(in)
	s.promises()
	s.complete(g, order)
	return s
}

// spreadGreedy is greedy with a second look at where the jobs went.
func spreadGreedy(in *instance, g *pricer, order []candidate) *state {
	s := newState(in)
	s.promises()
	s.admit(order)
	s.spread(g)
	s.fillFloors()
	s.mineAll(g)
	return s
}

// complete lets the jobs in that still fit, then mining.
func (s *state) complete(g *pricer, order []candidate) {
	s.admit(order)
	s.fillFloors()
	s.mineAll(g)
}

func (s *state) admit(order []candidate) {
	for _, c := range order {
		if s.offer[c.job] == decide.None {
			s.tryOffers(c.job, c.offers)
		}
	}
}

// promises places what must stay: locked miners and held jobs.
func (s *state) promises() {
	for j, must := range s.in.must {
		if must {
			s.setOffer(j, s.in.p.Jobs[j].Current)
		}
	}
	for k, n := range s.in.lock {
		s.addCell(k, n)
	}
}

type candidate struct {
	job    int
	rank   float64 // surplus per device at the posted prices
	offers []int   // by falling surplus
	near   int     // leading offers that the prices cannot tell apart
}

// candidates lists the jobs whose best offer pays at the prices, best first.
// An offer that the late sweeps kept choosing is close to the relaxed optimum,
// so it leads.
//
// lead multiplies the rank of gangs of 16 and more, which find room only while
// classes are empty; how much that is worth differs from fleet to fleet.
func (g *pricer) candidates(lead float64) []candidate {
	in, p := g.in, g.in.p
	g.restore()
	g.sweep(0)
	out := make([]candidate, len(p.Jobs))
	in.eachJob(len(out), func(from, to int) {
		var arena []int
		for j := from; j < to; j++ {
			if !in.must[j] {
				out[j], arena = g.candidate(j, lead, arena)
			}
		}
	})
	out = slices.DeleteFunc(out, func(c candidate) bool { return c.offers == nil })
	slices.SortFunc(out, func(a, b candidate) int {
		if order := cmp.Compare(b.rank, a.rank); order != 0 {
			return order
		}
		return cmp.Or(cmp.Compare(p.Jobs[b.job].Priority, p.Jobs[a.job].Priority), a.job-b.job)
	})
	return out
}

// candidate is job j with its leading offers, which it appends to arena; without any where none pays.
func (g *pricer) candidate(j int, lead float64, arena []int) (candidate, []int) {
	in := g.in
	var top [leadOffers]scored
	n := g.leading(j, &top)
	if n == 0 {
		return candidate{}, arena
	}
	if cap(arena)-len(arena) < n {
		arena = make([]int, 0, 4096)
	}
	from, width := len(arena), in.kinds[in.kind[top[0].f]].width
	c := candidate{job: j, rank: top[0].v / float64(width)}
	for i, x := range top[:n] {
		arena = append(arena, x.f)
		k := &in.kinds[in.kind[x.f]]
		if i == c.near && c.rank-x.v/float64(k.width) <= float64(0.05*g.scale.class[k.class]) {
			c.near++
		}
	}
	c.offers = arena[from:len(arena):len(arena)]
	if width >= 16 {
		c.rank = float64(c.rank * lead)
	}
	return c, arena
}

// leadOffers is how many offers of a job the heuristics look at.
const leadOffers = 16

type scored struct {
	f int
	v float64
}

// leading puts the offers of job j that pay at the prices of the last sweep, or
// nearly, into top, best first, and returns their number.
func (g *pricer) leading(j int, top *[leadOffers]scored) int {
	in := g.in
	current := in.p.Jobs[j].Current
	tenant, out, n := g.tenantPrice(j), float64(in.out[j]), 0
	for f := in.offLo[j]; f < in.offLo[j+1]; f++ {
		k := in.kind[f]
		rc := g.offerRC(f, tenant, current) - out
		slack := g.slackK[k]
		if !(rc+slack >= 0) && g.chosen[f] == 0 {
			continue
		}
		if !in.usable[f] {
			continue
		}
		v := rc + float64(2*slack*float64(g.chosen[f]))
		if n == leadOffers && !(v > top[n-1].v) {
			continue
		}
		if n < leadOffers {
			n++
		}
		i := n - 1
		for ; i > 0 && top[i-1].v < v; i-- {
			top[i] = top[i-1]
		}
		top[i] = scored{f, v}
	}
	return n
}

// tryOffers puts job j on the first offer that fits and pays or is needed.
func (s *state) tryOffers(j int, offers []int) bool {
	for _, f := range offers {
		if s.fits(f) && !s.breaksCeiling(f) {
			s.put(j, f)
			return true
		}
	}
	return false
}

// breaksCeiling: an AI ceiling in owned devices, or on an amount, cannot be repaired by mining.
func (s *state) breaksCeiling(f int) bool {
	for _, r := range s.in.rowsOf(f) {
		row := &s.in.p.Rows[r]
		fixed := row.Measure == decide.MeasureOwned || row.Kind == decide.RowAmount && s.in.offerRow(r, f) < 0
		if row.Sense == decide.AtMost && fixed && s.act[r]+s.in.offerRow(r, f) < 0 {
			return true
		}
	}
	return false
}

// fillFloors admits jobs at a loss while a floor is missed, strongest tier
// first, cheapest loss per unit of share first.
func (s *state) fillFloors() {
	in, p := s.in, s.in.p
	for t := range in.tiers {
		for r := range in.rows {
			cr := &in.rows[r]
			if !cr.soft || cr.tier != t || s.act[r] >= 0 || cr.coin != decide.None || p.Rows[r].Sense != decide.AtLeast {
				continue
			}
			type entry struct {
				f int
				v float64
			}
			var list []entry
			mines := in.bestMining()
			for f, o := range p.Offers {
				if s.offer[o.Job] == decide.None && in.usable[f] && slices.Contains(in.rowsOf(f), r) && in.offerRow(r, f) > 0 {
					// The loss is against what the devices would mine.
					loss := float64(in.value[f])
					for seg := range in.segmentsOf(f) {
						loss -= float64(float64(in.segment(seg).Width) * float64(mines[in.segment(seg).Class]))
					}
					list = append(list, entry{f, loss / float64(max(1, in.offerRow(r, f)))})
				}
			}
			slices.SortStableFunc(list, func(a, b entry) int { return cmp.Compare(b.v, a.v) })
			for _, e := range list {
				if s.act[r] >= 0 {
					break
				}
				if s.offer[p.Offers[e.f].Job] == decide.None && s.fits(e.f) && !s.breaksCeiling(e.f) {
					s.setOffer(p.Offers[e.f].Job, e.f)
				}
			}
		}
	}
}

// bestMining is what a device of each class is worth on its best open cell, 0
// where parking is better.
func (in *instance) bestMining() []int64 {
	best := make([]int64, len(in.p.Classes))
	for k, m := range in.p.Mining {
		if in.limit[k] > 0 {
			best[m.Class] = max(best[m.Class], in.keep[k])
		}
	}
	return best
}
