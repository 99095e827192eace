package solve

import (
	"math"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

const (
	seatDevices = 2500 // largest fleet whose plans are searched by whole classes
	seatRounds  = 8
	seatUnit    = 5000 // table entries in one unit of Budget.Moves
	seatEach    = 12   // units per device of the fleet, at most
	contractPPM = 900_000

	// An offer's reduced value may be so far below that of its job's best: a share
	// of the gap, and no less than so much of the turnover.
	regretGap = 20
	regretPPM = 300
)

// regrets are the multiples of that distance, round by round: mostly near the
// relaxation, now and then far from it.
var regrets = [...]float64{1, 3, 1, 10}

// reseat looks for better plans by seating whole classes, round after round from
// the best plan so far at the prices of its mining. A warm round, whose plan was
// found so before, gets a sixth of the work.
func (l *ladder) reseat() {
	in := l.in
	moves, rounds := min(l.b.Moves, seatEach*in.total), seatRounds
	if l.w != nil && !l.dived {
		moves, rounds = moves/6, 2
	}
	lead, price := l.leads()
	r := newRemining(l)
	rng := splitmix(1)
	for i := range rounds {
		s, ok := r.best(l.s)
		l.offer(s)
		if !ok || l.gap() <= 0 {
			return
		}
		most := math.Max(float64(int64(l.x.value)-l.value())/regretGap, float64(in.turnover(l.s))*regretPPM/decide.PPM)
		h := newSeating(l.s, r.x.g, lead, price)
		h.choose(float64(most * regrets[i%len(regrets)]))
		h.run(moves*seatUnit/int64(rounds), &rng)
		l.work.Moves += h.work / seatUnit
		t, _ := r.best(l.seated(h, r.x.g))
		l.offer(t)
	}
}

// leads are the offers' reduced values at the prices of the relaxation, and what
// it asks for a device of each tenant's contract: a little less, since gangs do
// not use a contract to its last device.
func (l *ladder) leads() (lead []float64, price []int64) {
	in, g := l.in, l.g
	g.restore()
	g.sweep(0)
	lead, price = make([]float64, len(in.p.Offers)), make([]int64, in.p.Tenants)
	for j, job := range in.p.Jobs {
		t := g.tenantPrice(j)
		price[job.Tenant] = int64(t / decide.PPM * contractPPM)
		for f := in.offLo[j]; f < in.offLo[j+1]; f++ {
			lead[f] = math.Inf(-1)
			if in.usable[f] {
				lead[f] = g.offerRC(f, t, job.Current) - float64(in.out[j])
			}
		}
	}
	return lead, price
}

// seated makes a plan of a seating: its jobs as far as all limits allow, then
// mining at the prices that the search saw.
func (l *ladder) seated(h *seating, g *pricer) *state {
	t := newState(l.in)
	t.promises()
	for j, f := range h.at {
		if f != decide.None && t.offer[j] == decide.None && t.fits(f) && !t.breaksCeiling(f) {
			t.setOffer(j, f)
		}
	}
	t.fillFloors()
	g.sweep(0)
	t.mineAll(g)
	return t
}
