package leader

import (
	"fmt"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/decide/solve"
	"github.com/sluice-project/sluice/scheduler/decide/verify"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Decide is one round of the leader: compose the problem, validate it, decide, and
// verify the result, so that nothing reaches the log that a second program has not
// found right. The round is nil where nothing may be decided. What it returns beside
// it makes the next round faster.
func Decide(v *state.View, warm *solve.Warm, now Now) (*planner.Round, *solve.Warm, error) {
	if !decidable(v) || frozen(v, now) {
		return nil, warm, nil
	}
	board := planner.Compose(v, v.Policy, now.Market, now.Real)
	return proven(board, warm, board.Budget(warm))
}

// Explain is the round that a leader would reach from this view if it had all the
// time it wants: for those who ask a server that does not lead. It is nil where there
// is nothing to decide about.
func Explain(v *state.View, now Now) (*planner.Round, error) {
	if !decidable(v) {
		return nil, nil
	}
	r, _, err := proven(planner.Compose(v, v.Policy, now.Market, now.Real), nil, decide.Budget{})
	return r, err
}

// decidable reports whether there is a policy to go by and a fleet to direct.
func decidable(v *state.View) bool { return v.Revision != 0 && v.Nodes.Len() > 0 }

// proven solves a board whose problem is valid and whose result stands up to the checker.
func proven(board *planner.Board, warm *solve.Warm, budget decide.Budget) (*planner.Round, *solve.Warm, error) {
	if issues := decide.Validate(&board.Problem); len(issues) > 0 {
		return nil, nil, fmt.Errorf("the problem to decide is not valid: %s: %s (%d issues)", issues[0].Path, issues[0].Problem, len(issues))
	}
	r, next := board.Decide(warm, budget)
	if r.Result.Stage != decide.StageHeld { // a held plan was checked when it was new
		if err := verify.Verify(&r.Board.Problem, &r.Result); err != nil {
			return nil, nil, fmt.Errorf("the plan did not pass its own check: %w", err)
		}
	}
	return r, next, nil
}

// Freezer is the document by which a person froze the whole cluster, if one did:
// nothing is decided then but what is owed, and no job inserted.
func Freezer(v *state.View, market workload.Instant) (config.Document, bool) {
	for d := range v.Policy.OfKind(config.KindOverride) {
		if o := d.Override; o.Freeze && o.Scope == nil && o.ActiveAt(market) {
			return d, true
		}
	}
	return config.Document{}, false
}

// owed is the plan that a frozen cluster carries out all the same: what caps, bans and
// people have stop. Nothing else is decided then, and nothing starts.
func owed(v *state.View, now Now) (state.Command, bool) {
	if !decidable(v) || !frozen(v, now) {
		return state.Command{}, false
	}
	plan, some := planner.Owed(v, v.Policy, now.Market, now.Real)
	return state.Command{Actor: "scheduler", Plan: &plan}, some
}

func frozen(v *state.View, now Now) bool {
	_, is := Freezer(v, now.Market)
	return is
}
