package solve

import (
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/lp"
)

// relaxation is the linear program of an instance: gangs may run in part, and
// every tier may miss what the plan in hand misses. Only the offers worth
// looking at are in it; the others are priced after each solve and brought in
// when they pay (sifting). A job has a row of its own only once two of its
// offers are in; until then an upper bound of one does.
//
// Its duals are a proposal: they become integers and are evaluated exactly like
// those of the price walk, so a bad figure here can only make the bound worse.
type relaxation struct {
	in    *instance
	g     *pricer
	short []int64 // per tier: what may be missed, or unmet
	aim   int     // 1 + the tier whose shortfall is minimised in place of money; 0: none
	work  []int   // offers in the program, in order of arrival
	has   []bool  // per offer
	fixed []int8  // per offer: 1 must run, -1 must not (dives)
	share []float64
	z     []float64 // per row: shortfall, row units
	value float64   // of the last solve, with base

	// Where everything rests, by identity, so that it survives a rebuild.
	rowAt  []lp.Place // fixed rows
	jobAt  []lp.Place
	keepAt []lp.Place
	entAt  []lp.Place
	offAt  []lp.Place
	auxAt  []lp.Place // shortfalls, coins, their total
	pivots int64

	jobDual []float64 // per job: what its row is worth
	held    []float64 // per job: the best reduced value that it has in the program
	many    []int32   // per job: offers in the program
	best    []mover   // per job: room for bringPaying
	from    lp.Basis  // what begin returned last

	coinOf []int // per coin: its aggregator, or None
	coinN  int
	base   int // fixed rows
	// layout of the current model
	laid    []int   // the offers in it, in order
	missing []int64 // short, as it was laid out
	m       *lp.Model
	lp      *lp.Solver
	keepCol []int
	entCol  []int
	auxCol  int
	offCol  int // the first offer's
	jobRow  []int
	only    []int // per job: the column of the only offer in the program
}

func newRelaxation(in *instance, g *pricer) *relaxation {
	p := in.p
	x := &relaxation{in: in, g: g, lp: new(lp.Solver), has: make([]bool, len(p.Offers)), fixed: make([]int8, len(p.Offers)), share: make([]float64, len(p.Offers)),
		z: make([]float64, len(p.Rows)), jobAt: make([]lp.Place, len(p.Jobs)), keepAt: make([]lp.Place, len(p.Mining)),
		entAt: make([]lp.Place, len(p.Mining)), offAt: make([]lp.Place, len(p.Offers)), coinOf: make([]int, p.Coins),
		keepCol: make([]int, len(p.Mining)), entCol: make([]int, len(p.Mining)), jobRow: make([]int, len(p.Jobs)), only: make([]int, len(p.Jobs)), jobDual: make([]float64, len(p.Jobs)),
		held: make([]float64, len(p.Jobs)), many: make([]int32, len(p.Jobs))}
	for m := range x.coinOf {
		x.coinOf[m] = decide.None
	}
	for _, r := range in.coins {
		if m := in.rows[r].coin; x.coinOf[m] == decide.None {
			x.coinOf[m] = x.coinN
			x.coinN++
		}
	}
	x.base = in.first.coin
	if x.coinN > 0 {
		x.base += x.coinN + 1
	}
	x.rowAt = slices.Repeat([]lp.Place{lp.Basic}, x.base)
	for j := range x.jobAt {
		x.jobAt[j] = lp.Basic
	}
	x.auxAt = make([]lp.Place, len(p.Rows)+x.coinN+1)
	return x
}

// bring puts an offer into the program.
func (x *relaxation) bring(f int) bool {
	in := x.in
	o := in.p.Offers[f]
	if x.has[f] || !in.usable[f] || (in.must[o.Job] && in.p.Jobs[o.Job].Current != f) {
		return false
	}
	x.has[f] = true
	x.work = append(x.work, f)
	return true
}

// build lays out rows and columns for the offers in work, or adds to the program
// those that have come since, and says where everything rests.
func (x *relaxation) build() lp.Basis {
	if x.m == nil || len(x.laid) > len(x.work) || !slices.Equal(x.laid, x.work[:len(x.laid)]) || !slices.Equal(x.missing, x.short) {
		x.lay()
	}
	x.grow()
	return x.begin()
}

