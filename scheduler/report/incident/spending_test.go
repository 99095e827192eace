package incident

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
)

func TestSpending(t *testing.T) {
	got := List(Facts{View: state.New().View(), Leader: "s1", Spending: Spending{
		Unusual: []UnusualCost{{Site: "north", Day: "2026-11-11", Cost: 20_700_000, Usual: 3_170_000}},
		Budgets: []Budget{{"near", 1000e6, 900e6}, {"far", 1000e6, 899e6}},
	}})
	if len(got) != 2 || got[0].Text != "Energy at site north cost 20.70 USD on 2026-11-11; a usual day costs 3.17 USD" || got[1].Key != "budget-low/near" {
		t.Errorf("%+v", got)
	}
}
