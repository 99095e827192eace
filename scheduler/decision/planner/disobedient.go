package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A device that disobeys draws power whatever the plan says. Caps count that power, so that other devices make
// room. An order to mine counts its power on top of that, as the new draw may not replace the old.

// excessWatts returns what a disobedient device draws beyond its expected draw at rest.
func (s *sites) excessWatts(d state.Device) int64 {
	return s.drawOf(&d, power.Undecided).Fixed - s.nodeIdle(&d)
}

// atRest returns the draw and cost of a device that is ordered to rest.
func (s *sites) atRest(d state.Device) market.Money {
	watts := s.drawOf(&d, power.Undecided).Resting
	return market.Money{Watts: watts, PerHour: market.PerHour{Energy: market.EnergyRate(watts, s.byName[d.Site].micro)}}
}

// failingOption returns the assigned option that a device fails to run, because its miner keeps exiting or it
// refuses control. The device earns nothing until the option runs. A new order keeps its worth until it has had its try,
// or the next round would withdraw it.
func (b *base) failingOption(d state.Device) workload.OptionID {
	if d.Assigned.Kind != workload.Mining || !d.NeedsAttention(b.Wall) || d.Failed.Again != 0 || d.Failed.Reordered {
		return ""
	}
	return d.Assigned.Option
}

// failedMoney values an option that a class fails at: no revenue, and the energy cost of rest. It keeps the watts,
// as the next attempt may succeed.
func (c *class) failedMoney(money market.Money) market.Money {
	return market.Money{Watts: money.Watts, Node: money.Node, PerHour: market.PerHour{Energy: c.idle.Energy}}
}

// withoutFailing removes the classes whose mining fails from a target's list, in which nil means all. Their
// planned mining says nothing about whether the target is met.
func (s *inventory) withoutFailing(classes []int) (kept []int, ok bool) {
	if !slices.ContainsFunc(s.classes, func(c class) bool { return c.key.fails != "" }) {
		return classes, true
	}
	for i, c := range s.classes {
		if c.key.fails == "" && (classes == nil || slices.Contains(classes, i)) {
			kept = append(kept, i)
		}
	}
	return kept, len(kept) > 0
}
