package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestHardwarePricesChangeNoPlan(t *testing.T) {
	const (
		described = "kind: DeviceProfile\nmodel: fast\nidle: 20W\ntraining: {speed: 2, power: 400W}\n"
		bare      = "kind: DeviceProfile\nmodel: g-unknown\n"
		price     = "hardware: {price: 30000000 USD, life: 1 month}\n"
	)
	play := func(policy ...string) (plans []state.Plan) {
		w := newWorld(t, policy...)
		w.node("a", "north", "fast", 1)
		w.realNode("b", "g-unknown", "", 2)
		w.submit("j", 1, "1")
		for range 3 {
			plan := w.step()
			plan.Micros = 0 // The real time differs from run to run.
			plans = append(plans, plan)
			w.obey()
		}
		return plans
	}
	expect.Equal(t, "plans", play(realMiners, described+price, bare+price), play(realMiners, described))
}
