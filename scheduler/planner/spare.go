package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// A miner that mines by itself may take the order to sleep and go on. That shows only
// seconds later, and whoever has to stop in its place takes seconds more: too late for a
// call of the grid. So for every ten of them that a falling cap stops, one more stops at
// once. Their dwell keeps all of them at rest until it is long known who obeys, and what is
// not needed goes back to work then.

const (
	sparePer = 10
	// spareDwell is the least dwell that keeps spares at rest for as long as it takes to
	// find out who refuses. With less they would be stopped and woken again for nothing.
	spareDwell = workload.HourMillis / 60
	spareName  = "kept free for miners that may not obey"
)

// ownMinded reports whether a device decides by itself whether it stops: of what runs on a
// node's own processors and GPUs the node ends the process.
func ownMinded(d workload.Device) bool { return !d.Sim && market.DeviceClassOf(d) == "netminer" }

// keepSpare lowers the caps that are below what is ordered now by what may turn out not to
// obey. Only miners make that room, never jobs.
func (h *headroom) keepSpare() {
	in := h.stock.base
	capped := slices.ContainsFunc(h.capW, func(w int64) bool { return w >= 0 })
	if !capped || in.terms.later || in.Cluster.MinDwell.Milliseconds() < spareDwell {
		return
	}
	type sum struct{ drawn, gives, miners int64 }
	sums := make([]sum, len(h.zones.list))
	for i, d := range h.stock.states {
		c := &h.stock.classes[h.stock.units[i].class]
		s := sum{drawn: c.idle.Watts}
		if d.Assigned.Kind == workload.Mining || d.Assigned.Kind == workload.Training {
			s.drawn = d.Work.Watts
		}
		if gives := s.drawn - c.idle.Watts; gives > 0 && d.Assigned.Kind == workload.Mining && ownMinded(d.Device) {
			s.gives, s.miners = gives, 1
		}
		for z := c.key.zone; z != decide.None; z = h.zones.parent[z] {
			sums[z].drawn, sums[z].gives, sums[z].miners = sums[z].drawn+s.drawn, sums[z].gives+s.gives, sums[z].miners+s.miners
		}
	}
	for z, s := range sums {
		limit := &h.capW[z]
		over := s.drawn - *limit
		if *limit < 0 || over <= 0 || s.gives <= over { // all of them stop anyway
			continue
		}
		stop := workload.MulDiv(over, s.miners, s.gives, workload.Up)
		h.spare[z] = min(workload.MulDiv(stop/sparePer, s.gives, s.miners, workload.Down), s.gives-over, *limit)
		*limit -= h.spare[z]
	}
}
