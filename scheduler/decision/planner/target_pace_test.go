package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Jobs without checkpoints run on after the pace has fallen, as a stop would lose their work.
func TestAPeriodsCostIncludesTheJobsThatRunOn(t *testing.T) {
	w := newWorld(t)
	w.pass(11 * time.Hour)
	w.node("n1", "north", "g1", 8)
	for range 8 {
		w.submit("job", 1, "0.015")
	}
	w.run()
	untouched := w.round.bookedNet()
	w.pass(15 * time.Minute)
	w.set("{kind: Target, name: t, per: day, use: training, measure: devices, min: 15%}")
	var reported, lost workload.Rate
	for range 95 {
		w.run()
		v, target := w.s.View(), w.round.Targets()[0]
		with, _ := ComposeSteady(v, v.Policy, w.at, w.at).Decide(nil, decide.Budget{})
		without, _ := ComposeWithout("t", v, v.Policy, w.at, w.at).Decide(nil, decide.Budget{})
		target.Price(CostOf(without, with))
		w.do(state.Command{Targets: &state.TargetsReported{Targets: []state.TargetStatus{target.Status(w.docs, w.at)}}})
		reported += target.Cost.Rate / 4
		lost += (untouched - w.round.bookedNet()) / 4
		w.pass(15 * time.Minute)
	}
	if lost <= 0 || reported != lost {
		t.Errorf("got a cost of %d, want the %d that the fleet lost", reported, lost)
	}
}

// Havana has no midnight on 8 March 2026.
func TestAPeriodKeepsItsPaceOverASkippedMidnight(t *testing.T) {
	for _, per := range []string{"day", "month"} {
		w := newWorld(t, "{kind: Site, name: north, zone: America/Havana, tariff: flat, power: {cooling: {pue: 1.0}}}")
		w.pass(time.Date(2026, 3, 8, 3, 30, 0, 0, time.UTC).Sub(start.Time()))
		w.set("{kind: Target, name: t, use: mining, measure: devices, max: 50%, per: " + per + "}")
		w.node("n1", "north", "g1", 8)
		for i, s := range w.playHours(2) {
			if s.Amount < 3 || s.Amount > 5 {
				t.Errorf("per %s, round %d: got %d miners, want about 4", per, i, s.Amount)
			}
		}
	}
}
