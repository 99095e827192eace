package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOnlyARuleWithADailyBudgetGetsOne(t *testing.T) {
	w := worldOfG1(t, 1, quotaSite("24kWh", "day"))
	expect.Equal(t, "budgets", Rule{}.WithBudgets(w.s.View(), w.at).budgets, nil)
}

func TestLastWeeksJobsComeOffTheDailyBudgetFirst(t *testing.T) {
	w := worldOfG1(t, 2)
	for watts, want := range map[int64]bool{0: false, 300: true} {
		eb := w.energyStep()
		eb.terms.rule.budgets = map[workload.SiteName]dailyBudget{"north": {until: start.Add(time.Hour), wattHours: 450}}
		eb.View.JobLoads = map[workload.SiteName]state.JobLoad{"north": {Devices: 1, Watts: watts}}
		worth := eb.spendBudget("north", 0)
		expect.Equal(t, fmt.Sprintf("miners are rationed after jobs of %d W", watts), worth.Shared || worth.Price > 0, want)
	}
}