// lay begins the program anew, without offers.
func (x *relaxation) lay() {
	in, p := x.in, x.in.p
	if x.m == nil {
		x.m = &lp.Model{}
	}
	m := x.m
	m.Reset()
	m.Maximize = true
	m.Reserve(2*len(p.Mining)+len(p.Rows)+len(x.work), 16*len(p.Mining)+10*len(x.work))
	for _, n := range in.awake {
		m.AddRow(-lp.Inf, float64(n))
	}
	for _, cap := range in.capZ {
		if cap < 0 {
			m.AddRow(-lp.Inf, lp.Inf)
		} else {
			m.AddRow(-lp.Inf, float64(cap))
		}
	}
	for _, n := range in.places {
		m.AddRow(-lp.Inf, float64(n.limit))
	}
	for r, pr := range p.Rows {
		if pr.Kind == decide.RowTenant {
			m.AddRow(-lp.Inf, float64(pr.Limit))
		} else {
			m.AddRow(-float64(in.rows[r].c)/decide.PPM, lp.Inf)
		}
	}
	if p.Policy.MaxMoves > 0 {
		m.AddRow(-lp.Inf, float64(p.Policy.MaxMoves))
	} else {
		m.AddRow(-lp.Inf, lp.Inf)
	}
	for t := range in.tiers {
		if x.short[t] == unmet {
			m.AddRow(-lp.Inf, lp.Inf)
		} else {
			m.AddRow(-lp.Inf, float64(x.short[t])/decide.PPM)
		}
	}
	for i := 0; x.coinN > 0 && i <= x.coinN; i++ {
		m.AddRow(0, 0)
	}
	for j := range x.jobRow {
		x.jobRow[j], x.only[j] = decide.None, decide.None
	}
	x.columns()
	x.laid, x.missing = x.laid[:0], append(x.missing[:0], x.short...)
}

// begin is where everything rests.
func (x *relaxation) begin() lp.Basis {
	in := x.in
	for _, f := range x.work {
		// A job that runs in full holds its row tight. With its column basic in
		// the row's place, the row's price keeps its other offers from looking
		// better than they are.
		if j := in.p.Offers[f].Job; x.jobRow[j] != decide.None && x.offAt[f] == lp.AtUpper && x.jobAt[j] == lp.Basic && x.fixed[f] == 0 {
			x.offAt[f], x.jobAt[j] = lp.Basic, lp.AtUpper
		}
	}
	b := lp.Basis{Rows: append(x.from.Rows[:0], x.rowAt...), Cols: x.from.Cols[:0]}
	b.Rows = slices.Grow(b.Rows, x.m.Rows()-len(b.Rows))[:x.m.Rows()]
	for j, r := range x.jobRow {
		if r != decide.None {
			b.Rows[r] = x.jobAt[j]
		}
	}
	for k := range in.p.Mining {
		if x.keepCol[k] != decide.None {
			b.Cols = append(b.Cols, x.keepAt[k])
		}
		if x.entCol[k] != decide.None {
			b.Cols = append(b.Cols, x.entAt[k])
		}
	}
	b.Cols = append(b.Cols, x.auxAt[:x.offCol-x.auxCol]...)
	for _, f := range x.work {
		b.Cols = append(b.Cols, x.offAt[f])
	}
	x.from = b
	return b
}

// columns adds those of mining, shortfalls and coins.
func (x *relaxation) columns() {
	in, p := x.in, x.in.p
	first := &in.first
	var rows []int32
	var vals []float64
	put := func(row int, v float64) {
		if v != 0 {
			rows, vals = append(rows, int32(row)), append(vals, v)
		}
	}
	for k, cell := range p.Mining {
		x.keepCol[k], x.entCol[k] = decide.None, decide.None
		if in.limit[k] == 0 {
			continue
		}
		rows, vals = rows[:0], vals[:0]
		put(cell.Class, 1)
		for _, z := range in.above[cell.Class] {
			put(first.zone+z, float64(in.cellW[k]))
		}
		for _, r := range in.scope[cell.Class] {
			put(first.row+r, float64(in.cellRow(r, k))/decide.PPM)
		}
		if x.coinN > 0 {
			if a := x.coinOf[cell.Coin]; a != decide.None {
				put(first.coin+a, float64(cell.GrossMicroPerHour))
			} else {
				put(first.coin+x.coinN, float64(cell.GrossMicroPerHour))
			}
		}
		if cell.Current > 0 {
			x.keepCol[k] = x.m.AddCol(float64(in.keep[k]), float64(in.lock[k]), float64(min(cell.Current, in.limit[k])), rows, vals)
		}
		put(first.moves, 1)
		x.entCol[k] = x.m.AddCol(float64(in.enter[k]), 0, lp.Inf, rows, vals)
	}
	x.auxCol = x.m.Cols()
	for r := range p.Rows {
		rows, vals = rows[:0], vals[:0]
		up, cost := 0.0, 0.0
		if in.rows[r].soft {
			if x.aim == 1+in.rows[r].tier {
				cost = -decide.PPM
			}
			put(first.row+r, 1)
			put(first.tier+in.rows[r].tier, 1)
			if x.short[in.rows[r].tier] > 0 {
				up = lp.Inf
			}
		}
		x.m.AddCol(cost, 0, up, rows, vals)
	}
	for a := 0; x.coinN > 0 && a <= x.coinN; a++ { // gross per coin, then in total
		rows, vals = rows[:0], vals[:0]
		put(first.coin+a, -1)
		if a < x.coinN {
			put(first.coin+x.coinN, 1)
		}
		for _, r := range in.coins {
			if a == x.coinN {
				put(first.row+r, float64(in.rows[r].share)/decide.PPM)
			} else if x.coinOf[in.rows[r].coin] == a {
				put(first.row+r, -1)
			}
		}
		x.m.AddCol(0, -lp.Inf, lp.Inf, rows, vals)
	}
	x.offCol = x.m.Cols()
}

