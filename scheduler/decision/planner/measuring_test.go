package planner

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

const realMiners = `
kind: Miner
name: rex
algorithms: [kheavyhash, kawpow]
devices: [cuda]
args: [mine]
---
kind: Miner
name: steer
algorithms: [sha256d]
devices: [netminer]
args: [steer]
---
kind: DeviceProfile
model: g9
measure: true
training: {speed: 1.0, power: 450W}
idle: 20W
`

// realNode registers devices that are not simulated. An ASIC computes the given algorithm.
func (w *world) realNode(name, model, algorithm string, n int) {
	w.t.Helper()
	reg := &state.NodeRegistered{Node: workload.NodeID(name), Site: "north", Boot: "b1", Instance: "i1", Address: name + ":1"}
	for i := range n {
		d := device(name, i, model)
		d.Sim, d.Driver, d.Algorithm = false, "nvml", algorithm
		if d.Kind == workload.ASIC {
			d.Driver = "netminer"
		}
		reg.Devices = append(reg.Devices, d)
	}
	w.do(state.Command{Node: reg})
}

// measure records a reading of the option that a device mines, as the leader does.
func (w *world) measure(id workload.DeviceID, hashrate, watts int64) {
	w.t.Helper()
	d := w.s.Devices.At(id)
	rating := w.s.Rate(w.s.Policy, &d)
	o, ok := rating.Option()
	if !ok {
		w.t.Fatalf("%s: got %v, want a device that mines", id, d.Assigned)
	}
	setting, release := rating.SettingOf(o)
	reading := market.Reading{Setting: setting, Release: release, Hashrate: hashrate, Watts: workload.BoardWatts(watts)}
	var lists []state.ReadingList
	if d.Kind == workload.ASIC {
		lists = append(lists, state.ReadingList{Device: id, Readings: d.Readings.With(reading)})
	}
	if d.Kind == workload.GPU || o.Learned {
		lists = append(lists, state.ReadingList{Model: d.Model, Readings: w.s.Readings[d.Model].With(reading)})
	}
	w.do(state.Command{Readings: &state.ReadingsChanged{Lists: lists}})
}

// finishTrials measures each option that n/0 tries. RVN nets 0.0145 USD/h, and KAS 0.005.
func (w *world) finishTrials() {
	w.t.Helper()
	rates := map[workload.CoinName][2]int64{"RVN": {62e9, 330}, "KAS": {0.6e12, 200}}
	for range rates {
		w.run()
		d := w.s.Devices.At("n/0")
		if d.Reason.Code != workload.CodeMeasuring {
			w.t.Fatalf("got %v for %s, want a trial", d.Assigned, d.Reason.Code)
		}
		w.pass(30 * time.Second)
		if p := w.run(); len(p.Moves) > 0 {
			w.t.Fatalf("in the middle of a trial: got moves %+v, want none", p.Moves)
		}
		w.measure("n/0", rates[d.Work.Coin][0], rates[d.Work.Coin][1])
	}
	w.run()
}

func TestAnUnknownGPUTriesEachAlgorithmAndKeepsTheBest(t *testing.T) {
	w := newWorld(t, realMiners)
	w.node("big", "north", "a1", 500) // Beside these, the trials are far within the hold's gap.
	w.run()
	w.realNode("n", "g-unknown", "", 2)
	w.finishTrials()
	w.wantUses(map[string]int{"BTC": 500, "RVN#rex": 2})
	w.wantReason("RVN#rex", workload.CodePrice)
	if got := w.s.Devices.At("n/1").Work; got.Hash != 62e9 || got.Watts != 330 {
		t.Errorf("got %+v, want the measured 62 MH/s at 330 W", got)
	}
	job := w.submit("j", 1, "1")
	w.run()
	if got := w.s.Jobs.At(job).Reason.Code; got != workload.CodeNoProfile {
		t.Errorf("a job: got %s, want NO_PROFILE, as the driver gives no power limit", got)
	}
}

func TestATrialYieldsToAJobAndObeysCaps(t *testing.T) {
	w := newWorld(t, realMiners)
	w.realNode("n", "g9", "", 2)
	w.run()
	w.submit("j", 2, "0.05")
	w.run()
	w.wantUses(map[string]int{"job 1": 2})

	w = newWorld(t, realMiners, "kind: Site\nname: north\nzone: UTC\nterritory: DE\npower: {cap: 400W}\ntariff: flat\n")
	w.realNode("n", "g9", "", 1)
	w.run()
	w.wantReason("parked", workload.CodeCap)
}

