package planner

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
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

// twoLines has lines at 1 kW and 2 kW, which add 0.01 and 0.02 USD to a kWh. 100 W are outside the decision.
func twoLines(s side) peak {
	return peak{side: s, aside: 100, lines: []peakLine{{watts: 1000, micro: 10_000}, {watts: 2000, micro: 20_000}}}
}

func TestAResultPointsToTheSideOfALineThatPays(t *testing.T) {
	for name, c := range map[string]struct {
		beyond int
		draw   int64
		bind   decide.RowReport
		want   int
	}{
		"power is worth the charge": {0, 900, decide.RowReport{Scope: "zone", PriceMicroUnit: 10_001}, 1},
		"a tie":                     {0, 900, decide.RowReport{Scope: "zone", PriceMicroUnit: 10_000}, 0},
		"another zone binds":        {0, 900, decide.RowReport{Scope: "zone", Index: 1, PriceMicroUnit: 1e6}, 0},
		"a row binds":               {0, 900, decide.RowReport{Scope: "row", PriceMicroUnit: 1e6}, 0},
		"at the last line":          {2, 1900, decide.RowReport{Scope: "zone", PriceMicroUnit: 1e6}, 2},
		"below the last line":       {2, 1899, decide.RowReport{}, 1},
	} {
		r := Round{draw: []int64{c.draw}, Result: decide.Result{Binding: []decide.RowReport{c.bind}}}
		expect.Equal(t, name, r.favouredSide(twoLines(side{beyond: c.beyond})), c.want)
	}
}

func TestTheChargeBelowALineIsRefunded(t *testing.T) {
	e := twoMiningNodes(t).round.Board.energy
	for beyond, want := range []int64{0, 900 * 10, 900*10 + 1900*20} {
		e.peaks["north"] = twoLines(side{beyond: beyond})
		expect.Equal(t, fmt.Sprint("beyond ", beyond), e.peakCorrection(), want)
	}
	e.peaks["north"] = peak{lines: []peakLine{{watts: 50, micro: 10_000}}}
	expect.Equal(t, "80 idle watts over a line of 50", e.peakCorrection(), -30*10)
}

func TestAPeakIsBlamedOnlyIfItTakesTheGain(t *testing.T) {
	r := twoMiningNodes(t).round
	for name, c := range map[string]struct {
		beyond int
		more   int64
		gain   workload.Rate
		want   bool
	}{
		"up to the line":             {0, 100, 0, false},
		"over a line that caps":      {0, 200, 1e6, true},
		"the charge equals the gain": {1, 200, 2000, true},
		"the gain pays the charge":   {1, 200, 2001, false},
	} {
		r.Board.energy.peaks["north"] = twoLines(side{beyond: c.beyond})
		_, got := r.whyPeakTooHigh(0, c.more, c.gain)
		expect.Equal(t, name, got, c.want)
	}
}

func TestArrivalsKeepBelowBothLineAndCap(t *testing.T) {
	r := twoMiningNodes(t, curtail("850W")).round
	r.Board.energy.peaks["north"] = twoLines(side{beyond: 1})
	expect.Equal(t, "limits", r.peakLimits(), map[int]int64{0: 850})
	r.Board.energy.peaks["north"] = peak{side: side{across: 1}}
	expect.Equal(t, "without a line", r.peakLimits(), nil)
}

// 395 hours of the month are left.
func TestWithoutAForecastEachLineSpreadsItsOwnCharge(t *testing.T) {
	w := newBilledWorld(t, `{kind: Tariff, name: flat, currency: USD, charges: [{price: 0.05 USD/kWh},
 {price: 7.9 USD/kW, minimum: 2kW}, {price: 3.95 USD/kW, peak: 30m, minimum: 1kW}, {price: 1 USD/kW, peak: 1h, minimum: 9kW}]}`)
	expect.Equal(t, "peaks without devices", len(w.composed().energy.peaks), 0)
	w.node("a1", "north", "a1", 1)
	b := w.composed()
	b = b.recompose(terms{contracts: b.terms.contracts, forecasts: map[workload.SiteName]siteForecast{}})
	expect.Equal(t, "the lines within reach", b.energy.peaks["north"].lines, []peakLine{
		{free: 1000, watts: 1000, micro: 10_000, steep: 10_000, until: billingMonthEnd},
		{free: 2000, watts: 2000, micro: 20_000, steep: 20_000, until: billingMonthEnd},
	})
}

