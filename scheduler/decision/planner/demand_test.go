package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/lookahead"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// energyStep returns the step that prices energy, on the board of a new round.
func (w *world) energyStep() *energyBuilder {
	w.decide()
	b := w.round.Board
	return &energyBuilder{energy: b.energy, headroom: b.headroom, values: b.values, offering: b.offering, problem: &b.Problem}
}

// A job adds 280 W to each GPU. The mean covers ten hours.
func TestTheExpectedLoadHasTheJobsThatRunOrCouldStart(t *testing.T) {
	w := newWorld(t, southSite)
	w.node("n1", "north", "g1", 4)
	w.submit("runs", 1, "1")
	w.run()
	w.submit("short", 2, "3", limit(5*time.Hour))
	w.submit("wide", 4, "1")
	w.submit("cheap", 1, "0.01")
	step := w.energyStep()
	load, bursts := step.jobLoad("north", w.at.Add(10*time.Hour))
	expect.Equal(t, "load", load, state.JobLoad{Devices: 2, Watts: 560, Pays: 4e6})
	expect.Equal(t, "watts above the mean", bursts, 280)
	load, _ = step.jobLoad("south", w.at.Add(10*time.Hour))
	expect.Equal(t, "another site's load", load, state.JobLoad{})

	step.View.JobLoads = map[workload.SiteName]state.JobLoad{"north": {Devices: 2, Watts: 740}}
	_, bursts = step.demand("north", w.at.Add(10*time.Hour))
	expect.Equal(t, "watts above last week's 700", bursts, 140)
}

func TestTheExpectedLoadHasAWindowsPartOfThePeriod(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north", "g1", 4)
	w.mustReserve(4, 2*time.Hour, 4*time.Hour)
	for hours, want := range map[time.Duration]state.JobLoad{1: {}, 4: {Devices: 2, Watts: 560, Pays: 200_000}, 16: {Devices: 1, Watts: 280, Pays: 100_000}} {
		load, _ := w.energyStep().jobLoad("north", w.at.Add(hours*time.Hour))
		expect.Equal(t, fmt.Sprint(hours*time.Hour), load, want)
	}
}

// The ASIC earns less per kWh than the GPUs, which add 180 W each.
func TestAHallsCapGoesToItsBestMiners(t *testing.T) {
	w := newWorld(t, southSite, northHaving("power: {cooling: {pue: 1.0}, halls: [{name: h, cap: 1kW}]}"))
	w.node("a1", "north/h", "a1", 1)
	w.node("n1", "north/h", "g1", 4)
	w.node("s1", "south", "g1", 1)
	demand := w.energyStep().demandWith("north", state.JobLoad{Devices: 1})
	expect.Equal(t, "watts at 0.10 USD/kWh", demand.Above(100_000), 5*20+3*180)
	expect.Equal(t, "watts at 0.01 USD/kWh", demand.Above(10_000), 1000)
}

// Eight GPUs rest at 160 W, and the last miner may overshoot a floor by 230 W, which RVN adds.
func TestFloorsOfHallsAddUpWithinTheSitesFloor(t *testing.T) {
	for site, want := range map[string]int64{"500W": 2 * (300 + 230), "1500W": 1500 + 230 - 160} {
		w := newWorld(t, northHaving("power: {cooling: {pue: 1.0}, halls: [{name: a}, {name: b}]}"),
			"{kind: Calendar, name: a, site: north, floor: {power: 300W, hall: a}}",
			"{kind: Calendar, name: b, site: north, floor: {power: 300W, hall: b}}",
			"{kind: Calendar, name: all, site: north, floor: {power: "+site+"}}")
		w.node("n1", "north/a", "g1", 4)
		w.node("n2", "north/b", "g1", 4)
		expect.Equal(t, "watts above rest for "+site, w.energyStep().promisedWatts("north"), want)
	}
}

func TestAMissedFloorNamesItsDrawAndItsCause(t *testing.T) {
	for _, c := range []struct{ rule, floor, want string }{
		{southSite, "6kW", ""},
		{curtail("50kW"), "7kW", "6000 W: too few devices can work"},
		{quotaSite("9MWh", "day"), "7kW", "6000 W: too few devices can work"},
		{quotaSite("1kWh", "day"), "6kW", "40 W: the quota of energy is nearly used up"},
	} {
		w := newWorld(t, c.rule, "{kind: Calendar, name: heat, site: north, floor: {power: "+c.floor+"}}")
		w.node("n1", "north", "a1", 2)
		w.decide()
		got := ""
		for _, m := range w.round.MissedFloors() {
			got += fmt.Sprintf("%d W: %s", m.Watts, m.Why)
		}
		expect.Equal(t, c.rule, got, c.want)
	}
}

func TestNoLevelOfExpectedLoadIsBelowTheKnownJobs(t *testing.T) {
	w := worldOfG1(t, 4, southSite, overrideNamed("o", "use: mine, scope: {node: b}"))
	w.node("a", "south", "g2", 1)
	w.node("b", "north", "g2", 1)
	w.submit("known", 1, "1", gangOfModel("g1"), func(s *workload.Spec) { s.Gang.Elastic = &workload.Elastic{Min: 1, Max: 2, Step: 1} })
	w.submit("outbid", 1, "0.03", gangOfModel("g1"))
	w.mustReserve(1, 30*time.Minute, time.Hour, func(s *workload.Spec) { s.Gang.Site = "south" })
	eb := w.energyStep()
	eb.View.JobLoads = map[workload.SiteName]state.JobLoad{"north": {Levels: []state.JobLoad{{}, {Devices: 3, Watts: 900, Pays: 3_000_000}}}}
	expect.Equal(t, "demands", eb.demands("north", start.Add(time.Hour)), []lookahead.Demand{
		eb.demandWith("north", state.JobLoad{Devices: 1, Watts: 280, Pays: 1_000_000}),
		eb.demandWith("north", state.JobLoad{Devices: 3, Watts: 3 * 280, Pays: 3_000_000}),
	})
}
