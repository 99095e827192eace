package leader

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// DecideBy is Decide under another rule, for a replay. Nobody waits for it, so it has the
// full budget.
func DecideBy(rule planner.Rule, v *state.View, warm *solve.Warm, now Now) (*planner.Round, *solve.Warm, error) {
	if !decidable(v) || frozen(v, now) {
		return nil, warm, nil
	}
	return solveAndVerify(rule.Compose(v, now.Market, now.Real), warm, decide.Budget{})
}