func TestThePresentDrawStandsInForAnUnmeasuredPeak(t *testing.T) {
	w := twoMiningNodes(t, southSite)
	w.node("s1", "south", "a1", 1)
	w.submit("pair", 2, "1")
	w.set(peakDoc("90"), "{kind: Override, name: o, scope: {device: n1/0}, use: park, reason: r}")
	b := w.composed()
	expect.Equal(t, "the ordered draw", b.excluded.standingWatts("north"), 3*200+20)
	expect.Equal(t, "the greatest step", b.greatestStep("north"), 2*280)
	d := &b.terms.contracts["north"].demands[0]
	d.Suppose(0)
	d.Measured = false
	eb := energyBuilder{energy: b.energy}
	expect.Equal(t, "the line", eb.demandCharges("north")[0].Line, 3*200+20)
}

func TestALargeFleetCrossesALineOnlyForMoneyOrADuty(t *testing.T) {
	for name, c := range map[string]struct {
		charge, rule string
		working      int
	}{
		"nothing asks for it":     {"900", southSite, 0},
		"mining earns the charge": {"1", southSite, fewDevices + 1},
		"a target":                {"900", targetHaving("use: mining, measure: devices, min: 3 GPUs"), 3},
		"a guarantee":             {"900", tenant("default", 1, 0), 1},
	} {
		w := newBilledWorld(t, price("0.05")+"charges: [{minimum: 4100W, price: "+c.charge+" USD/kW}]") // The fleet rests at 4,020 W.
		w.set(c.rule)
		w.node("n1", "north", "g1", fewDevices+1)
		w.submit("job", 1, "0.1")
		w.step()
		expect.Equal(t, name, fewDevices+1-w.uses()["parked"], c.working)
		if c.working == 0 {
			w.wantJob(1, workload.Queued, workload.CodePeak)
		}
	}
}

func TestAQuotaPlansForTheDrawThatEarnsItsCharge(t *testing.T) {
	for charge, want := range map[string]int64{"1": 400, "90": 40} {
		w := newBilledWorld(t, dearAfternoon+"demandCharge: {per: month, price: "+charge+" USD/kW}")
		w.set(quotaSite("100kWh", "month"))
		w.node("n1", "north", "g1", 2)
		eb := w.energyStep()
		demand, _ := eb.demand("north", billingMonthEnd)
		expect.Equal(t, "the line at "+charge, eb.payingLines("north", demand, 0)[0].Line, want)
		expect.Equal(t, "the quota has a price at "+charge, eb.quotas["north"].MicroPerKWh > 0, want > 40)
	}
}

func TestAmongSidesTargetsComeBeforeMoney(t *testing.T) {
	w := twoMiningNodes(t, targetHaving("use: mining, measure: devices, min: 50%"))
	b := w.round.Board
	b.energy.peaks["north"] = peak{}
	round := func(short, worth, draw int64) *Round {
		result := decide.Result{ObjectiveMicroPerHour: worth, Targets: []decide.TargetReport{{Short: short}}}
		return &Round{Board: b, Result: result, draw: []int64{draw}}
	}
	shrunk := round(0, 9, 100)
	shrunk.withoutShares = round(0, 1, 100)
	for name, c := range map[string]struct{ winner, loser *Round }{
		"the smaller miss":               {round(1, 1, 100), round(2, 9, 100)},
		"more money":                     {round(1, 9, 100), round(1, 1, 100)},
		"no share is reached by parking": {round(0, 5, 200), shrunk},
	} {
		expect.Equal(t, name+" stays", c.winner.better(c.loser) == c.winner, true)
		expect.Equal(t, name+" wins", c.loser.better(c.winner) == c.winner, true)
	}
}

func TestASiteKeepsItsSideWhileAnotherIsTried(t *testing.T) {
	w := newWorld(t, southSite, peakDoc("900"))
	w.node("n1", "north", "g1", 1)
	w.node("s1", "south", "g1", 1)
	r := w.composed().solveChecked(nil, decide.Budget{})
	for _, site := range []workload.SiteName{"north", "south"} {
		r = r.decideWithSides(map[workload.SiteName]side{site: {beyond: 1, across: 7}}, solver{})
	}
	expect.Equal(t, "north", r.Board.energy.peaks["north"].side, side{beyond: 1, across: 7})
}

func TestABoardBeginsOnTheSideOfThePresentDraw(t *testing.T) {
	w := newBilledWorld(t, price("0.05")+"charges: [{minimum: 100W, price: 1 USD/kW}]")
	w.node("n1", "north", "g1", 2)
	expect.Equal(t, "at rest", w.composed().energy.peaks["north"].side, side{})
	w.step()
	expect.Equal(t, "ordered to mine", w.composed().energy.peaks["north"].side, side{beyond: 1})
	expect.Equal(t, "uses", w.uses(), map[string]int{"KAS": 2})
}

