package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/baseline"
	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// billingMonthEnd is the end of January at the test site.
var billingMonthEnd = start.Add(395 * time.Hour)

// In a month, a kW earns about 13 USD on an ASIC and 66 USD on a GPU.
func TestATimerStopsTheMinersThatDoNotEarnTheirCharge(t *testing.T) {
	for _, c := range []struct {
		name, charge, rule string
		asics, gpus        bool
	}{
		{"a low charge", "5", southSite, true, true},
		{"a charge that only GPUs earn", "30", southSite, false, true},
		{"a high charge", "90", southSite, false, false},
		{"an offer does not count", "5", reliefDoc("9kW", "1"), true, true},
	} {
		w := newBilledWorld(t, peakDoc(c.charge))
		w.set(c.rule)
		w.node("a1", "north", "a1", 1)
		w.node("n1", "north", "g1", 1)
		rule := Rule{Operator: true, Myopic: true}.WithTimers(w.s.View(), w.at, w.at)
		b := w.boardByRule(rule)
		expect.Equal(t, c.name+": ASICs run", b.timerNow("north", rule.timers["north"].Limits) > 0, c.asics)
		expect.Equal(t, c.name+": GPUs mine", !b.timerStops(&b.inventory.classes[1]), c.gpus)
		expect.Equal(t, "models of GPUs", len(rule.timers["north"].GPUs), 1)
	}
}

func TestTimersStayUntilANewPeriodOrCharge(t *testing.T) {
	w := newBilledWorld(t, peakDoc("90"))
	w.node("a1", "north", "a1", 1)
	expect.Equal(t, "the leader's timers", Rule{}.WithTimers(w.s.View(), w.at, w.at).timers, nil)
	rule := Rule{Operator: true, Myopic: true}.WithTimers(w.s.View(), w.at, w.at)
	old := rule.timers["north"]
	expect.Equal(t, "lines", w.boardByRule(rule).timerLines("north", old.Limits, 20), []lookahead.Charge{{Line: 20}})
	expect.Equal(t, "lines without timers", w.boardByRule(rule).timerLines("north", nil, 20), nil)
	renewed := func(at workload.Instant) baseline.Timers { return rule.WithTimers(w.s.View(), at, at).timers["north"] }

	w.set(peakDoc("1"))
	expect.Equal(t, "after a new price", renewed(w.at), old)
	expect.Equal(t, "renewed with the month", renewed(billingMonthEnd).Until > billingMonthEnd, true)
	w.set(peakDoc("1") + "charges: [{price: 1 USD/kW, peak: 30m}]")
	expect.Equal(t, "limits after a new charge", len(renewed(w.at).Limits), 2)
}

func TestTimersWithoutMinersLastAnHour(t *testing.T) {
	w := newBilledWorld(t, peakDoc("5"))
	until := func() workload.Instant {
		return Rule{Operator: true, Myopic: true}.WithTimers(w.s.View(), w.at, w.at).timers["north"].Until
	}
	expect.Equal(t, "without devices", until(), start.Add(time.Hour))
	w.node("n1", "north", "g2", 1)
	expect.Equal(t, "with a GPU that mines", until(), billingMonthEnd)
	w.drop(config.KindPool, "kas")
	expect.Equal(t, "without its pool", until(), start.Add(time.Hour))
}

func TestADailyChargeFallsDueOnEachDayOfAPeriod(t *testing.T) {
	w := newBilledWorld(t, "{kind: Tariff, name: flat, currency: USD, charges: [{price: 0.05 USD/kWh}, {price: 2 USD/kW, per: day}]}")
	got := w.composed().operator().Sites["north"].ChargesOver(workload.Window{From: start, Until: start.Add(72 * time.Hour)}, 500)
	expect.Equal(t, "three days", got, []lookahead.Charge{{MicroPerKW: 6e6}})
}

// No ASIC earns the charge, so a timer has to stop them unless the site's own cap does.
func TestATimerHeedsTheWrittenCapButNoPassingCall(t *testing.T) {
	for name, c := range map[string]struct {
		cap, rule string
		limited   bool
	}{
		"a wide cap":                     {"1MW", southSite, true},
		"a cap for none":                 {"1kW", southSite, false},
		"a call at a site without a cap": {"", curtail("1kW") + `until: "2026-01-15T13:00:00Z"`, true},
	} {
		w := newBilledWorld(t, peakDoc("90"))
		w.set(c.rule)
		if c.cap != "" {
			w.set(northHaving("power: {cap: " + c.cap + "}"))
		}
		w.node("a1", "north", "a1", 2)
		rule := Rule{Operator: true, Myopic: true}.WithTimers(w.s.View(), w.at, w.at)
		expect.Equal(t, name, w.boardByRule(rule).timerNow("north", rule.timers["north"].Limits) == 0, c.limited)
	}
}
