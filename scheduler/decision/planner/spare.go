package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// A standalone miner may accept the order to sleep and keep running. That shows only seconds later, and stopping
// another takes seconds more, which is too late for a call of the grid. So for every ten such miners that a
// falling cap stops, one spare stops at once. Their dwell keeps them all at rest until it is clear which ones
// obey. The spares that are not needed then resume.

const (
	sparePer = 10
	// spareDwell is the minimum dwell that keeps spares at rest until refusals show. With less, they would be stopped
	// and woken for nothing.
	spareDwell = workload.HourMillis / 60
)

// controlsItself reports whether a class's devices decide by themselves whether they stop. On a node's own
// processors and GPUs, the node simply ends the process.
func (c class) controlsItself() bool { return c.key.devices == "netminer" }

// keepSpare lowers each cap that is below the present orders by a margin for miners that may disobey. Only miners
// make that room, never jobs.
func (h *headroom) keepSpare() {
	in := h.inventory.base
	capped := slices.ContainsFunc(h.capW, func(w int64) bool { return w >= 0 })
	standalone := slices.ContainsFunc(h.inventory.classes, class.controlsItself)
	if !capped || !standalone || in.terms.later || in.Cluster.MinDwell.Milliseconds() < spareDwell {
		return
	}
	type sum struct{ drawn, gives, miners int64 }
	sums := make([]sum, len(h.zones.list))
	for i, d := range h.inventory.states {
		c := &h.inventory.classes[h.inventory.units[i].class]
		s := sum{drawn: c.idle.Watts}
		if d.Assigned.Kind == workload.Mining || d.Assigned.Kind == workload.Training {
			s.drawn = d.Work.Watts + c.nodeRise
		}
		if gives := s.drawn - c.idle.Watts; gives > 0 && d.Assigned.Kind == workload.Mining && c.controlsItself() {
			s.gives, s.miners = gives, 1
		}
		for z := c.key.zone; z != decide.None; z = h.zones.parent[z] {
			sums[z].drawn, sums[z].gives, sums[z].miners = sums[z].drawn+s.drawn, sums[z].gives+s.gives, sums[z].miners+s.miners
		}
	}
	for z, s := range sums {
		limit := &h.capW[z]
		over := s.drawn - *limit
		if *limit < 0 || over <= 0 || s.gives <= over { // In the last case all miners stop anyway.
			continue
		}
		stop := workload.MulDiv(over, s.miners, s.gives, workload.Up)
		h.spare[z] = min(workload.MulDiv(stop/sparePer, s.gives, s.miners, workload.Down), s.gives-over, *limit)
		*limit -= h.spare[z]
	}
}
