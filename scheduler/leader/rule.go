package leader

import (
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/decide/solve"
	"github.com/sluice-project/sluice/scheduler/planner"
	"github.com/sluice-project/sluice/scheduler/state"
)

// DecideBy is Decide under another rule, for a replay. Nobody waits for it, so it has the
// full budget.
func DecideBy(rule planner.Rule, v *state.View, warm *solve.Warm, now Now) (*planner.Round, *solve.Warm, error) {
	if !decidable(v) || frozen(v, now) {
		return nil, warm, nil
	}
	return solveAndVerify(rule.Compose(v, now.Market, now.Real), warm, decide.Budget{})
}
