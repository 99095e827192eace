package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAReservationTakesFromTheBudgetUntilItsWindowEnds(t *testing.T) {
	w := newWorld(t, `{kind: Tenant, name: default, budget: 10 USD/month}`)
	w.node("n1", "north", "g2", 1)
	j := w.s.Jobs.Ref(w.submit("j", 1, "1", limit(time.Hour)))
	j.Reserved, j.Spec.NotBefore = []workload.DeviceID{"n1/0"}, w.at.Add(time.Hour)
	for at, want := range map[workload.Instant]workload.Money{w.at: 2e6, w.at.Add(2 * time.Hour): 0} {
		expect.Equal(t, "committed", Budgets(w.s.View(), w.s.Effective(), at, at)["default"].committed.now, want)
	}
}

func TestARoundBeginsAtThePaceOfTheRunningJobs(t *testing.T) {
	for flex, want := range map[workload.PPM]pace{0: {all: 2}, workload.One / 2: {willing: 2}} {
		w := newWorld(t, paced)
		w.node("n1", "north", "g1", 1)
		w.submit("j", 1, "1", func(s *workload.Spec) { s.Value.Flex = flex })
		w.run()
		w.set(curtail("210W"))
		w.run()
		expect.Equal(t, "pace", Compose(w.s.View(), w.docs, w.at, w.at).paces.bySite["north"], want)
	}
}

func TestAQuotaKeepsEnergyForAFloor(t *testing.T) {
	for amount, want := range map[string]string{"100kWh": "", "2kWh": "the quota of energy is nearly used up"} {
		w := newWorld(t, quotaSite(amount, "day"), heatFloor)
		w.node("n1", "north", "a1", 10)
		w.run()
		why := ""
		for _, m := range w.round.MissedFloors() {
			why = m.Why
		}
		expect.Equal(t, amount, why, want)
		if want == "" {
			w.wantUses(map[string]int{"BTC": 3, "parked": 7})
		}
	}
}
