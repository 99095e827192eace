package solve

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
)

// Default budgets; a zero field of Budget takes these.
const (
	defaultSweeps = 320
	defaultMoves  = 12000
	defaultNodes  = 400_000
	defaultPivots = 150_000
)

// Quick is the budget of the first certified plan: greedy at the prices of the
// walk, with a little local search and no relaxation. From cold at 100,000
// devices it takes a tenth of a full round.
var Quick = decide.Budget{Pivots: noRelaxation, PriceSweeps: 320, Moves: 4000}

// noRelaxation is the number of pivots that turns the relaxation off. Zero cannot say so,
// as it takes the default, and a single pivot would solve nothing anyway.
const noRelaxation = 1

// relaxes reports whether a budget allows the linear relaxation.
func relaxes(b decide.Budget) bool { return b.Pivots != noRelaxation }

// BudgetOf spreads a number of work units, counted in pivots of the relaxation,
// over all parts of Solve in the proportion of the defaults; 0 or less is the
// default. The sweeps over prices are always made: they are cheap beside the
// pivots, and without them the first bound is worth nothing.
func BudgetOf(units int64) decide.Budget {
	if units <= 0 {
		return decide.Budget{}
	}
	units = min(units, 1<<40)
	part := func(of int64) int64 { return max(1, units*of/defaultPivots) }
	return decide.Budget{PriceSweeps: defaultSweeps, Moves: part(defaultMoves), Nodes: part(defaultNodes), Pivots: units}
}

// Solve answers a problem that Validate accepts. The result is always a plan
// that keeps every hard limit, with a certificate. w may be nil (cold) or what
// an earlier Solve returned; it never weakens the certificate. The returned
// Warm is for the next round.
func Solve(p *decide.Problem, w *Warm, b decide.Budget) (decide.Result, *Warm) {
	in := compile(p)
	b = withDefaults(b)
	var from *start
	if w != nil {
		from = w.carry(in)
	}
	if from != nil {
		if r, next, ok := hold(in, from); ok {
			if next == nil {
				next = w
			}
			return r, next
		}
	}
	return fresh(in, from, b)
}

func withDefaults(b decide.Budget) decide.Budget {
	if b.PriceSweeps <= 0 {
		b.PriceSweeps = defaultSweeps
	}
	if b.Moves <= 0 {
		b.Moves = defaultMoves
	}
	if b.Nodes <= 0 {
		b.Nodes = defaultNodes
	}
	if b.Pivots <= 0 {
		b.Pivots = defaultPivots
	}
	return b
}

// leads are the advantages that big gangs get in the greedy order.
var leads = [...]float64{1.5, 1, 4}

// fresh is the full ladder: prices, greedy plan, relaxation, guided plans with
// local search, exhaustive search on tiny fleets, certificate.
func fresh(in *instance, w *start, b decide.Budget) (decide.Result, *Warm) {
	l := &ladder{in: in, g: newPricer(in), w: w, b: b}
	// 1. Prices: a short walk, or the last round's as they are.
	l.warmUp()
	// 2. A first plan at those prices, or the last one where it is better: it
	//    says which targets may be missed; those are then served tier by tier.
	l.first()
	l.serveTiers()
	// 3. The relaxation's exact optimum, its prices, and plans rounded from its
	//    values; more plans at the walk's prices where it did not come to an end.
	solved := l.relax()
	if solved {
		l.serveCappedFloors()
		solved = l.refine()
	}
	// 4. Better plans by whole classes, and by a dive where those do not do.
	if solved && !l.enough && in.total > tinyFleet {
		l.seat()
	}
	// 5. A proof by cases, and the plans found on the way.
	var tree []decide.TreeNode
	if w != nil {
		tree = cloneTree(w.tree)
	}
	if solved && !l.enough && in.branches() && (l.w == nil || l.gapBelow(tree) > driftPPM) {
		tree = l.branch(min(b.Pivots, branchPivots, 500+10*in.total, branchWork/int64(1+in.rowCount())))
	}
	if in.spans != nil { // Cases cannot hold gangs across classes, which get a search of their own.
		l.searchSpans()
	}
	// 6. Tiny fleets exactly, and small ones as far as the budget goes.
	complete := false
	if in.total <= tinyFleet {
		l.s, complete, l.work.Nodes = exact(l.s, b.Nodes)
	} else if in.total <= smallFleet {
		l.searchSmallFleet()
	} else {
		l.s.dropNeedlessStarts()
	}
	if !complete { // Work that does not fit can raise the price of a class or of power above the value of a job that does.
		l.s.letIn(new(l.g.duals()), func(int) bool { return true })
		l.s.fill(nil) // The last round's plan may have won by its targets alone.
	}
	l.s.compactSpans()
	l.s.firstComeFirst()
	// 7. Prices for the shortfalls that the plan has after all: the proof is
	//    about profit given those.
	short := l.s.shorts()
	duals, bound := l.prove(short, solved)
	r := report(in, l.s, &duals, bound, tree, short, decide.StageImproved, complete)
	l.tierProofs(&r, l.s)
	r.Work = l.work
	next := store(in, duals, &r.Plan, short, cloneTree(tree))
	if solved {
		next.s.Basis, next.s.Settled = l.x.keepBasis(), l.settled
	} else if w != nil { // a quick round between two full ones does not cost the second its start
		next.s.Basis, next.s.Settled = w.basis().named(in), w.settled
	}
	return r, next
}

func anyPositive(xs []int64) bool {
	return slices.ContainsFunc(xs, func(x int64) bool { return x > 0 })
}
