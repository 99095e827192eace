package nodeplan

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The owner of a filled node starts work without a leader. Nodes that are alone must therefore leave room for all
// filled GPUs at their power limits.

func filledSites(v *state.View) map[workload.SiteName]bool {
	sites := map[workload.SiteName]bool{}
	for _, n := range v.Nodes.Refs() { // The order does not matter for a set.
		if slices.ContainsFunc(n.Drivers, func(s workload.DriverStatus) bool { return s.Driver == workload.CheckFill }) {
			sites[n.Site] = true
		}
	}
	return sites
}

// ownersReserve returns by how many watts the owners' work can raise a zone's draw. kept is the draw of the miners
// on their GPUs, whose stop frees nothing for certain.
func (o outlookView) ownersReserve(z zone) (rise, kept int64) {
	if !o.filled[z.site] {
		return 0, 0
	}
	rater := o.view.Rater(o.view.Policy)
	for _, d := range o.view.Devices.Refs() { // The order does not matter for sums.
		if !d.Filled() || !z.holds(d) || o.view.Departed(o.view.Nodes.Ref(d.Node)) {
			continue
		}
		rating := rater.Rate(d)
		draw := power.Of(d, rating, power.Ordered, o.At)
		rise += max(rating.OwnersMax()+rating.NodeIdle()+rating.NodeRise()-draw.Total(), 0)
		kept += draw.Stoppable
	}
	return rise, kept
}
