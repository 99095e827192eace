package planner

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

func peakDoc(price string) string {
	return fmt.Sprintf("\nkind: Tariff\nname: flat\ncurrency: USD\nbands: [{price: 0.05 USD/kWh}]\ndemandCharge: {price: %s USD/kW, per: month}\n", price)
}

// newBilledWorld is a world whose site has paid its tariff since before the month began.
func newBilledWorld(t rapid.TB, policy string) *world {
	w := newWorld(t, policy)
	load := w.s.LoadOf("north")
	load.From -= 31 * 24 * workload.HourMillis
	w.s.Book.SetLoad("north", load)
	return w
}

// A kW of mining brings 0.0889/h beyond its energy, and 395 hours of the month are
// left: 35 USD for a kW are just worth it.
func TestANewPeakHasToPayItsCharge(t *testing.T) {
	for price, mine := range map[string]int{"30": 2, "40": 0} {
		w := newBilledWorld(t, peakDoc(price))
		w.node("n1", "north", "g1", 2)
		w.run()
		if got := w.uses()["KAS"]; got != mine {
			t.Errorf("at %s USD/kW %d mine, want %d", price, got, mine)
		}
		if mine == 0 {
			w.wantReason("parked", workload.CodePeak)
		}
		w.settled()
	}
}

// What was drawn once may be drawn again for nothing: devices that joined late in
// the month rest until the next, those that set the peak work on.
func TestThePeakSoFarIsFree(t *testing.T) {
	w := newBilledWorld(t, peakDoc("2"))
	w.node("n1", "north", "g1", 2)
	w.run()
	w.wantUses(map[string]int{"KAS": 2})
	w.pass(16*24*time.Hour + 4*time.Hour) // 7 hours are left
	w.node("n2", "north", "g1", 2)
	w.run()
	w.wantUses(map[string]int{"KAS": 2, "parked": 2})
	w.wantReason("parked", workload.CodePeak)
	peak := w.round.Board.energy.peaks["north"].lines[0]
	if peak.free != 400 || peak.micro != 2_000_000/7+1 {
		t.Errorf("the board knows %+v", peak)
	}
	x, err := w.round.ExplainDevice("n2/0")
	if err != nil || x.Alternatives[1].Reason.Code != workload.CodePeak {
		t.Errorf("explained as %s, %v", x.Alternatives[1].Reason.Sentence("USD"), err)
	}
	job := w.submit("dear", 2, "1") // 0.6 kW instead of 0.04 cost 0.16/h more
	w.run()
	w.wantJob(job, workload.Active, workload.CodeJob)
	w.pass(8 * time.Hour) // another month
	w.run()
	w.wantUses(map[string]int{"KAS": 2, "job 1": 2})
}

// The ASICs earn their charge, and the only job cannot reach the floor beside any of them.
func TestAFloorOutOfReachKeepsNoMinerUnderTheLine(t *testing.T) {
	w := newBilledWorld(t, peakDoc("2"))
	w.set("{kind: Target, name: t, use: training, measure: power, min: 50%}")
	w.node("n1", "north", "g1", 1)
	w.node("a1", "north", "a1", 4)
	w.submit("cheap", 1, "0.001")
	w.outlastDwell()
	w.wantUses(map[string]int{"BTC": 4, "job 1": 1})
}

// On small fleets the plan is the best there is, by counting all.
func TestPeaksAreWeighedExactly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		price := rapid.IntRange(1, 60).Draw(t, "price")
		second := fmt.Sprintf("charges: [{price: %d USD/kW, peak: 30m, minimum: %dW}]\n", rapid.IntRange(0, 30).Draw(t, "second price"), rapid.IntRange(0, 4000).Draw(t, "minimum"))
		w := newBilledWorld(t, peakDoc(fmt.Sprint(price))+second)
		old, gpus, asics := rapid.IntRange(0, 3).Draw(t, "old"), rapid.IntRange(0, 3).Draw(t, "gpus"), rapid.IntRange(0, 2).Draw(t, "asics")
		if old > 0 {
			w.node("n1", "north", "g1", old)
			w.run()
			w.pass(time.Hour)
		}
		if gpus+asics == 0 {
			return
		}
		if gpus > 0 {
			w.node("n2", "north", "g1", gpus)
		}
		if asics > 0 {
			w.node("n3", "north", "a1", asics)
		}
		w.pass(time.Duration(rapid.IntRange(0, 380).Draw(t, "hours")) * time.Hour)
		plan, _ := w.decide()
		peak := w.round.Board.energy.peaks["north"]
		best := int64(-1 << 62)
		for g := range old + gpus + 1 {
			for a := range asics + 1 {
				idle := int64(old+gpus+asics) * 20
				draw := idle + int64(g)*180 + int64(a)*2980
				net := int64(g)*25_000 + int64(a)*200_000 - draw*50
				for _, l := range peak.lines {
					net -= workload.MulDiv(l.micro, max(0, draw-l.free), 1000, workload.Up)
				}
				best = max(best, net)
			}
		}
		// What starts is charged for nothing here: no profile names a warm-up.
		// A standing plan is held while its proven gap is small, on either side of the line.
		held := int64(0)
		rounds := []*Round{w.round}
		for i := range peak.lines {
			rounds = append(rounds, w.round.decideWithSides(map[workload.SiteName]side{"north": {beyond: i + 1}}, solver{}))
		}
		for _, r := range rounds {
			if r.Result.Stage == decide.StageHeld {
				held = max(held, r.Result.GapMicroPerHour)
			}
		}
		if got := int64(plan.Objective); got < best-held-2 || got > best+2 {
			t.Fatalf("the plan nets %d, the best %d; %+v", got, best, peak)
		}
	})
}

// Mining earns 0.1389 USD a kWh. The site is new, and so bears 395 of the month's 744 hours. It is 13:00.
func TestChargesReachTheDecision(t *testing.T) {
	const flat = "{price: 0.05 USD/kWh}, "
	for _, c := range []struct {
		charges    string
		gpus, want int
	}{
		{flat + `{price: 60 USD/kW}`, 2, 2},
		{flat + `{price: 70 USD/kW}`, 2, 0},
		{flat + `{price: 10 USD/kW}, {price: 20 USD/kW, hours: "12:00-16:00"}`, 2, 0},
		{flat + `{price: 10 USD/kW}, {price: 20 USD/kW, hours: "16:00-20:00"}`, 2, 2},
		{flat + `{price: 60 USD/kW}, {price: 20 USD/kW, hours: "16:00-20:00"}`, 2, 0},
		{flat + `{price: 90 USD/kW, above: 440W}`, 4, 2},
		{flat + `{price: 1 USD/kW}, {price: 90 USD/kW, peak: 1h, minimum: 24kW}`, 300, 100},
		{`{price: 0.2 USD/kWh, upTo: 9MWh}, {price: 0.05 USD/kWh, above: 9MWh}`, 2, 0},
		{`{price: 0.2 USD/kWh, upTo: 50kWh}, {price: 0.05 USD/kWh, above: 50kWh}`, 2, 2},
		{`{price: 0.05 USD/kWh, upTo: 9MWh}, {price: 0.2 USD/kWh, above: 9MWh}`, 2, 2},
	} {
		w := newWorld(t, "\n{kind: Tariff, name: flat, currency: USD, charges: ["+c.charges+"]}\n")
		for n := range c.gpus / 2 {
			w.node(fmt.Sprint("n", n), "north", "g1", 2)
		}
		w.observe()
		w.run()
		if got := w.uses()["KAS"]; got != c.want {
			t.Errorf("%s: got %d miners, want %d", c.charges, got, c.want)
		}
	}
}
