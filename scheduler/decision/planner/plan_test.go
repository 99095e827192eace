package planner

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAPlanStatesMoneyWithoutUplifts(t *testing.T) {
	w := newWorld(t, northHaving("power: {cooling: {pue: 1.0}, halls: [{name: a}]}"))
	w.node("n1", "north/a", "g1", 2)
	w.submit("job", 1, "1", high)
	p := w.step()
	expect.Equal(t, "objective", p.Objective, 985_000+15_000)
	expect.Equal(t, "baseline", p.Baseline, &ledger.Baseline{AllMining: 30_000, AllParked: -2000})
	expect.Equal(t, "the draw of site and hall", w.round.draw, []int64{500, 500})
	expect.Equal(t, "waits", p.Waits, nil)
}

func TestStopsMovesAndStartsThatShareDevicesFormOneGroup(t *testing.T) {
	w := worldOfG1(t, 9)
	for range 3 {
		w.submit("victim", 3, "0.1")
	}
	w.run()
	w.submit("single", 1, "6")
	w.submit("gang", 7, "5")
	p := w.step()
	var groups []int
	for _, s := range p.Stops {
		groups = append(groups, s.Group)
	}
	for _, m := range p.Moves {
		groups = append(groups, m.Group)
	}
	for _, s := range p.Starts {
		groups = append(groups, s.Group)
	}
	expect.Equal(t, "three stops, a move and two starts", groups, slices.Repeat([]int{max(groups[0], 1)}, 6))
}

func TestMergedGroupsTakeTheirMovesAlong(t *testing.T) {
	p := state.Plan{Moves: []state.Move{{Group: 0}, {Group: 1}, {Group: 3}}}
	groups := map[workload.DeviceID]int{"n/0": 1, "n/1": 3}
	merge(&p, groups, merge(&p, groups, 0, 1), 2)
	expect.Equal(t, "moves", p.Moves, []state.Move{{Group: 0}, {Group: 2}, {Group: 3}})
	expect.Equal(t, "devices", groups, map[workload.DeviceID]int{"n/0": 2, "n/1": 3})
}

func TestAJobThatAnOrderStopsNamesTheOrder(t *testing.T) {
	for _, use := range []string{"mine", "park"} {
		w := twoMiningNodes(t)
		w.submit("gang", 4, "1")
		w.run()
		w.pass(time.Hour)
		w.set("{kind: Override, name: o, scope: {site: north}, reason: r, use: " + use + "}")
		p := w.step()
		if len(p.Stops) != 1 || p.Stops[0].Reason.Text(workload.FigOverride) != "o" {
			t.Errorf("%s: got %+v, want one stop by the order o", use, p.Stops)
		}
		expect.Equal(t, "reasons beside the moves", p.Reasons, nil)
	}
}

func TestTheMatesOfAFrozenGPUKeepTheirReasons(t *testing.T) {
	w := twoMiningNodes(t)
	w.submit("gang", 4, "1")
	w.run()
	w.set("{kind: Override, name: o, scope: {node: n1}, reason: r, freeze: true}")
	expect.Equal(t, "new reasons", len(w.step().Reasons), 2)
}

func TestAPlacementBeginsFromThePresentOrders(t *testing.T) {
	w := twoMiningNodes(t)
	w.node("n3", "north", "g1", 2)
	mines, rests := w.round.Placed.Uses[0], decide.Use{Kind: decide.UseParked, Index: decide.None}
	expect.Equal(t, "uses", w.composed().placement().Uses, []decide.Use{mines, mines, mines, mines, rests, rests})
}

func TestAnotherPoolOrMinerRestartsMining(t *testing.T) {
	w := twoMiningNodes(t)
	w.set(strings.Replace(poolDoc("KAS", "FPPS"), "name: kas", "name: other", 1))
	w.drop(config.KindPool, "kas")
	expect.Equal(t, "moves for a pool", len(w.run().Moves), 4)
	w.set("{kind: Miner, name: other, algorithms: [kheavyhash], devices: [sim], args: [mine]}")
	w.drop(config.KindMiner, "practice")
	expect.Equal(t, "moves for a miner", len(w.run().Moves), 4)
}

func TestAMinerBesideAStrangerParksInsteadOfChangingItsCoin(t *testing.T) {
	w := twoMiningNodes(t)
	w.pass(time.Hour)
	w.judge("n1/0", stray)
	w.set(richRavencoin)
	w.step()
	w.wantUses(map[string]int{"RVN": 3, "parked": 1})
}

func TestAGPUOnAnotherMinerPaysThatMinersFee(t *testing.T) {
	w := twoMiningNodes(t, "{kind: Miner, name: spare, devFee: 1%, algorithms: [kheavyhash, kawpow], devices: [sim], args: [mine]}")
	fails := []state.DeviceAvoids{{Device: "n2/0", Avoids: []market.Avoid{{Miner: "practice"}}}}
	w.do(state.Command{Avoided: &state.ChoicesAvoided{Devices: fails}})
	w.run()
	expect.Equal(t, "hashrate", w.s.Devices.At("n2/0").Work.Hash, w.s.Devices.At("n1/0").Work.Hash/100*99)
}

func TestAWaitingJobGetsANewReasonWhenItsCauseChanges(t *testing.T) {
	w := twoMiningNodes(t)
	id := w.submit("cheap", 1, "0.001")
	w.run()
	w.wantJob(id, workload.Queued, workload.CodePrice)
	w.pass(time.Hour)
	w.set(curtail("100W"))
	w.run()
	w.wantJob(id, workload.Queued, workload.CodeCap)
}
