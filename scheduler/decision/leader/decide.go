package leader

import (
	"fmt"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/decision/decide/verify"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Decide runs one round: it composes the problem, validates it, solves it and verifies the result. So
// nothing reaches the log without an independent check. The round is nil if nothing may be decided. It
// begins from the last round, which may be nil. A frozen cluster has rounds too, as its status and its targets
// come from them; Enact carries out none of those.
func Decide(v *state.View, last *planner.Round, now Now) (*planner.Round, error) {
	if !decidable(v) {
		return nil, nil
	}
	board := planner.Rule{}.Compose(last, v, now.Market, now.Real)
	return solveAndVerify(board, last.Warm(), board.Budget(last.Warm()))
}

// Explain returns the round that a leader would reach from this view without a time limit. A follower
// uses it to answer requests. It returns nil if there is nothing to decide.
func Explain(v *state.View, now Now) (*planner.Round, error) {
	if !decidable(v) {
		return nil, nil
	}
	return solveAndVerify(planner.Compose(v, v.Policy, now.Market, now.Real), nil, decide.Budget{})
}

// decidable reports whether the cluster has a policy and at least one node.
func decidable(v *state.View) bool { return v.Revision != 0 && v.Nodes.Len() > 0 }

// solveAndVerify validates a board's problem, solves it and verifies the result.
func solveAndVerify(board *planner.Board, warm *solve.Warm, budget decide.Budget) (*planner.Round, error) {
	if issues := decide.Validate(&board.Problem); len(issues) > 0 {
		return nil, fmt.Errorf("the problem to decide is not valid: %s: %s (%d issues)", issues[0].Path, issues[0].Problem, len(issues))
	}
	r, _ := board.Decide(warm, budget)
	if r.Result.Stage != decide.StageHeld { // A held plan was verified when it was new.
		if err := verify.Verify(&r.Board.Problem, &r.Result); err != nil {
			return nil, fmt.Errorf("the plan did not pass its own check: %w", err)
		}
	}
	return r, nil
}

// requiredStops returns the plan that a frozen cluster still carries out: the stops that caps, bans and people
// require. Nothing starts.
func requiredStops(v *state.View, now Now) (state.Command, bool) {
	if !decidable(v) || !frozen(v, now.Market) {
		return state.Command{}, false
	}
	plan, some := planner.FrozenPlan(v, v.Policy, now.Market, now.Real)
	return state.Command{Actor: "scheduler", Plan: &plan}, some
}

func frozen(v *state.View, at workload.Instant) bool {
	_, is := v.Policy.ClusterFreeze(at)
	return is
}
