package planner

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnOfferOrAQuotaIsBlamedIfItTakesTheWholeGain(t *testing.T) {
	r := twoMiningNodes(t, reliefDoc("9kW", "0.01")).round
	r.Board.energy.quotas = map[workload.SiteName]Quota{"north": {MicroPerKWh: 20_000}}
	for gain, want := range map[workload.Rate]workload.Code{1000: workload.CodeOffer, 3000: workload.CodeEnergyQuota} {
		why, _ := r.dearer(0, 100, gain)
		expect.Equal(t, fmt.Sprint("100 W that gain ", gain), why.Code, want)
	}
	_, blamed := r.dearer(0, 100, 3001)
	expect.Equal(t, "a greater gain", blamed, false)
}

// richRavencoin lets a g1 gross 0.03 USD/h at 250 W, which nets 0.0025 more than KAS.
const richRavencoin = "{kind: Feed, name: rvn, sources: [{value: 0.018}], currency: USD, unit: USD/MH/day}"

func TestANewGPUSaysWhatKeepsItFromItsBestCoin(t *testing.T) {
	for name, c := range map[string]struct {
		policy []string
		code   workload.Code
		figure workload.Figure
	}{
		"nothing":  {nil, workload.CodePrice, workload.FigNext.Of("mining RVN")},
		"an offer": {[]string{richRavencoin, reliefDoc("9kW", "0.06")}, workload.CodeOffer, workload.FigPaysToLeaveIt.Of(50 * 60)},
		"a ceiling": {[]string{targetHaving("use: coin/KAS, measure: devices, max: 0%"),
			"{kind: Target, name: a, use: coin/RVN, measure: devices, min: 100%}"}, workload.CodeTarget, workload.FigTarget.Of("t")},
		"a slow start":                   {[]string{withWarmup, price("0.13")}, workload.CodeStable, workload.FigGain.Of(25_000 - 180*130)},
		"an offer and a slow start":      {[]string{withWarmup, reliefDoc("9kW", "0.08")}, workload.CodeStable, workload.FigGain.Of(1600)},
		"room only for a coin at a loss": {[]string{hashprice("0.1"), curtail("200W")}, workload.CodeCap, workload.FigLoweredBy.Of("grid")},
	} {
		w := worldOfG1(t, 1, c.policy...)
		w.step()
		if got := w.s.Devices.At("n1/0").Reason; got.Code != c.code || !slices.Contains(got.Figures, c.figure) {
			t.Errorf("%s: got %+v, want %s with %+v", name, got, c.code, c.figure)
		}
	}
}

func TestAMinerThatStaysSaysWhetherItsPriceIsLost(t *testing.T) {
	w := twoMiningNodes(t)
	w.pass(time.Minute)
	w.set(richRavencoin)
	w.decide()
	missing := func() string {
		d := w.s.Devices.At("n1/0")
		return w.round.reason(w.round.keyOf(0, &d, w.round.Placed.Uses[0])).Text(workload.FigMissing)
	}
	expect.Equal(t, "in its dwell", missing(), "")
	w.set(lostPrice)
	w.decide()
	expect.Equal(t, "without a price", missing(), "energy price of site north")
}

func TestAReasonIsNewIfItNamesOtherRules(t *testing.T) {
	bare := workload.Why(workload.CodeCap)
	by := func(rule string) workload.Reason {
		return workload.Why(workload.CodeCap, workload.FigLoweredBy.Of(rule))
	}
	expect.Equal(t, "the same rule", tellsOtherwise(by("a"), by("a")), false)
	expect.Equal(t, "another rule", tellsOtherwise(by("a"), by("b")), true)
	expect.Equal(t, "a new rule", tellsOtherwise(bare, by("a")), true)
	expect.Equal(t, "no rule any more", tellsOtherwise(by("a"), bare), true)
}

func TestAJobOverItsTenantsLimitHearsWhatIsInUse(t *testing.T) {
	w := twoMiningNodes(t, tenant("lab", 0, 2))
	w.submit("own", 2, "2", of("lab"), protectedFor(time.Hour))
	w.submit("other", 1, "2")
	w.run()
	id := w.submit("job", 1, "1", of("lab"))
	w.run()
	expect.Equal(t, "reason", w.s.Jobs.At(id).Reason, workload.Why(workload.CodeQuota,
		workload.FigRule.Of("Tenant/lab"), workload.FigNeeds.Of(1), workload.FigInUse.Of(2), workload.FigMayHave.Of(2)))
}

