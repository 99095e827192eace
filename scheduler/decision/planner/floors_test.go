package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAFloorAsksOnlyForWhatExcludedDevicesLeave(t *testing.T) {
	for floor, want := range map[string][]int64{"power: 500W": {100}, "power: 400W": nil, "power: 500W, hall: h": nil} {
		w := worldOfG1(t, 1, northHaving("power: {cooling: {pue: 1.0}, halls: [{name: h}]}"))
		w.node("n2", "north/h", "g1", 2)
		w.run()
		w.set(overrideNamed("o", "freeze: true, scope: {node: n2}"), "{kind: Calendar, name: heat, site: north, floor: {"+floor+"}}")
		var got []int64
		for _, row := range w.composed().Problem.Rows {
			got = append(got, row.Limit)
		}
		expect.Equal(t, floor, got, want)
		expect.Equal(t, "floors of an unknown site", Floors(w.docs, "nowhere", w.at), nil)
	}
}

func TestAFloorGoesBeforeADemandChargeAndNeedsOnlyItsOwnSite(t *testing.T) {
	w := worldOfG1(t, 2, southSite, peakDoc("5000"), "{kind: Calendar, name: heat, site: north, floor: {power: 200W}}")
	w.node("s1", "south", "g1", 1)
	below := w.composedOn(terms{sides: map[workload.SiteName]side{"north": {}}})
	expect.Equal(t, "cap with room for one more miner", below.Problem.Zones[0].CapW, 200+230)
	w.set(price("0.2")) // One GPU mines for the floor, and the site draws 220 W.
	r := w.decidedRound()
	for _, c := range []struct {
		class int
		less  int64
		want  bool
	}{{0, 21, true}, {0, 20, false}, {1, 180, false}} {
		_, got := r.whyNeededForFloor(c.class, c.less)
		expect.Equal(t, fmt.Sprintf("%d W less in class %d", c.less, c.class), got, c.want)
	}
}

func TestAFloorsEnergyIncludesItsLead(t *testing.T) {
	w := worldOfG1(t, 1, southSite, "{kind: Calendar, name: call, site: north, reduce: {to: 5kW}}",
		"{kind: Calendar, name: far, site: south, floor: {power: 1kW}}",
		"{kind: Calendar, name: heat, site: north, floor: {power: 190W}, window: {hours: '15:00-16:00', ramp: 30m}}")
	expect.Equal(t, "watt-hours", w.energyStep().promisedEnergy("north", w.docs.Site("north"), start.Add(9*time.Hour)), (190+230-20)*3/2)
}
