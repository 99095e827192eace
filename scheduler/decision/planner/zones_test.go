package planner

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestTheLowestOrderCapsEachLevelEvenAtZero(t *testing.T) {
	for scope, want := range map[string]string{
		"site: north, hall: h":          "north/h",
		"site: north, hall: h, rack: r": "north/h/r",
		"node: n2":                      "n2",
		"device: n2/0":                  "n2/0",
	} {
		w := newWorld(t, northHaving("power: {halls: [{name: h, racks: [{name: r, cap: 9kW}]}]}"),
			"{kind: Override, name: a, reason: r, power: {to: 0W}, scope: {"+scope+"}}",
			"{kind: Override, name: b, reason: r, power: {to: 1kW}, scope: {"+scope+"}}")
		w.node("n1", "north/h/r", "g1", 1)
		w.node("n2", "north/h/r", "g1", 1)
		w.step()
		why := w.s.Devices.At("n2/0").Reason
		if !slices.Contains(why.Figures, workload.FigCapOf(want).Of(0)) || why.Text(workload.FigLoweredBy) != "a" {
			t.Errorf("%s: got %+v, want %s capped at 0 W by a", scope, why, want)
		}
	}
}

func TestAReusedTreeTakesTheSitesPresentCap(t *testing.T) {
	w := twoMiningNodes(t, reserveDoc)
	w.pass(4 * time.Hour)
	w.decide()
	expect.Equal(t, "cap", w.round.Board.Problem.Zones[0].CapW, 1000)
}
