package planner

import (
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

func TestRoundsShareATopologyUntilADeviceMoves(t *testing.T) {
	w := twoMiningNodes(t)
	last := w.composed()
	for name, c := range map[string]struct {
		edit   func(*state.Device)
		shared bool
	}{
		"epoch":  {func(d *state.Device) { d.Epoch++ }, true},
		"site":   {func(d *state.Device) { d.Site = "south" }, false},
		"hall":   {func(d *state.Device) { d.Hall = "b" }, false},
		"island": {func(d *state.Device) { d.Island = "b" }, false},
		"rack":   {func(d *state.Device) { d.Rack = "b" }, false},
		"model":  {func(d *state.Device) { d.Model = "g2" }, false},
	} {
		_, got := listFleet(w.viewWithDevice("n1/0", c.edit), last.base)
		expect.Equal(t, "another "+name, got == last.topology, c.shared)
	}
}