// Four GPUs mine at 800 W, and jobs take two of them in a tenth of the time. An ASIC earns too little for the charge.
func TestMinersGiveWayInTheBusyHoursOfJobs(t *testing.T) {
	w := newBilledWorld(t, peakDoc("20"))
	w.node("n1", "north", "g1", 4)
	w.node("a1", "north", "a1", 1)
	v := w.s.View()
	levels := append(make([]state.JobLoad, 9), state.JobLoad{Devices: 2, Watts: 600, Pays: 2e6})
	v.JobLoads = map[workload.SiteName]state.JobLoad{"north": {Levels: levels}}
	l := Compose(v, w.docs, w.at, w.at).energy.peaks["north"].lines[0]
	expect.Equal(t, "the line, as the busy hours exceed it by less than half an ASIC", l.watts, 2*300+2*200+20)
	expect.Equal(t, "the surcharge, just above the best miner's margin", l.micro, 25_000_000/180-50_000+1)
}

func TestAMovingShareIsShortOnlyUpToTheLowerOfTwoLimits(t *testing.T) {
	for seeks, want := range map[workload.PPM]int64{0: 5e6, 1: 2e6} {
		own := rowName{kind: config.KindTarget, name: "t", sense: decide.AtLeast, seeks: seeks}
		r := &Round{Board: &Board{rows: []rowName{own}, Problem: decide.Problem{Rows: []decide.Row{{Limit: 10}}}}}
		other := &Round{Board: &Board{Problem: decide.Problem{Rows: []decide.Row{3: {Limit: 7}}}, rows: []rowName{
			{kind: config.KindCoin, name: "t", sense: decide.AtLeast},
			{kind: config.KindTarget, name: "u", sense: decide.AtLeast},
			{kind: config.KindTarget, name: "t", sense: decide.AtMost},
			own,
		}}}
		expect.Equal(t, "beside a lower limit", r.shortBeside(decide.TargetReport{Short: 5e6}, other), want)
		expect.Equal(t, "beside no such row", r.shortBeside(decide.TargetReport{Short: 5e6}, &Round{Board: &Board{}}), 5e6)
	}
}

func TestAMachineInSomebodyElsesSleepLeavesItsPartOfThePeakToOthers(t *testing.T) {
	w := newBilledWorld(t, peakDoc("2"))
	w.node("n1", "north", "g1", 2)
	w.run()
	w.pass(16*24*time.Hour + 4*time.Hour) // In the 7 hours that are left, no new peak pays.
	w.node("n2", "north", "g1", 1)
	w.run()
	w.wantUses(map[string]int{"KAS": 2, "parked": 1})
	for _, id := range []workload.DeviceID{"n1/0", "n1/1"} {
		w.patchDevice(id, func(d *state.Device) { d.SetCondition(workload.FaultAsleep, "") })
	}
	w.run()
	w.wantUses(map[string]int{"KAS": 3})

	for _, id := range []workload.DeviceID{"n1/0", "n1/1"} {
		w.patchDevice(id, func(d *state.Device) { d.ReplaceConditions(nil) })
	}
	w.run()
	expect.Equal(t, "at most two mine after the wake", w.uses()["KAS"] <= 2, true)
}

// The job draws 200 W, and so seems to exceed its own peak by 100 W. Their charge is spread over the month's last minutes.
func TestTheDriftOfADemandChargeStopsNoJobThatHasJustResumed(t *testing.T) {
	for resumed, want := range map[bool]workload.Phase{false: workload.Queued, true: workload.Active} {
		w := newBilledWorld(t, peakDoc("0.5"))
		w.node("n1", "north", "g1", 1)
		id := w.startNow(1, "0.06", savesOften)
		w.measureJob(id, 200)
		_, monthEnd := w.s.Effective().Month(w.at)
		w.pass(monthEnd.Sub(w.at) - 80*time.Minute)
		if resumed {
			w.do(state.Command{Cancel: &state.JobCancelled{Job: w.startNow(1, "9")}})
			w.obey()
			w.run()
			w.wantPhase(workload.Active, id)
			w.measureJob(id, 200)
		}
		w.pass(55 * time.Minute)
		w.run()
		w.wantPhase(want, id)
	}
}

// The gang would repay a new peak, but may not stop the replica. The miners pay only below the billed minimum.
func TestMinersStayUnderTheLineBesideAReplicaThatKeepsAGangOut(t *testing.T) {
	w := newBilledWorld(t, "{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.05 USD/kWh}], charges: [{price: 40 USD/kW, peak: 15m, minimum: 750W}]}")
	w.set(targetHaving("use: training, measure: devices, min: 10%")) // Without a target, the solver is offered no stop.
	w.node("n1", "north", "g1", 3)
	w.serve(1, 3_000_000)
	w.rest()
	w.submit("gang", 3, "2")
	w.rest()
	w.wantUses(map[string]int{"job 1": 1, "KAS": 2})
}
