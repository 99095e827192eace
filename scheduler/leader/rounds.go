package leader

import (
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Rounds joins the two speeds at which jobs start. A round weighs everything against
// everything and takes its time; what it leaves to mine or to park is open to jobs
// that arrive before the next. Both write plans, and the state takes of either what
// still applies. What the state does not check is held here: caps and tenants' limits
// bind both together, and a job that a round has promised devices gets them before
// jobs that came later.
//
// Enact and StartArrivals return a command; its outcome belongs to Done. In between nobody
// may call either: what is being committed is in no view yet. The zero value has
// nothing open.
type Rounds struct {
	open *planner.Openings // what the last round left; nil while jobs have to wait for the next
	next workload.JobID    // the first that was not looked at yet
	left *planner.Openings // open as soon as the round's plan is committed
}

// Enact returns the command that makes a round's plan true; none where it changes
// nothing, or where jobs that were inserted while it was decided take what it counted
// on: the next round then has the fleet to itself. plan and changes are Round.Plan's,
// drawn up before anybody has to wait for this. v is the newest view. Without a round it
// is what a frozen cluster owes.
func (r *Rounds) Enact(round *planner.Round, plan *state.Plan, changes bool, v *state.View, now Now) (state.Command, bool) {
	r.open, r.left = nil, nil
	if round == nil {
		return owed(v, now)
	}
	left, fits := round.Openings(v)
	if !fits {
		return state.Command{}, false
	}
	r.next = round.Board.View.NextJob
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

// StartArrivals returns the plan that starts those of the jobs not looked at yet that fit
// what the last round left. The others are the next round's, and so are all where the
// plan is not committed.
func (r *Rounds) StartArrivals(v *state.View, now Now) (state.Command, bool) {
	if r.open == nil || (r.next == v.NextJob && !r.open.Owes()) || frozen(v, now) {
		return state.Command{}, false
	}
	var fresh []workload.JobID
	for ; r.next < v.NextJob; r.next++ {
		fresh = append(fresh, r.next)
	}
	plan, some := r.open.Insert(v, fresh, now.Real)
	return state.Command{Actor: "scheduler", Plan: &plan}, some
}

// Done takes the outcome of the command returned last. A job whose devices were no
// longer its own when the plan was committed is owed others.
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