func TestAFasterGPUAsksForALowerBid(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g2", 1)
	w.submit("job", 1, "1")
	expect.Equal(t, "the bid at twice the speed", w.composed().bidFor(&state.Job{}, solve.Line{BidMicro: 1001}), 501)
}

func TestAJobAtALossNamesTheFloorThatItServes(t *testing.T) {
	for bid, want := range map[string]string{"0.01": "t", "0.03": ""} { // Mining nets as much as a bid of 0.03.
		w := newWorld(t, quotaSite("1MWh", "day"), targetHaving("use: training, measure: devices, min: 50%"),
			"{kind: Target, name: a, use: coin/RVN, measure: devices, min: 50%}")
		w.node("n1", "north", "g1", 2)
		w.submit("job", 1, bid)
		expect.Equal(t, "the target at "+bid, w.step().Starts[0].Reason.Text(workload.FigTarget), want)
	}
}

func TestASpareMinerNamesTheCapThatStoppedIt(t *testing.T) {
	w := newWorld(t, netminers)
	w.hall(12)
	w.set(curtail("9kW"))
	w.run()
	w.pass(30 * time.Second)
	w.run()
	w.wantUses(map[string]int{"BTC": 1, "parked": 11})
	w.wantReason("parked", workload.CodeCap)
	for _, d := range w.s.Devices.All() {
		if d.Assigned.Kind == workload.Parked {
			expect.Equal(t, string(d.ID), d.Reason.Text(workload.FigLoweredBy), "grid")
		}
	}
}

func TestAZoneIsFullOnceTheSmallestMinerOfAClassDoesNotFit(t *testing.T) {
	for watts, want := range map[string]int{"369W": 0, "370W": decide.None} { // Both GPUs rest at 50 W, and the g2 would add 320 W.
		w := worldOfG1(t, 1, price("1"), curtail(watts))
		w.node("n2", "north", "g2", 1)
		w.decide()
		got, _ := w.round.fullZone(1)
		expect.Equal(t, watts, got, want)
	}
}

func TestAFullZoneNamesOnlyTheOrderForItself(t *testing.T) {
	w := twoMiningNodes(t, overrideNamed("a", "scope: {node: n1}, use: mine"),
		overrideNamed("b", "scope: {node: n2}, power: {to: 100W}"),
		overrideNamed("c", "scope: {site: north}, power: {to: 100W}"),
		overrideNamed("d", "scope: {node: n1}, power: {to: 100W}"))
	_, by := w.round.fullZone(0)
	expect.Equal(t, "order", by, "d")
}

func TestOnlyARuleThatCouldHoldAClassBackIsNamed(t *testing.T) {
	r := twoMiningNodes(t).round
	for name, c := range map[string]struct {
		kind  config.Kind
		row   decide.Row
		works bool
		want  int
	}{
		"a quota against work":       {config.KindSite, decide.Row{Kind: decide.RowPower, Sense: decide.AtMost}, true, 0},
		"a quota against rest":       {config.KindSite, decide.Row{Kind: decide.RowPower, Sense: decide.AtMost}, false, decide.None},
		"a floor of power":           {config.KindCalendar, decide.Row{Kind: decide.RowPower, Sense: decide.AtLeast}, true, decide.None},
		"a tenant's limit":           {config.KindTenant, decide.Row{Kind: decide.RowTenant}, true, decide.None},
		"a target for another class": {config.KindTarget, decide.Row{Kind: decide.RowAmount, Classes: []int{1}}, true, decide.None},
	} {
		r.Board.rows, r.Board.Problem.Rows = []rowName{{kind: c.kind}}, []decide.Row{c.row}
		r.Result.Binding = []decide.RowReport{{Scope: "row"}}
		expect.Equal(t, name, r.decidingRow(0, decide.None, c.works), c.want)
	}
}

