package solve

import (
	"cmp"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// seating is jobs on classes at posted prices: what local search moves about. A
// class is seated as a whole: of the jobs that wait, those it runs and those
// that other classes run, it takes the set that earns most beside what its
// devices would mine (seat).
//
// Prices stand for all that couples classes except contracts, which are kept, so
// a trial costs no sum over rows and thousands are made in the time of one
// linear program. What a seating is worth in the end is for remining to say.
type seating struct {
	in    *instance
	gain  []int64   // per offer: what it earns above not running
	lead  []float64 // per offer: the same less what the relaxation asks for all it takes
	rest  [][]int64 // per class: what mining earns on so many devices
	cands [][]int   // per class: offers that may run, those of a job side by side
	price []int64   // per tenant: what a device of its contract is worth to its jobs

	at    []int   // per job: its offer, or None
	runs  [][]int // per class: segments
	slots slots   // of runs
	room  []int64 // left, per class
	place []int64 // left, per place row
	quota []int64 // left, per tenant
	watts []int64 // used by jobs, per zone
	value int64
	spare int64    // what is left of the contracts, at their prices
	log   []change // of jobs, for back

	// priced counts contracts at their price while classes are seated: jobs that
	// waste a contract then give way to those that use it well.
	priced bool
	noise  *splitmix // where gains are to be seen blurred
	work   int64     // entries of tables and steps of searches

	set   seatSet
	queue []int // classes to look at
	due   []bool
}

// newSeating seats the jobs of a plan. It takes the prices of watts, targets and
// moves from g, whose other prices it clears: devices are worth here what they
// would mine.
func newSeating(s *state, g *pricer, lead []float64, price []int64) *seating {
	in, p := s.in, s.in.p
	nC := len(p.Classes)
	h := &seating{in: in, lead: lead, price: price, gain: make([]int64, len(p.Offers)), rest: make([][]int64, nC), cands: make([][]int, nC),
		place: make([]int64, len(in.places)), quota: make([]int64, p.Tenants), room: make([]int64, nC), watts: make([]int64, len(p.Zones)),
		at: make([]int, len(p.Jobs)), runs: make([][]int, nC), slots: make(slots, len(in.kind)), due: make([]bool, nC)}
	clear(g.price.class)
	clear(g.price.place)
	for r, pr := range p.Rows {
		if pr.Kind == decide.RowTenant {
			g.price.row[r] = 0
		}
	}
	g.sweep(0)
	for c := range p.Classes {
		h.room[c] = in.awake[c]
	}
	for k, n := range in.lock {
		h.room[p.Mining[k].Class] -= n
	}
	for c := range p.Classes {
		h.rest[c] = h.mines(c, g)
		h.value += h.earns(c, h.room[c])
	}
	for i, r := range in.places {
		h.place[i] = r.limit
	}
	for t, rows := range in.tenRow {
		h.quota[t] = decide.MaxScalar
		for _, r := range rows {
			h.quota[t] = min(h.quota[t], p.Rows[r].Limit)
		}
	}
	for f, o := range p.Offers {
		if in.usable[f] {
			v := g.offerRC(f, 0, p.Jobs[o.Job].Current) - float64(in.out[o.Job]) + float64(g.price.class[o.Class]*float64(o.Width))
			h.gain[f] = int64(math.Max(-decide.MaxScalar, math.Min(decide.MaxScalar, v)))
		}
	}
	for j := range h.at {
		h.at[j] = decide.None
	}
	for j, f := range s.offer {
		if f != decide.None {
			h.move(j, f)
		}
	}
	h.log = h.log[:0]
	return h
}

// mines works out what the devices of a class earn that no job has; those that
// stay on an option come first where they earn more.
func (h *seating) mines(c int, g *pricer) []int64 {
	in := h.in
	type piece struct {
		n int64
		v float64
	}
	list := []piece{{math.MaxInt64, math.Max(0, g.floor[c])}}
	for k := in.cellLo[c]; k < in.cellLo[c+1]; k++ {
		if n := min(in.p.Mining[k].Current, in.limit[k]) - in.lock[k]; n > 0 {
			list = append(list, piece{n, math.Max(0, g.cellRC[k]+g.keepF[k])})
		}
	}
	slices.SortStableFunc(list, func(a, b piece) int { return cmp.Compare(b.v, a.v) })
	out := make([]int64, max(0, h.room[c])+1)
	for n := 1; n < len(out); n++ {
		if list[0].n == 0 {
			list = list[1:]
		}
		list[0].n--
		out[n] = out[n-1] + int64(list[0].v)
	}
	return out
}

// choose lists the offers that the search may use: those whose reduced value is
// at most so far below that of the job's best. The devices of an offer must also
// earn more than the poorest of the class would by mining.
func (h *seating) choose(most float64) {
	in, p := h.in, h.in.p
	top := make([]float64, len(p.Jobs))
	dense := make([]float64, len(p.Offers)) // of the job's best in the class, for the order
	for f, o := range p.Offers {
		top[o.Job] = max(top[o.Job], h.lead[f])
		dense[f] = float64(h.gain[f]) / float64(o.Width)
	}
	for c := range h.cands {
		h.cands[c] = h.cands[c][:0]
	}
	for f, o := range p.Offers {
		if !in.usable[f] || h.fixed(o.Job) || in.spanOf(f) != nil || top[o.Job]-h.lead[f] > most || o.Width >= int64(len(h.rest[o.Class])) {
			continue
		}
		c := o.Class
		if full := int64(len(h.rest[c]) - 1); h.gain[f] <= h.rest[c][full]-h.rest[c][full-o.Width] {
			continue
		}
		h.cands[c] = append(h.cands[c], f)
		for i := len(h.cands[c]) - 2; i >= 0 && p.Offers[h.cands[c][i]].Job == o.Job; i-- {
			x := h.cands[c][i]
			dense[x], dense[f] = max(dense[x], dense[f]), max(dense[x], dense[f])
		}
	}
	for _, list := range h.cands {
		slices.SortStableFunc(list, func(a, b int) int {
			return cmp.Or(cmp.Compare(dense[b], dense[a]), cmp.Compare(p.Offers[a].Job, p.Offers[b].Job))
		})
	}
}

// fixed reports whether the search must leave job j where it is. It seats one class at a time, and so cannot move a
// gang across classes.
func (h *seating) fixed(j int) bool {
	return h.in.must[j] || h.at[j] != decide.None && h.in.spanOf(h.at[j]) != nil
}

// move puts job j on offer f or None, whether or not there is room.
func (h *seating) move(j, f int) {
	h.log = append(h.log, change{job: j, offer: h.at[j]})
	if old := h.at[j]; old != decide.None {
		h.shift(j, old, -1)
	}
	if f != decide.None {
		h.shift(j, f, 1)
	}
	h.at[j] = f
}

func (h *seating) shift(j, f int, n int64) {
	in := h.in
	o, t := &in.p.Offers[f], in.p.Jobs[j].Tenant
	for seg := range in.segmentsOf(f) {
		c, w := in.segment(seg).Class, n*in.segment(seg).Width
		h.value += h.earns(c, h.room[c]-w) - h.earns(c, h.room[c])
		h.room[c] -= w
		h.runs[c] = h.slots.addOrRemove(h.runs[c], seg, n)
	}
	h.value += n * h.gain[f]
	w := n * o.Width
	h.quota[t] -= w
	h.spare -= w * h.price[t]
	for _, u := range in.placesAt(f) {
		h.place[u.row] -= n * u.n
	}
	for z, watts := range in.zonesOf(f) {
		h.watts[z] += n * watts
	}
}

// earns is what n devices of class c mine; below nothing is no more than that.
func (h *seating) earns(c int, n int64) int64 {
	return h.rest[c][max(0, min(n, int64(len(h.rest[c])-1)))]
}

// worth is what seating a class is to raise.
func (h *seating) worth() int64 {
	if h.priced {
		return h.value + h.spare
	}
	return h.value
}

// back takes moves back until the log has mark entries.
func (h *seating) back(mark int) {
	for i := len(h.log) - 1; i >= mark; i-- {
		h.move(h.log[i].job, h.log[i].offer)
	}
	h.log = h.log[:mark]
}

// leaves is what would be lost if job j left its place: what it earns there
// above what the devices would mine.
func (h *seating) leaves(j int) int64 {
	o := &h.in.p.Offers[h.at[j]]
	return h.gain[h.at[j]] - (h.earns(o.Class, h.room[o.Class]+o.Width) - h.earns(o.Class, h.room[o.Class]))
}

// powered tells whether the jobs under the caps above a class keep them.
func (h *seating) powered(c int) bool {
	return !slices.ContainsFunc(h.in.above[c], func(z int) bool { return h.watts[z] > h.in.capZ[z] })
}
