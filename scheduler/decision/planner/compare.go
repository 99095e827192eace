package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// purpose says where the aim of a pass stands in the manual's "What goes first".
type purpose int

const (
	forLimits purpose = iota // Caps, dwell and needless stops go before all else.
	forGuarantees
	forMoney
)

// choose accepts or rejects the result of a pass. Whatever outranks the pass's purpose decides first, so no pass
// loses what an earlier one has won. improves says whether the result serves the purpose itself.
func (r *Round) choose(result *Round, p purpose, improves bool) *Round {
	order := 0
	if p > forLimits {
		order = cmp.Or(result.protectedStops()-r.protectedStops(), result.compareShort(r))
	}
	if p > forGuarantees && order == 0 {
		order = cmp.Or(result.compareTotals(r), r.guaranteesKept(r.Board)-result.guaranteesKept(r.Board), result.hostedResting()-r.hostedResting())
	}
	if order < 0 || (order == 0 && improves) {
		return result
	}
	return r
}

// protectedStops counts the protected jobs that a cap stops. The solver takes a demand charge's line for a cap too.
func (r *Round) protectedStops() (n int) {
	for pos, j := range r.Board.Problem.Jobs {
		if j.Protected && j.Current != decide.None && len(r.Jobs[pos]) == 0 {
			n++
		}
	}
	return n
}

// compareTotals is positive if the round keeps its shares by stopping work that pays, and negative if the other does.
func (r *Round) compareTotals(o *Round) int {
	switch {
	case r.withoutShares == nil && o.withoutShares == nil:
		return 0
	case r.shrinksTotal(o):
		return 1
	case o.shrinksTotal(r):
		return -1
	}
	return 0
}

// missesRow reports whether the plan falls short of a quota, a floor or a target.
func (r *Round) missesRow() bool {
	return slices.ContainsFunc(r.Result.Targets, func(t decide.TargetReport) bool { return t.Short > 0 })
}

func (r *Round) missesRowAt(row int) bool {
	return slices.ContainsFunc(r.Result.Targets, func(t decide.TargetReport) bool { return t.Row == row && t.Short > 0 })
}

// compareShort is negative if the round misses its rows by less than another, the first tier first.
func (r *Round) compareShort(o *Round) int {
	more := map[int]int64{}
	for _, t := range r.Result.Targets {
		more[r.Board.Problem.Rows[t.Row].Tier] += r.shortBeside(t, o)
	}
	for _, t := range o.Result.Targets {
		more[o.Board.Problem.Rows[t.Row].Tier] -= o.shortBeside(t, r)
	}
	for _, tier := range slices.Sorted(maps.Keys(more)) {
		if more[tier] != 0 {
			return cmp.Compare(more[tier], 0)
		}
	}
	return 0
}

// shortBeside returns a row's shortfall, in millionths, for a comparison with another round. A share of a moving
// total counts up to what the other asks for or has, or the round with less other work would win by its smaller total.
func (r *Round) shortBeside(t decide.TargetReport, o *Round) int64 {
	row := r.Board.rows[t.Row]
	twin := o.Board.twinOf(row)
	if twin >= 0 && row.boundsWatts() && o.missesRowAt(twin) { // Each board converts the bound by the draw of its own jobs.
		own, others := r.Board.Problem.Rows[t.Row].Limit, o.Board.Problem.Rows[twin].Limit
		stricter := max(bySense(row.sense, own-others, others-own), 0)
		return max(t.Short-workload.MulDiv(stricter, decide.PPM, 1, workload.Down), 0)
	}
	if row.seeks == 0 || twin < 0 {
		return t.Short
	}
	others := max(o.Board.Problem.Rows[twin].Limit, o.workFor(twin))
	higher := max(r.Board.Problem.Rows[t.Row].Limit-others, 0)
	return max(t.Short-workload.MulDiv(higher, decide.PPM, 1, workload.Down), 0)
}

// twinOf finds the row of another board on this one, or returns decide.None.
func (b *Board) twinOf(row rowName) int {
	return slices.IndexFunc(b.rows, func(n rowName) bool { return n.kind == row.kind && n.name == row.name && n.sense == row.sense })
}

// objective returns the solver's objective with the grid's pay and the demand charges.
func (r *Round) objective() int64 {
	return r.Result.ObjectiveMicroPerHour + r.Board.energy.relieved() - r.unchargedPeakCost()
}

// money returns the objective with each job at its pay.
func (r *Round) money() int64 { return r.objective() - r.uplift() }

// worth returns the figure by which passes compare rounds. It omits the lift of guaranteed jobs, which grows with a
// board's price of power and would favour the board on which no miner pays.
func (r *Round) worth() int64 {
	b, sum := r.Board, r.objective()-r.hostedUplift()
	for pos, f := range r.Result.Plan.Jobs {
		switch {
		case f == decide.None:
		case b.queue.lifts(b.Problem.Jobs[pos]):
			sum -= b.uplift(f)
		case b.Problem.Offers[f].Unpaid:
			sum -= b.surchargeOn(f)
		}
	}
	return sum
}