func TestAMinerNamesTheCeilingOfItsBetterCoinFirst(t *testing.T) {
	w := twoMiningNodes(t, targetHaving("use: coin/KAS, measure: devices, max: 25%"),
		"{kind: Target, name: a, use: coin/RVN, measure: devices, max: 25%}")
	for _, d := range w.s.Devices.All() {
		if d.Assigned.Option == "RVN" {
			expect.Equal(t, "target", d.Reason.Text(workload.FigTarget), "t")
		}
	}
	w.wantReason("RVN", workload.CodeTarget)
}

func TestAKeptJobNamesAHeldPlanOrElseItsCostOfStopping(t *testing.T) {
	w := twoMiningNodes(t)
	id := w.submit("job", 1, "1")
	w.run()
	expect.Equal(t, "at its start", w.round.whyKept(id, 1).Code, workload.CodeJob)
	w.pass(time.Hour)
	w.decide()
	expect.Equal(t, "outside the decision", w.round.whyKept(id+1, 1).Code, workload.CodeJob)
	expect.Equal(t, "in a new plan", w.round.whyKept(id, 1).Code, workload.CodeStable)
	w.round.Result.Stage = decide.StageHeld
	expect.Equal(t, "in a held plan", w.round.whyKept(id, 1).Code, workload.CodeHeld)
}

func TestAKeptJobNamesWhatProtectsIt(t *testing.T) {
	same := func(*workload.Spec) {}
	for _, test := range []struct {
		change func(*workload.Spec)
		after  time.Duration
		want   string
	}{
		{same, time.Minute, "Job 1 started too recently to be stopped."},
		{of("lab"), time.Hour, "Job 1 keeps running, because its tenant's guarantee covers it."},
		{protectedFor(2 * time.Hour), time.Hour, "Job 1 keeps running, because its `limits` protect it from preemption."},
	} {
		w := worldOfG1(t, 1, tenant("lab", 1, 0))
		id := w.submit("job", 1, "1", test.change)
		w.run()
		w.pass(test.after)
		w.decide()
		expect.Equal(t, "the reason", w.round.whyKept(id, 1).Without(workload.FigGain).Sentence("USD"), test.want)
	}
}

func TestATieBetweenMiningAndRestIsNoGain(t *testing.T) {
	w := newWorld(t, price("0.2"), hashprice("0.864")) // 180 W cost and gross 0.036 USD/h.
	w.node("n1", "north", "g1", 1)
	w.decide()
	rests, mines := decide.Use{Kind: decide.UseParked, Index: decide.None}, decide.Use{Kind: decide.UseMining}
	expect.Equal(t, "at rest", w.round.reason(reasonKey{use: rests}).Code, workload.CodeUnprofit)
	expect.Equal(t, "mining", w.round.reason(reasonKey{use: mines}).Code, workload.CodePrice)
}

func TestACeilingWithRoomForPartOfAMinerIsTheReason(t *testing.T) {
	w := newWorld(t, "{kind: Target, name: goal, use: mining, measure: power, max: 400W}")
	w.node("n1", "north", "g2", 1)
	w.node("n2", "north", "g1", 1)
	w.run()
	for k, c := range w.round.Board.mining.cells {
		expect.Equal(t, "the obstacle of "+string(c.option.ID), w.round.ceilingWithoutRoom(k), "goal")
	}
	w.wantReason("parked", workload.CodeTarget)
}

// Two miners of 200 W keep the target with room to spare, so the solver need not put a price on it.
func TestAMinerThatATargetNeedsNamesIt(t *testing.T) {
	w := worldOfG1(t, 4, price("0.3"), targetHaving("use: mining, measure: power, min: 260W"))
	w.run()
	w.pass(time.Hour)
	w.decide()
	r := w.round
	r.Result.Binding, r.Result.Targets[0].Code = nil, decide.TargetNotBinding
	miner := slices.IndexFunc(r.Placed.Uses, func(u decide.Use) bool { return u.Kind == decide.UseMining })
	why := r.reason(r.keyOf(miner, r.Board.inventory.states[miner], r.Placed.Uses[miner]))
	expect.Equal(t, "reason", why.Text(workload.FigTarget), "t")
}
