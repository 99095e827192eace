package planner

import (
	"maps"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestACapStopsOnlyTheFrozenMinersBelowIt(t *testing.T) {
	w := worldOfG1(t, 1)
	w.node("n2", "north", "g2", 2)
	w.run()
	w.set(halt, overrideNamed("fuse", "scope: {node: n2}, power: {to: 380W}"))
	expect.Equal(t, "forced", w.composed().excluded.forced, map[workload.DeviceID]workload.Reason{
		"n2/0": workload.Why(workload.CodeCap, workload.FigZone.Of("n2"), workload.FigMayDraw.Of(380), workload.FigLoweredBy.Of("fuse")),
	})
}

func TestACapStopsAFrozenGangAsAWhole(t *testing.T) {
	w := worldOfG1(t, 3)
	id := w.submit("gang", 2, "1")
	w.run()
	gang := w.current(id).Devices
	w.set(overrideNamed("o", "freeze: true, scope: {device: "+string(gang[0])+"}"), curtail("500W"))
	as := w.composed().excluded
	expect.Equal(t, "forced", slices.Sorted(maps.Keys(as.forced)), gang)
	expect.Equal(t, "reason", as.ends[id].Code, workload.CodeCap)
}

func TestOnlyWorkThatObeysOrdersYieldsToACap(t *testing.T) {
	for name, c := range map[string]struct {
		edit func(*state.Device)
		want bool
	}{
		"mines":     {func(*state.Device) {}, true},
		"disobeys":  {func(d *state.Device) { d.Defies.Cause = workload.WrongLogin }, false},
		"is silent": {func(d *state.Device) { d.Use = workload.Use{Kind: workload.Unknown} }, false},
		"rests": {func(d *state.Device) {
			d.Use, d.Assigned = workload.Use{Kind: workload.Parked}, workload.Use{Kind: workload.Parked}
		}, false},
	} {
		w := worldOfG1(t, 1)
		w.run()
		w.patchDevice("n1/0", c.edit)
		expect.Equal(t, name, w.composed().excluded.canYield("n1/0"), c.want)
	}
}

func TestACapSparesAFrozenJobWhoseStopFreesNothing(t *testing.T) {
	w := worldOfG1(t, 1)
	w.submit("runs", 1, "1")
	w.run()
	w.judge("n1/0", drawsAgainstOrders(400))
	w.set(halt, curtail("100W"))
	expect.Equal(t, "jobs that end", len(w.composed().excluded.ends), 0)
}
