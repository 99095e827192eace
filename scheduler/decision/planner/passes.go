package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/workload"
)

// passes lists, in stages, what may improve a round after its first solve. A pass that decides again gets the
// checked solve and all stages before its own.
var passes = [][]pass{
	{(*Round).weighExchanges},
	{(*Round).avoidLeavingDevices, (*Round).keepDwell, (*Round).leaveRoomForFirstRests},
	{(*Round).keepGuarantees, (*Round).weighOffers, (*Round).weighPeaks,
		(*Round).choosePaces, (*Round).keepReplicas, (*Round).leaveRoomForOverdraw},
	{(*Round).offsetCeilings},
	{(*Round).fitMeasuredJobs},
	{(*Round).putTargetsFirst},
	{(*Round).checkStops},
	{(*Round).shedOwnWork},
	{(*Round).keepQueueOrder},
	{(*Round).prepareForCaps},
	{(*Round).relocateReplicas},
	{(*Round).makeRoomForPilot},
}

// A pass returns the round that it got, or one from its solver that Round.choose has accepted.
type pass func(*Round, solver) *Round

// solver is the only way in which a pass gets another round, so that no result skips a check.
type solver struct {
	first  *Board      // first is the board before any pass changed its terms.
	warm   *solve.Warm // warm is what the first solve began with.
	stages [][]pass
	budget decide.Budget
}

// maxWithholds is how often a solve withholds single jobs before it tries no further ones.
const maxWithholds = 6

// Decide answers the board, and returns the warm state for the next round. Round.Board may be another board
// than this, as checks and passes change the terms.
func (b *Board) Decide(w *solve.Warm, budget decide.Budget) (*Round, *solve.Warm) {
	r := solver{stages: passes, budget: budget}.decide(b, w)
	if victims := b.stopsByModel(r); len(victims) > 0 {
		return b.withOwnFigures(victims).Decide(w, budget)
	}
	return r, r.warm
}

func (s solver) decide(b *Board, w *solve.Warm) *Round {
	r := b.solveChecked(w, s.budget)
	for i, stage := range s.stages {
		for _, improve := range stage {
			r = improve(r, solver{first: b, warm: w, stages: s.stages[:i], budget: s.budget})
		}
	}
	return r
}

// again decides a round's question on other terms.
func (s solver) again(r *Round, t terms) *Round { return s.decide(r.Board.recompose(t), r.warm) }

// restart is again from the previous round's plan. From the round's own plan, the solver would keep any stop that
// costs less than its tolerance.
func (s solver) restart(r *Round, t terms) *Round { return s.decide(r.Board.recompose(t), s.warm) }

// solveChecked solves until the starts keep the start rules together, and no job stops for one that finds no
// nodes. The solver only counts devices, so it can tell neither.
func (b *Board) solveChecked(w *solve.Warm, budget decide.Budget) *Round {
	for try := 0; ; try++ {
		r := b.solvePlaceable(w, budget)
		unplaced, refused := r.unplaced(), r.refusedStarts()
		if len(unplaced)+len(refused) == 0 {
			return r
		}
		t := b.terms.withholding(refused)
		for _, id := range unplaced {
			t.withheld[id] = true
		}
		if try >= maxWithholds {
			for id, j := range b.View.Jobs.All() { // The order does not matter for a set.
				passed := b.inWindow(&j) || len(r.devicesOf(id)) > 0
				if j.Phase == workload.Queued && (try > maxWithholds || !passed) {
					t.withheld[id] = true
				}
			}
		}
		b = b.recompose(t)
	}
}

// refusedStarts returns the jobs that break a start rule together, or else those whose placement does harm.
func (r *Round) refusedStarts() map[workload.JobID]workload.Reason {
	_, refused := r.checkStarts()
	if len(refused) == 0 {
		refused = r.jobsOnReservedNodes()
	}
	if len(refused) == 0 {
		refused = r.jobDisplacingWindow()
	}
	return refused
}

// devicesOf returns the positions of the devices that the round gives a job.
func (r *Round) devicesOf(id workload.JobID) []int {
	if pos, offered := r.Board.offering.jobAt[id]; offered {
		return r.Jobs[pos]
	}
	return nil
}

// unplaced lists the queued jobs for which running ones would be stopped although
// they have no complete placement. It also lists each job with a request that has none, as others may fit on its
// devices. Listing the jobs without a request too would use up maxWithholds, after which no job starts.
func (r *Round) unplaced() []workload.JobID {
	b := r.Board
	stops := map[int]bool{} // by group
	groupOf := func(f int) int { return b.inventory.classes[b.offering.offers[f].class].group }
	for pos := range b.offering.jobs {
		if f := b.Problem.Jobs[pos].Current; f != decide.None && len(r.Jobs[pos]) == 0 {
			stops[groupOf(f)] = true
		}
	}
	var out []workload.JobID
	for _, pos := range r.Placed.Unplaced {
		f := r.Result.Plan.Jobs[pos]
		if b.Problem.Jobs[pos].Current == decide.None && f != decide.None && (stops[groupOf(f)] || !b.offering.entries[pos].request.IsZero()) {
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

// addWithheld says why the jobs wait that an earlier solve withheld.
func (ob *offerBuilder) addWithheld() {
	for id := range ob.terms.withheld { // each stands alone: order does not matter
		j := ob.View.Jobs.At(id)
		if why, told := ob.terms.because[id]; told {
			ob.waits[id] = why
			continue
		}
		if _, bound := ob.localTo(&j); bound {
			ob.waits[id] = ob.inventory.whyLocal(j)
			continue
		}
		ob.waits[id] = workload.Why(workload.CodeNoFit, workload.FigNeeds.Of(int64(narrowest(j.Spec.Gang))))
	}
}
