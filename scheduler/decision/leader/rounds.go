package leader

import (
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Rounds coordinates the two ways in which jobs start. A round is slow and decides for the whole fleet.
// The devices that it leaves mining or parked are open to jobs that arrive before the next round. Both
// ways write plans, and the state accepts the parts that still apply. Rounds enforces what the state
// does not check: caps, tenant limits and budgets cover both ways together, and a job that a round
// promised devices gets them before later jobs.
//
// Enact and StartArrivals return a command, whose outcome must be passed to Done. Neither may be called
// in between, because no view shows the pending command yet. The zero value has no openings.
type Rounds struct {
	open *planner.Openings // The last round left these. It is nil while jobs must wait for the next.
	next workload.JobID    // It is the first job that was not considered yet.
	left *planner.Openings // These open once the round's plan is committed.
}

// Enact returns the command that carries out a round's plan. It reports false if the plan changes
// nothing, or if jobs that started meanwhile took what it counted on; no job then starts before the
// next round. plan and changes come from Round.Plan, which the caller runs beforehand so that nobody
// waits for it. v is the newest view. In a frozen cluster, Enact returns the required stops instead, also for
// a nil round.
func (r *Rounds) Enact(round *planner.Round, plan *state.Plan, changes bool, v *state.View, now Now) (state.Command, bool) {
	r.open, r.left = nil, nil
	if round == nil || frozen(round.Board.View, round.Board.Now) {
		return requiredStops(v, now)
	}
	left, fits := round.Openings(v)
	if !fits {
		return state.Command{}, false
	}
	r.next = round.Board.View.NextJob
	if v.Has(state.FeatureGain) {
		plan.Baseline.Gain, plan.Baseline.Compared = round.Gain(), true
	}
	switch {
	case changes:
		r.left = left
		return state.Command{Actor: "scheduler", Plan: plan}, true
	case *plan.Baseline != v.Book.Base:
		r.left = left
		return state.Command{Actor: "scheduler", Quotes: &state.QuotesObserved{Baseline: plan.Baseline}}, true
	}
	r.open = left
	return state.Command{}, false
}

// StartArrivals returns the plan that starts the new jobs that fit the last round's openings. The
// others wait for the next round, as do all if the plan is not committed.
func (r *Rounds) StartArrivals(v *state.View, now Now) (state.Command, bool) {
	if r.open == nil || (r.next == v.NextJob && !r.open.Owes()) || frozen(v, now.Market) {
		return state.Command{}, false
	}
	var fresh []workload.JobID
	for ; r.next < v.NextJob; r.next++ {
		fresh = append(fresh, r.next)
	}
	plan, some := r.open.Insert(v, fresh, now.Real)
	return state.Command{Actor: "scheduler", Plan: &plan}, some
}

// Done takes the outcome of the last command. A job that lost its devices before the plan was committed
// is owed others.
func (r *Rounds) Done(result state.Result, err error) {
	left := r.left
	r.left = nil
	if err != nil {
		return
	}
	if left != nil {
		r.open = left
	}
	for _, part := range result.Refused {
		if part.Job != 0 && r.open != nil {
			r.open.Owe(part.Job)
		}
	}
}

// Hurry reports whether some job waits for the next round.
func (r *Rounds) Hurry() bool { return r.open == nil || r.open.Waits() }
