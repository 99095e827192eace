package leader

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// DecideBy is Decide under another rule, for a replay. Nobody waits for it, so it has the
// full budget.
func DecideBy(rule planner.Rule, v *state.View, last *planner.Round, now Now) (*planner.Round, error) {
	if !decidable(v) || frozen(v, now.Market) {
		return nil, nil
	}
	return solveAndVerify(rule.Compose(last, v, now.Market, now.Real), last.Warm(), decide.Budget{})
}
