package planner

import (
	"maps"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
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