// grow adds the offers that are not in the program yet, with a row for each job
// that has two of them now, and sets the bounds of all.
func (x *relaxation) grow() {
	in, p := x.in, x.in.p
	first := &in.first
	var rows []int32
	var vals []float64
	put := func(row int, v float64) {
		if v != 0 {
			rows, vals = append(rows, int32(row)), append(vals, v)
		}
	}
	x.jobRows()
	for _, f := range x.work[len(x.laid):] {
		o := &p.Offers[f]
		rows, vals = rows[:0], vals[:0]
		for seg := range in.segmentsOf(f) {
			put(in.segment(seg).Class, float64(in.segment(seg).Width))
		}
		for z, watts := range in.zonesOf(f) {
			put(first.zone+z, float64(watts))
		}
		for _, u := range in.placesAt(f) {
			put(first.place+u.row, float64(u.n))
		}
		for _, r := range in.rowsOf(f) {
			put(first.row+r, float64(in.offerRow(r, f))/decide.PPM)
		}
		for _, r := range in.tenRow[p.Jobs[o.Job].Tenant] {
			put(first.row+r, float64(o.Width))
		}
		if p.Jobs[o.Job].Current != f {
			put(first.moves, float64(o.Width))
		}
		if x.jobRow[o.Job] != decide.None {
			put(x.jobRow[o.Job], 1)
		}
		at := x.m.AddCol(float64(in.value[f]-in.out[o.Job]), 0, 1, rows, vals)
		if x.jobRow[o.Job] == decide.None {
			x.m.Leave()
			x.only[o.Job] = at
		}
	}
	x.laid = append(x.laid, x.work[len(x.laid):]...)
	for i, f := range x.laid {
		lo, up := 0.0, 1.0
		if in.must[p.Offers[f].Job] || x.fixed[f] > 0 {
			lo = 1
		}
		if x.fixed[f] < 0 {
			up = 0
		}
		x.m.SetCol(x.offCol+i, lo, up)
	}
}

// jobRows adds a row for each job whose second offer is about to come in.
func (x *relaxation) jobRows() {
	x.count()
	for j, n := range x.many {
		if n < 2 || x.jobRow[j] != decide.None {
			continue
		}
		x.jobRow[j] = x.m.AddRow(-lp.Inf, 1)
		if x.only[j] != decide.None {
			x.m.Put(x.only[j], x.jobRow[j], 1)
		}
	}
}

func (x *relaxation) count() {
	clear(x.many)
	for _, f := range x.work {
		x.many[x.in.p.Offers[f].Job]++
	}
}

// solve builds the program, solves it from where things rest, and takes over
// values and prices.
func (x *relaxation) solve(limit int64) lp.Status {
	b := x.build()
	s := x.lp.Solve(x.m, &b, max(1, limit))
	x.pivots += s.Pivots
	if s.Status != lp.Optimal {
		return s.Status
	}
	x.take(&s)
	return s.Status
}

func (x *relaxation) take(s *lp.Solution) {
	in, p := x.in, x.in.p
	copy(x.rowAt, s.Basis.Rows)
	for j, r := range x.jobRow {
		x.jobAt[j], x.jobDual[j] = lp.Basic, 0
		if r != decide.None {
			x.jobAt[j], x.jobDual[j] = s.Basis.Rows[r], math.Max(0, s.Dual[r])
		}
	}
	for k := range p.Mining {
		if c := x.keepCol[k]; c != decide.None {
			x.keepAt[k] = s.Basis.Cols[c]
		}
		if c := x.entCol[k]; c != decide.None {
			x.entAt[k] = s.Basis.Cols[c]
		}
	}
	first := x.m.Cols() - len(x.work)
	copy(x.auxAt, s.Basis.Cols[x.auxCol:first])
	for i, f := range x.work {
		x.offAt[f] = s.Basis.Cols[first+i]
		x.share[f] = s.X[first+i]
	}
	x.value = s.Objective + float64(in.base)
	for j := range p.Jobs {
		x.value += float64(in.out[j])
	}
	x.g.price.readProgram(in, s)
	for r := range p.Rows {
		x.z[r] = s.X[x.auxCol+r] * decide.PPM
	}
}
