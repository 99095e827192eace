package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/workload"
)

// gateTries is how often a round is decided anew before it starts no job at all.
const gateTries = 6

// Decide answers the board. It returns the warm state for the next round.
//
// No running job is stopped for one that then finds no place: a decision counts
// devices, and the nodes may not bear out what it counted. Where they do not,
// the jobs left without a place are withheld and the rest is decided anew, so
// that Round.Board may be another board than this.
func (b *Board) Decide(w *solve.Warm, budget decide.Budget) (*Round, *solve.Warm) {
	r, next := b.decideNow(w, budget)
	if s := r.prepareForCaps(b, budget); s != r {
		r, next = s, s.warm
	}
	return r, next
}

// decideNow is Decide without regard to caps that begin later.
func (b *Board) decideNow(w *solve.Warm, budget decide.Budget) (*Round, *solve.Warm) {
	r, next := b.decide(w, budget)
	if s := r.keepGuarantees(b, budget); s != r {
		r, next = s, s.warm
	}
	if len(b.energy.reliefs) > 0 {
		r = r.weigh(budget)
		next = r.warm
	}
	if len(r.Board.energy.peaks) > 0 {
		r = r.tryOtherSides(budget)
		next = r.warm
	}
	if s := r.choosePaces(func(t terms) *Round {
		o, _ := compose(b.View, b.Policy.Set, b.Now, b.Wall, t).decide(r.warm, budget)
		return o
	}); s != r {
		r, next = s, s.warm
	}
	if s := r.decideByCard(budget); s != r {
		r, next = s, s.warm
	}
	return r, next
}

func (b *Board) decide(w *solve.Warm, budget decide.Budget) (*Round, *solve.Warm) {
	for try := 0; ; try++ {
		result, next := solve.Solve(&b.Problem, w, budget)
		r := b.settle(result)
		r.warm = next
		vain, because := r.vain(), r.jobsOverBudget()
		if len(because) == 0 {
			because = r.jobsBreakingPromises()
		}
		if len(because) == 0 {
			because = r.jobsInReservations()
		}
		if len(vain)+len(because) == 0 {
			if !b.terms.spared && r.countWaiters() > 0 {
				if s, after, ok := r.decideWithoutLeaving(budget); ok {
					return s, after
				}
			}
			if r.strays() {
				if s, after, ok := r.settled(next, budget); ok {
					return s, after
				}
			}
			return r, next
		}
		t := b.terms.withholding(because)
		for _, id := range vain {
			t.withheld[id] = true
		}
		if try >= gateTries {
			for id, j := range b.View.Jobs.All() { // a set: order does not matter
				if j.Phase == workload.Queued && (try > gateTries || !b.inWindow(&j)) {
					t.withheld[id] = true
				}
			}
		}
		b = compose(b.View, b.Policy.Set, b.Now, b.Wall, t)
	}
}

// vain lists the queued jobs for which running ones would be stopped although
// they have no complete placement.
func (r *Round) vain() []workload.JobID {
	b := r.Board
	stops := map[int]bool{} // by class
	for pos := range b.offering.jobs {
		if f := b.Problem.Jobs[pos].Current; f != decide.None && len(r.Jobs[pos]) == 0 {
			stops[b.offering.offers[f].class] = true
		}
	}
	var out []workload.JobID
	for _, pos := range r.Placed.Unplaced {
		f := r.Result.Plan.Jobs[pos]
		if b.Problem.Jobs[pos].Current == decide.None && f != decide.None && stops[b.offering.offers[f].class] {
			out = append(out, b.offering.jobs[pos])
		}
	}
	for _, x := range b.exchanges {
		if len(r.Jobs[b.offering.jobAt[x.job]]) != len(x.devices) {
			out = append(out, x.job)
		}
	}
	return out
}

// addWithheld says why the jobs wait that the gate held back.
func (ob *offerBuilder) addWithheld() {
	for id := range ob.terms.withheld { // each stands alone: order does not matter
		j := ob.View.Jobs.At(id)
		if why, told := ob.terms.because[id]; told {
			ob.waits[id] = why
			continue
		}
		if _, bound := ob.localTo(j); bound {
			ob.waits[id] = ob.whyLocal(j)
			continue
		}
		ob.waits[id] = workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(int64(narrowest(j.Spec.Gang))))
	}
}
