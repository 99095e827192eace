package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// The cap holds two ASICs beside one job, and one beside four. An ASIC nets 51,000 above rest.
func TestTheLiveGainCountsThePowerOfIdleGPUs(t *testing.T) {
	for bid, want := range map[string]workload.Rate{"": 0, "0.06": 0, "0.07": 51_000} { // A job's energy costs 14,000.
		w := newWorld(t, curtail("6400W"))
		w.drop(config.KindPool, "kas")
		w.drop(config.KindPool, "rvn")
		w.node("a1", "north", "a1", 2)
		w.node("n1", "north", "g1", 4)
		if bid != "" {
			w.submit("job", 1, bid)
		}
		w.run()
		w.decide()
		expect.Equal(t, "gain with the bid "+bid, w.round.Gain(), want)
	}
}

func TestATimerStopsMinersBeforeItsWindow(t *testing.T) {
	w := newWorld(t, "{kind: Site, name: north, zone: UTC, power: {cap: 1MW}, tariff: flat}",
		"{kind: Tariff, name: flat, currency: USD, charges: [{price: 0.01 USD/kWh}, {price: 18 USD/kW, hours: '12:01-13:00'}]}")
	w.node("a1", "north", "a1", 1)
	w.run()
	v := w.s.View()
	rule := Rule{Operator: true, Myopic: true}.WithTimers(v, w.at, w.at)
	for lead, want := range map[time.Duration]string{StopMargin + time.Second: "BTC", StopMargin: "parked"} {
		at := w.at.Add(time.Minute - lead)
		round, _ := rule.Compose(w.round, v, at, at).Decide(nil, decide.Budget{})
		expect.Equal(t, lead.String()+" before the window", nameUse(round.PlannedUse("a1/0")), want)
	}
}
