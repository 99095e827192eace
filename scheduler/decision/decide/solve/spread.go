package solve

import (
	"cmp"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

const (
	spreadRounds = 6 // how often jobs are offered what the others left
	spreadOffers = 4 // better places of a job that are tried in one round
)

// mover is a job that would do better elsewhere.
type mover struct {
	job    int
	gain   float64 // of the best offer, per device
	n      int
	offers [spreadOffers]scored
}

// spread moves and widens jobs into classes that posted prices expect to be full
// of jobs and that are not. At those prices many offers of a job are as good as
// one another, and an order of jobs picks among them blindly: one class is
// sought by too many and the next is left to mining, at a tenth of its price
// perhaps. Here a device without a job costs what mining would pay for it, so
// every move is a gain by itself, and nobody leaves a class for the sake of a
// price that nobody would pay. Rooms that open are on offer in the next round.
// The state holds no mining yet but what is promised.
func (s *state) spread(g *pricer) {
	in, p := s.in, s.in.p
	posted := g.price
	g.price = in.parts(slices.Clone(posted.all))
	clear(g.price.place)
	for c, x := range posted.class {
		g.price.class[c] = math.Min(x, g.floor[c])
	}
	g.priceKinds()
	open := make([]kindPrice, len(g.kinds))
	if g.movers == nil {
		g.movers = make([]mover, len(p.Jobs))
	}
	for range spreadRounds {
		for k := range open {
			open[k] = g.kinds[k]
			if x := &in.kinds[k]; k == 0 || x.span == nil && x.width > s.in.awake[x.class]-s.usedC[x.class] {
				open[k].fixed = math.Inf(1)
			}
		}
		in.eachJob(len(p.Jobs), func(from, to int) {
			for j := from; j < to; j++ {
				g.movers[j] = s.better(g, j, open)
			}
		})
		list := slices.DeleteFunc(g.movers, func(m mover) bool { return m.n == 0 })
		slices.SortFunc(list, func(a, b mover) int { return cmp.Or(cmp.Compare(b.gain, a.gain), cmp.Compare(a.job, b.job)) })
		moved := false
		for i := range list {
			moved = s.move(&list[i]) || moved
		}
		if !moved {
			break
		}
	}
	g.price = posted
	g.priceKinds()
}

// better lists the offers of job j that pay more than what it does now, at the
// prices of kinds in open; the others cost infinitely much.
func (s *state) better(g *pricer, j int, open []kindPrice) (m mover) {
	in := s.in
	m.job = j
	if in.must[j] {
		return m
	}
	current, tenant, now := in.p.Jobs[j].Current, g.tenantPrice(j), float64(in.out[j])
	lo, hi := in.offLo[j], in.offLo[j+1]
	at := s.offer[j]
	if at != decide.None {
		now = g.offerRC(at, tenant, current)
		// Its own class has the room that it takes now. Offers of one class mostly
		// stand side by side.
		x := &in.kinds[in.kind[at]]
		free := in.awake[x.class] - s.usedC[x.class] + x.width
		for f := max(lo, at-2); f < min(hi, at+3); f++ {
			if y := &in.kinds[in.kind[f]]; f != at && y.class == x.class && y.width <= free {
				m.note(f, g.offerRC(f, tenant, current)-now)
			}
		}
	}
	value, offW, kinds := in.value[lo:hi], in.offW[lo:hi], in.kind[lo:hi]
	offW, kinds = offW[:len(value)], kinds[:len(value)]
	for i, v := range value {
		k := &open[kinds[i]]
		rc := float64(v) - k.fixed - float64(k.width*tenant) - float64(float64(offW[i])*k.watt)
		if f := lo + i; rc > now && f != at {
			if in.wide != nil || f == current {
				rc = g.offerRC(f, tenant, current)
			}
			m.note(f, rc-now)
		}
	}
	if m.n > 0 {
		m.gain = m.offers[0].v / float64(in.kinds[in.kind[m.offers[0].f]].width)
	}
	return m
}

// note keeps the best offers, best first.
func (m *mover) note(f int, v float64) {
	if !(v > 0) || m.n == spreadOffers && v <= m.offers[m.n-1].v {
		return
	}
	if m.n < spreadOffers {
		m.n++
	}
	i := m.n - 1
	for ; i > 0 && m.offers[i-1].v < v; i-- {
		m.offers[i] = m.offers[i-1]
	}
	m.offers[i] = scored{f, v}
}

// move takes the first of a job's better offers that still fits.
func (s *state) move(m *mover) bool {
	was := s.offer[m.job]
	for _, o := range m.offers[:m.n] {
		k := &s.in.kinds[s.in.kind[o.f]]
		if was == decide.None && !s.holds(o.f) || was != decide.None && k.span == nil && s.in.segmentIn(was, k.class) == decide.None &&
			s.usedC[k.class]+k.width > s.in.awake[k.class] {
			continue // cheaper than to step aside for it
		}
		if was != decide.None {
			s.put(m.job, decide.None)
		}
		if s.fits(o.f) && !s.breaksCeiling(o.f) && (was == decide.None || !s.leavesFloor(was, o.f)) {
			s.put(m.job, o.f)
			return true
		}
		if was != decide.None {
			s.put(m.job, was)
		}
	}
	return false
}

// leavesFloor tells whether a job that goes from one offer to another leaves a
// target behind that is missed for it. It has been taken off the first already.
func (s *state) leavesFloor(from, to int) bool {
	in := s.in
	for _, r := range in.rowsOf(from) {
		now := s.act[r]
		if slices.Contains(in.rowsOf(to), r) {
			now += in.offerRow(r, to)
		}
		if now < 0 && now < s.act[r]+in.offerRow(r, from) {
			return true
		}
	}
	return false
}
