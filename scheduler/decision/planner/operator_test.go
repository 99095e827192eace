package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/baseline"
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

// A TH/s grosses 2,000 an hour, and a watt costs 50.
func TestTheOperatorRunsTheMostEfficientStepsFirst(t *testing.T) {
	w := newWorld(t, southSite, miningBan, `{kind: DeviceProfile, model: a2, idle: 20W, modes: [
 {algorithm: sha256d, hashrate: 50TH/s, power: 1020W, powerCap: 1020W}, {algorithm: sha256d, hashrate: 65TH/s, power: 1520W}]}`)
	w.node("n1", "north", "a1", 1)
	w.node("n2", "north", "a2", 2)
	w.node("s1", "south", "a1", 1)
	op := w.composed().operator()
	list := op.AllMiners("north", false)
	expect.Equal(t, "steps", list, []baseline.Miners{
		{Class: 1, Count: 2, Watts: 1000, Net: 50_000, Worth: 100_000},
		{Class: 0, Count: 1, Watts: 2980, Net: 51_000, Worth: 200_000_000 / 2980},
		{Class: 1, Count: 2, Watts: 500, Net: 5000, Worth: 60_000},
	})
	for watts, want := range map[int64]workload.Rate{999: 0, 1999: 55_000, 4980: 151_000} {
		expect.Equal(t, fmt.Sprint("net within ", watts), baseline.NetOf(op.Fit(list, op.Room(), watts)), want)
	}
}

func TestTheOperatorUnplugsAMinerForGPUsThatGetJobs(t *testing.T) {
	w := newWorld(t, curtail("6400W"))
	w.node("a1", "north", "a1", 2)
	w.node("n1", "north", "g1", 4)
	jobs := map[baseline.GPUGroup]baseline.JobMean{{Site: "north", Model: "g1"}: {MicroGPUs: 1e6, Bids: 1e6}}
	for shares, want := range map[bool]int64{false: 3000 + 20, true: decide.None} {
		b := w.boardByRule(Rule{Operator: true, SharesPower: shares, Jobs: jobs})
		z := b.zones.at[zoneKey{site: "north", miners: "a1"}]
		expect.Equal(t, "the cap of plugged miners", b.headroom.capW[z], want)
		expect.Equal(t, "the cap of running miners", b.Problem.Zones[z].CapW, want)
	}
}

func TestTheOperatorCountsOnlyDedicatedGPUsAsMiners(t *testing.T) {
	w := twoMiningNodes(t)
	b := w.boardByRule(Rule{Operator: true, FixedUses: true, MiningGPUs: map[workload.DeviceID]bool{"n1/0": true}})
	expect.Equal(t, "the miners' net above rest", baseline.NetOf(b.operator().AllMiners("north", true)), 16_000)
	expect.Equal(t, "GPUs for jobs", b.operator().GPUs("north"), []baseline.GPULoad{{Class: 1, FullWatts: 3 * 280}})
	expect.Equal(t, "the miner's zone", b.zones.list[b.zones.of(w.s.Devices.At("n1/0"))].key.miners, "g1")
	expect.Equal(t, "its neighbour's zone", b.zones.list[b.zones.of(w.s.Devices.At("n1/1"))].key.miners, "")
}
