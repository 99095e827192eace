package planner

import (
	"maps"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAJobFinishesOnADrainedNodeUnlessItsGPUMustMine(t *testing.T) {
	for order, want := range map[string]bool{
		"use: mine, scope: {node: n1}":  false,
		"use: mine, scope: {node: n2}":  true,
		"use: train, scope: {node: n1}": true,
	} {
		w := worldOfG1(t, 2)
		id := w.submit("runs", 1, "1")
		w.run()
		w.drain(state.DrainTerms{}, "n1")
		w.set(overrideNamed("o", order))
		fixed := slices.Collect(maps.Keys(w.composed().excluded.fixed))
		expect.Equal(t, order, slices.Equal(fixed, w.current(id).Devices), want)
	}
}

func TestADrainStopsAJobThatHasNotStartedButNoNetworkMiner(t *testing.T) {
	w := worldOfG1(t, 1)
	w.run()
	id := w.submit("starts", 1, "1")
	w.step()
	w.node("n2", "north", "a1", 1)
	w.drain(state.DrainTerms{}, "n1", "n2")
	b := w.composed()
	expect.Equal(t, "reason", b.excluded.ends[id].Code, workload.CodeDrain)
	remote := w.s.Devices.At("n2/0")
	remote.Seat.Address = "miner.invalid"
	_, stops := b.whyDrained(remote)
	expect.Equal(t, "the network miner stops", stops, false)
}
