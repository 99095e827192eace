package planner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func reliefDoc(baseline, pay string) string {
	return fmt.Sprintf("\nkind: Calendar\nname: evening\nsite: north\noffer: {baseline: %s, pay: %s USD/kWh}\n", baseline, pay)
}

// Two devices bring 0.0150/h each by mining with 200 W, 20 W of it idle draw.
func TestAnOfferIsTakenUpWhereItPays(t *testing.T) {
	for name, tt := range map[string]struct {
		baseline, pay string
		mine          int
		objective     workload.Rate // micro/h
	}{
		// Parked: 0.040 kW at 0.05, and 0.1 for each kW of the 0.96 below the baseline.
		"pays more than mining": {"1kW", "0.1", 0, 94_000},
		// Mining: 2 x 0.015, and 0.05 x 0.6.
		"pays less than mining": {"1kW", "0.05", 2, 60_000},
		// Parked it would earn 0.004, so it is left, and a kWh costs what it costs.
		"baseline far below": {"100W", "0.1", 2, 30_000},
		// Parked 0.1 x 0.35 less idle draw; mining, above the baseline, 0.030.
		"baseline between": {"390W", "0.1", 0, 33_000},
		// At twice its price mining would still pay, so that more than the baseline is drawn.
		"draws above it all the same": {"300W", "0.07", 2, 30_000},
	} {
		w := newWorld(t)
		w.node("n1", "north", "g1", 2)
		w.set(reliefDoc(tt.baseline, tt.pay))
		w.run()
		if got := w.uses()["KAS"]; got != tt.mine {
			t.Errorf("%s: %d mine, want %d", name, got, tt.mine)
		}
		if plan, _ := w.round.Plan(); plan.Objective != tt.objective || plan.Bound < plan.Objective {
			t.Errorf("%s: objective %d, bound %d, want %d", name, plan.Objective, plan.Bound, tt.objective)
		}
	}
}

// What the simpler rules would have been paid is counted beside the plan.
func TestTheSimplerRulesArePaidToo(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.set(reliefDoc("1kW", "0.1"))
	w.run()
	mining, parked := w.round.Board.Baseline()
	if mining != 2*15_000+60_000 || parked != 94_000 {
		t.Errorf("all mining %d, all parked %d", mining, parked)
	}
}

func TestOfferSteps(t *testing.T) {
	w := newWorld(t)
	w.set("\nkind: Calendar\nname: evening\nsite: north\noffer: {baseline: 1kW, pay: 0.1 USD/kWh}\nwindow: {hours: \"17:00-21:00\"}\n",
		"\nkind: Calendar\nname: peak\nterritory: DE\noffer: {baseline: 2kW, pay: 0.2 USD/kWh}\nwindow: {hours: \"19:00-20:00\"}\n")
	var got []string
	for _, s := range OfferSteps(w.s.Effective(), "north", start, start+24*workload.HourMillis) {
		got = append(got, fmt.Sprintf("%s %d %d", s.At.Time().Format("15:04"), s.MicroPerKWh, s.Baseline))
	}
	want := []string{"12:00 0 0", "16:00 100000 1000", "18:00 200000 2000", "19:00 100000 1000", "20:00 0 0"} // the site is an hour ahead
	if !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if steps := OfferSteps(w.s.Effective(), "nowhere", start, start+1); len(steps) != 1 || steps[0].MicroPerKWh != 0 {
		t.Errorf("an unknown site is offered %v", steps)
	}
}

func TestAnOfferSaysWhyAndLeavesNoDwellBehind(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.run()
	w.pass(time.Hour)
	w.set(reliefDoc("1kW", "0.1"))
	w.run()
	w.wantUses(map[string]int{"parked": 2})
	w.wantReason("parked", workload.CodeOffer)
	w.settled()
	w.pass(time.Minute)
	w.drop(config.KindCalendar, "evening")
	w.run()
	w.wantUses(map[string]int{"KAS": 2})
}

// A price that moves while the offer stands finds what it parked at rest.
func TestTheDwellHoldsWithinAnOffer(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 2)
	w.run()
	w.pass(time.Hour)
	w.set(reliefDoc("1kW", "0.1"))
	w.run()
	w.wantUses(map[string]int{"parked": 2})
	w.pass(time.Minute)
	w.set("\nkind: Feed\nname: kas\nsources: [{value: 0.9}]\ncurrency: USD\nunit: USD/GH/day\n")
	w.run()
	w.wantUses(map[string]int{"parked": 2})
	w.pass(10 * time.Minute)
	w.run()
	w.wantUses(map[string]int{"KAS": 2})
}

func TestTheBestOpenOfferPaysForAllThatASiteLeavesUndrawn(t *testing.T) {
	w := twoMiningNodes(t, southSite, reliefDoc("1kW", "0.02"),
		"{kind: Calendar, name: less, site: north, offer: {baseline: 2kW, pay: 0.01 USD/kWh}}",
		"{kind: Calendar, name: far, site: south, offer: {baseline: 1kW, pay: 0.03 USD/kWh}}",
		`{kind: Calendar, name: later, site: north, offer: {baseline: 2kW, pay: 1 USD/kWh}, window: {hours: "14:00-15:00"}}`)
	w.set("{kind: Override, name: f, scope: {node: n1}, freeze: true, reason: r}")
	w.decide()
	expect.Equal(t, "pay at both sites", w.round.reliefPay(), 200*20+1000*30)
	expect.Equal(t, "two free miners and their offer", w.round.worth(), 2*15_000+200*20)
	expect.Equal(t, "steps", OfferSteps(w.s.Effective(), "north", start, start.Add(time.Hour)), []ledger.OfferStep{
		{At: start, MicroPerKWh: 20_000, Baseline: 1000},
		{At: start.Add(time.Hour), MicroPerKWh: 1e6, Baseline: 2000},
	})
	expect.Equal(t, "an unknown site", OfferSteps(w.s.Effective(), "nowhere", start, start), []ledger.OfferStep{{At: start}})
}

func TestTheMostThatASiteCanDrawHeedsBansAndCaps(t *testing.T) {
	for rule, want := range map[string]int64{southSite: 3300, miningBan: 320, curtail("1kW"): 1000, curtail("0W"): 0} {
		w := newWorld(t, rule)
		w.node("a1", "north", "a1", 1)
		w.node("n1", "north", "g1", 1)
		w.submit("job", 1, "1")
		b := w.composed()
		expect.Equal(t, rule, b.inventory.most(&b.Problem, "north", 0), want)
	}
}

func TestTheFirstOfTheBestPlausibleOffersCounts(t *testing.T) {
	var s siteNow
	for i, micro := range []int64{1, maxEnergyMicro, maxEnergyMicro, maxEnergyMicro + 1} {
		s.better(fmt.Sprint(i), &config.Offer{Pay: config.Amount{Micro: micro}})
	}
	expect.Equal(t, "offer", s.offer, relief{name: "1", micro: maxEnergyMicro})
}
