package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/workload"
)

// The working devices, their power and their revenue are moving totals: they depend on the plan. The row of such a
// share first asks for nothing. If the plan misses the share, the secant method finds the least amount that keeps it.

const (
	maxShareSolves = 8
	// After this many solves a search no longer tries smaller amounts, so that it ends on one that keeps the share.
	maxShareRefinements = maxShareSolves - 2
)

// sharePoint is the amount that a row had in a plan, and the slack of its share.
type sharePoint struct{ amount, slack int64 }

// shareSearch holds the latest plan that missed a share, and the least that kept it.
type shareSearch struct{ missed, kept *sharePoint }

// solveShares solves the board. The round's board has the limits that the searches found.
func (b *Board) solveShares(w *solve.Warm, budget decide.Budget) *Round {
	b = b.withBookedLimits()
	searches := make([]shareSearch, len(b.rows))
	var first *Round
	for try := 1; ; try++ {
		result, warm := solve.Solve(&b.Problem, w, budget)
		rows, changed := slices.Clone(b.Problem.Rows), false
		for _, rep := range result.Targets {
			i := rep.Row
			switch n := b.rows[i]; {
			case n.seeks > 0 && !n.irreplaceable:
				limit := searches[i].next(b, i, result.Plan, try <= maxShareRefinements)
				rows[i].Limit = min(b.stopAtPresentAmount(i, limit), maxMiningMicro)
			case (n.boundsWatts() || n.pacesJobDevices()) && rep.Short == 0:
				rows[i].Limit = min(b.tightenedLimit(i, result.Plan), maxMiningMicro)
			}
			changed = changed || rows[i].Limit != b.Problem.Rows[i].Limit
		}
		if !changed || try == maxShareSolves {
			r := b.settle(result)
			r.warm, r.withoutShares = warm, first
			return r
		}
		if try == 1 && len(b.energy.peaks) > 0 {
			first = b.settle(result)
		}
		b = b.withRows(rows)
	}
}

// withRows returns a copy of the board whose rows have other limits.
func (b *Board) withRows(rows []decide.Row) *Board {
	next := *b
	next.Problem.Rows = rows
	return &next
}

// stopAtPresentAmount returns a row's next limit, or the amount of the present work if that keeps the share and lies on
// the way. A search that passed it could end on another plan in each round.
func (b *Board) stopAtPresentAmount(i int, limit int64) int64 {
	row := b.Problem.Rows[i]
	if limit <= row.Limit {
		return limit
	}
	present := b.presentWork()
	if amount := b.amountOf(row, present); row.Limit < amount && b.steadySlack(b.rows[i], present) >= 0 {
		return min(limit, amount)
	}
	return limit
}

// next returns the limit that a row should have after a plan.
func (s *shareSearch) next(b *Board, i int, plan decide.Plan, refine bool) int64 {
	n, row := b.rows[i], b.Problem.Rows[i]
	part, _ := b.reached(n.goal, plan)
	now := &sharePoint{amount: b.amountOf(row, plan), slack: b.steadySlack(n, plan)}
	if now.slack >= 0 {
		better := s.missed != nil && now.amount > s.missed.amount && (s.kept == nil || now.amount < s.kept.amount)
		if !better || !refine {
			return row.Limit
		}
		s.kept = now
		return min(row.Limit, secant(s.missed, now))
	}
	before := s.missed
	s.missed = now
	bracketed := s.kept != nil && s.kept.amount > now.amount
	switch {
	case now.amount < row.Limit || !b.canGrow(row, plan):
		return row.Limit
	case bracketed && refine:
		amount := secant(now, s.kept)
		s.kept.slack /= 2 // This is the Illinois rule: without it, further misses would creep towards the bound.
		return amount
	case bracketed:
		return s.kept.amount
	case before != nil && now.amount > before.amount && now.slack > before.slack:
		return secant(before, now)
	}
	step := workload.MulDiv(-now.slack, 1, decide.PPM, workload.Up)
	if row.Others { // The row counts devices, whatever the share measures.
		row.Others = false
		step = workload.MulDiv(step, b.amountOf(row, plan), max(part, 1), workload.Up)
	}
	return now.amount + step
}

// secant returns the amount at which the line through two points has no slack. The second has the greater slack.
func secant(a, b *sharePoint) int64 {
	return workload.AddClamped(a.amount, workload.MulDiv(-a.slack, b.amount-a.amount, b.slack-a.slack, workload.Up))
}