// The profile promises 0.0075 USD/h. The card really loses 0.0065, which is more than at rest.
func TestAMeasuredLossStopsMiningWithinTheDwell(t *testing.T) {
	w := newWorld(t, realMiners)
	w.drop(config.KindPool, "kas")
	w.realNode("n", "g1", "", 2)
	w.run()
	w.wantUses(map[string]int{"RVN": 2})
	w.pass(time.Minute)
	w.measure("n/0", 20e9, 330)
	w.run()
	w.wantUses(map[string]int{"parked": 2})
	w.wantReason("parked", workload.CodeUnprofit)
}

func TestNewFiguresRestartNoMiner(t *testing.T) {
	w := newWorld(t, realMiners)
	w.realNode("n", "a1", "sha256d", 3)
	w.run()
	w.measure("n/0", 90e15, 3000)
	w.measure("n/1", 40e15, 2900)
	p := w.run()
	if len(p.Moves) != 1 || p.Moves[0].Device != "n/1" || p.Moves[0].Use.Kind != workload.Parked {
		t.Errorf("got moves %+v, want the weak n/1 parked alone", p.Moves)
	}
	if got := w.s.Devices.At("n/0").Work.Hash; got != 90e15 {
		t.Errorf("n/0: got %d, want the measured 90 TH/s", got)
	}
}

func TestAnUnknownASICMinesOnUntilItsReadingsDecide(t *testing.T) {
	w := newWorld(t, realMiners)
	w.realNode("n", "a-unknown", "sha256d", 1)
	w.run()
	w.wantReason("BTC", workload.CodeMeasuring)

	w.measure("n/0", 14e15, 0)
	w.run()
	w.wantReason("BTC", workload.CodeNoProfile)

	w.measure("n/0", 14e15, 1400)
	w.run()
	w.wantReason("parked", workload.CodeUnprofit)
}

func TestAnASICWithoutWorkRestsOnlyForBansCapsAndPeople(t *testing.T) {
	for name, tt := range map[string]struct {
		kind   config.Kind
		policy string
		want   workload.Code
	}{
		"a ban":    {config.KindCalendar, "territory: DE\nforbids: [mine]\nfrom: 2026-01-01\n", workload.CodeBan},
		"a cap":    {config.KindOverride, "scope: {site: north}\npower: {to: 3kW}\nreason: test\n", workload.CodeCap},
		"a person": {config.KindOverride, "scope: {site: north}\nuse: park\nreason: test\n", workload.CodeOverride},
		"a freeze": {config.KindOverride, "scope: {site: north}\nfreeze: true\nreason: test\n", workload.CodeNoProfile},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, realMiners)
			w.realNode("n", "a-unknown", "scrypt", 1)
			check := func(want workload.Code) {
				t.Helper()
				w.run()
				w.run()
				w.wantReason("parked", want)
				got := w.s.Rate(w.s.Policy, w.s.Devices.Ref("n/0")).Unmanaged()
				if got != (want == workload.CodeNoProfile) {
					t.Errorf("for %s: got unmanaged %v, want the opposite", want, got)
				}
			}
			check(workload.CodeNoProfile)
			w.set("kind: " + string(tt.kind) + "\nname: rule\n" + tt.policy)
			check(tt.want)
			w.drop(tt.kind, "rule")
			check(workload.CodeNoProfile)
		})
	}
}

func TestASecondChoiceKeepsADeviceInItsGangsClass(t *testing.T) {
	w := newWorld(t, realMiners, "kind: Miner\nname: spare\nalgorithms: [kheavyhash, kawpow]\ndevices: [cuda]\nargs: [mine]\ndevFee: 1%\n")
	w.realNode("m", "g1", "", 1)
	w.realNode("n", "g1", "", 1)
	w.run()
	w.do(state.Command{Avoided: &state.ChoicesAvoided{Devices: []state.DeviceAvoids{{Device: "m/0", Avoids: []market.Avoid{{Miner: "rex"}}}}}})
	w.run()
	if m, n := w.s.Devices.At("m/0").Work.Miner, w.s.Devices.At("n/0").Work.Miner; m != "spare" || n != "rex" {
		t.Errorf("got miners %s and %s, want spare and rex", m, n)
	}
	w.submit("j", 2, "1")
	w.run()
	w.wantUses(map[string]int{"job 1": 2})
}

