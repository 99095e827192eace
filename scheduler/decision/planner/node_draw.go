package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A node's own draw enters the decision in two parts. The idle part is undecided: it comes off the caps. The
// rise is added to every kind of work, so that work must fit it and pay for it. A class takes the highest
// rise of its devices.

// riseStepWatts bounds by how much the rises of a class's devices differ. Like nodes then share few classes, although no two
// of their meters agree.
const riseStepWatts = 25

// nodeIdle returns a device's share of what its node draws under any plan.
func (b *base) nodeIdle(d *state.Device) int64 {
	if d.NodeDraw.Idle == 0 {
		return 0
	}
	return b.View.Rate(b.Policy.Set, d).NodeIdle()
}

// nodeRise returns what work on a device adds to its node's own draw.
func (b *base) nodeRise(d *state.Device) int64 {
	if d.NodeDraw.Busy == d.NodeDraw.Idle {
		return 0
	}
	return b.View.Rate(b.Policy.Set, d).NodeRise()
}

// nodeIdleCost returns what the idle draw of their nodes costs for the devices that are decided on.
func (b *Board) nodeIdleCost() (cost workload.Rate) {
	if !slices.ContainsFunc(b.inventory.cohorts, func(c cohort) bool { return c.draw.Fixed > 0 }) {
		return 0
	}
	for _, d := range b.inventory.states {
		if watts := b.nodeIdle(d); watts > 0 {
			cost += market.EnergyRate(watts, b.sites.byName[d.Site].micro)
		}
	}
	return cost
}

// miningMoney values an option for one device of the class.
func (c *class) miningMoney(o market.Option, price workload.Hashprice, haircut workload.PPM, microPerKWh int64) market.Money {
	return market.MiningMoney(o, price, haircut, c.pue, microPerKWh).WithNode(c.nodeRise, microPerKWh)
}
