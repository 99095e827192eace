package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A standalone miner may accept the order to sleep and keep running. That shows only seconds later, and stopping
// another takes seconds more, which is too late for a call of the grid. So for every ten such miners that a
// falling cap stops, one spare stops at once. Further miners stop for those that turn out to be late. The reason of
// all these stops names the margin, and their dwell lasts only until it is clear which miners obey.

const (
	sparePer = 10
	// settleTime is how long a refusal to sleep may take to show. Under a shorter minimum dwell, spares would be stopped
	// and woken for nothing.
	settleTime = workload.HourMillis / 60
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
	if !capped || !standalone || in.terms.later || in.Cluster.MinDwell.Milliseconds() < settleTime {
		return
	}
	h.followStops()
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

// followStops finds the sites whose stops for a cap have not settled, and adds up what their late miners draw. It also
// reads the excluded devices, as a miner may stop answering while it goes to sleep.
func (h *headroom) followStops() {
	in := h.inventory.base
	for _, d := range in.refs {
		if !mayYetRefuse(d, in.Now) {
			continue
		}
		h.unsettled[d.Site] = true
		watts := power.Disobedient(d, in.View.Rate(in.Policy.Set, d), in.Now)
		for z := h.zones.of(*d); watts > 0 && z != decide.None; z = h.zones.parent[z] {
			h.late[z] += watts
		}
	}
}

// mayYetRefuse reports whether a cap has stopped a standalone miner so recently that a refusal may be unknown.
func mayYetRefuse(d *state.Device, now workload.Instant) bool {
	if d.Assigned.Kind != workload.Parked || d.Left == "" || d.Driver != workload.DriverNetMiner {
		return false
	}
	forCap := d.Reason.Code == workload.CodeCap || d.Defies.Cause != "" // A fault replaces the reason.
	unconfirmed := d.Use.Kind == workload.Draining
	return forCap && (unconfirmed || now-max(d.AssignedAt, d.Since) < settleTime)
}

// margin returns the watts that a zone keeps free only until its stops have settled.
func (h *headroom) margin(z int) int64 { return h.spare[z] + h.late[z] }

// releases reports whether a device was stopped for a margin that its site no longer needs.
func (h *headroom) releases(d *state.Device) bool { return restsForMargin(d) && !h.unsettled[d.Site] }

// restsForMargin reports whether a device has obeyed a stop with a margin. Any other stop keeps its whole dwell, so a draw
// that swings around a cap restarts no miner every minute. A miner that still disobeys keeps it too, as an order to
// mine would end its attempt to stop.
func restsForMargin(d *state.Device) bool {
	if d.Assigned.Kind != workload.Parked || d.Reason.Code != workload.CodeCap || d.Defies.Cause != "" {
		return false
	}
	_, named := d.Reason.Value(workload.FigKeptFreeForMinersThatMayNotObey)
	return named
}