func TestAnASICWithAProfileButNoCoinMinesOn(t *testing.T) {
	w := newWorld(t, realMiners, "kind: DeviceProfile\nmodel: a-l9\nmodes: [{algorithm: scrypt, hashrate: 16GH/s, power: 3360W}]\nidle: 25W\n")
	w.realNode("n", "a-l9", "scrypt", 1)
	check := func(when string, want bool) {
		t.Helper()
		w.run()
		w.run()
		if got := w.s.Rate(w.s.Policy, w.s.Devices.Ref("n/0")).Unmanaged(); got != want {
			t.Errorf("%s: got unmanaged %t, want %t", when, got, want)
		}
	}
	check("at first", true)
	w.set("kind: Override\nname: rule\nscope: {site: north}\npower: {to: 3kW}\nreason: test\n")
	check("under a cap", false)
	w.drop(config.KindOverride, "rule")
	check("after the cap", true)
	w.set("kind: Calendar\nname: rule\nterritory: DE\nforbids: [mine]\nfrom: 2026-01-01\n")
	check("under a ban", false)
}

func TestATrialLeadsTheBestKnownUseAndARunningTrialTwice(t *testing.T) {
	b := worldOfG1(t, 1).composed()
	trial := cell{option: market.Option{ID: "new", Trial: true}, money: market.Money{PerHour: market.PerHour{Energy: 20_000}}}
	earns := func(id workload.OptionID, gross workload.Rate, banned bool) cell {
		return cell{option: market.Option{ID: id}, money: market.Money{PerHour: market.PerHour{Gross: gross}}, banned: banned}
	}
	mb := miningBuilder{sites: b.sites,
		mining:  &mining{cells: []cell{trial, trial, earns("known", 5000, false), earns("banned", 9000, true), earns("fails", 9000, false)}},
		numbers: []decide.MiningCell{{WattsMeter: 400, HaircutPPM: 1, EnterMicro: 1}, {WattsMeter: 400, Current: 1}, {}, {}, {}}}
	mb.favourTrials(&class{site: "north", cohort: &cohort{key: classKey{fails: "fails"}}}, 0)
	expect.Equal(t, "trials", mb.numbers[:2], []decide.MiningCell{
		{WattsMeter: 400, GrossMicroPerHour: 20_000 + 5000 + 2000},
		{WattsMeter: 400, GrossMicroPerHour: 20_000 + 5000 + 2*2000, Current: 1},
	})
}

func TestNoPlanIsHeldFromBeforeATrialUntilAfterIt(t *testing.T) {
	w := newWorld(t, realMiners)
	w.drop(config.KindPool, "kas")
	w.realNode("n", "g9", "", 1)
	w.node("other", "north", "g1", 1)
	expect.Equal(t, "gap before", w.composed().Problem.Policy.HoldGapPPM, 0)
	expect.Equal(t, "trial of the known model", w.composed().mining.trialOf(1), decide.None)
	w.run()
	w.measure("n/0", 40e9, 330)
	expect.Equal(t, "gap at its end", w.composed().Problem.Policy.HoldGapPPM, 0)
	w.run()
	expect.Equal(t, "gap afterwards", w.composed().Problem.Policy.HoldGapPPM, holdGapPPM)
}

func TestATrialThatAnOfferDelaysSaysSo(t *testing.T) {
	w := newWorld(t, realMiners, reliefDoc("5kW", "1"))
	w.realNode("n", "g9", "", 1)
	w.run()
	w.wantReason("parked", workload.CodeOffer)
}

// The trial's lead is no income. As a part of the total, it would end the trial in every other round.
func TestAShareOfRevenueCountsNothingForATrial(t *testing.T) {
	w := newWorld(t, realMiners, "{kind: Target, name: goal, use: coin/BTC, measure: revenue, of: active, min: 99%}")
	w.node("big", "north", "a1", 1)
	w.realNode("n", "g-unknown", "", 1)
	b := w.composed()
	plan := decide.Plan{Cells: make([]decide.CellPlan, len(b.Problem.Mining))}
	trial := slices.IndexFunc(b.mining.cells, func(c cell) bool { return c.option.Trial })
	plan.Cells[trial].Enter = 1
	_, total := b.reached(b.rows[0].goal, plan)
	expect.Equal(t, "the total", total, 0)
}
