package planner

import "github.com/sluice-project/sluice/workload"

// The solver takes an exchange's job for a protected one, and would stop any other job for its power. An exchange
// therefore gets only power that is unused, or that miners give up.

// sparePower is what the caps leave beside all orders and earlier exchanges.
type sparePower struct {
	unused        *powerLeft
	withoutMiners *powerLeft // It includes the power of the miners that may stop.
}

// takePower reserves what a job adds to the draw of its devices, and reports whether the caps have it.
func (xb *exchangeBuilder) takePower(m member, choice victimChoice) bool {
	var left *sparePower
	fits, fitsWithoutMiners, total := true, true, int64(0)
	for _, s := range xb.paces.segmentsOn(m.entry.job, choice.devices) {
		if !xb.headroom.capped(s.class) {
			continue
		}
		if left == nil {
			left = xb.copyOfSparePower()
		}
		added, mined := s.money.Watts*int64(s.width), int64(0)
		for _, i := range choice.devices {
			if xb.inventory.units[i].class == s.class {
				added -= xb.inventory.classes[s.class].idle.Watts + xb.wattsAboveIdle(i)
				mined += xb.yieldingWatts(i)
			}
		}
		zone := xb.inventory.classes[s.class].key.zone
		fits = left.unused.draw(zone, max(added, 0)) && fits
		fitsWithoutMiners = left.withoutMiners.draw(zone, max(added+mined, 0)) && fitsWithoutMiners
		total += max(added, 0)
	}
	if !fits && !(fitsWithoutMiners && xb.repaysMiners(m, choice, total)) {
		return false
	}
	if left != nil {
		xb.spare = left
	}
	return true
}

// repaysMiners reports whether an exchange still pays if miners stop for so many watts.
func (xb *exchangeBuilder) repaysMiners(m member, choice victimChoice, watts int64) bool {
	gain := choice.gain - workload.Rate(xb.paces.maxMiningLoss(xb.cells, watts))
	return m.level == guaranteed || gain > 0 && xb.repays(m, choice.victims, gain-choice.loss)
}

func (xb *exchangeBuilder) copyOfSparePower() *sparePower {
	if xb.spare == nil {
		xb.spare = &sparePower{unused: xb.headroom.atRest(), withoutMiners: xb.headroom.atRest()}
		for i := range xb.inventory.states {
			zone, watts := xb.zoneOf(i), xb.wattsAboveIdle(i)
			xb.spare.unused.draw(zone, watts)
			xb.spare.withoutMiners.draw(zone, watts-xb.yieldingWatts(i))
		}
	}
	return &sparePower{unused: xb.spare.unused.clone(), withoutMiners: xb.spare.withoutMiners.clone()}
}

func (xb *exchangeBuilder) zoneOf(device int) int {
	return xb.inventory.classes[xb.inventory.units[device].class].key.zone
}

func (xb *exchangeBuilder) wattsAboveIdle(device int) int64 {
	idle := xb.inventory.classes[xb.inventory.units[device].class].idle.Watts
	return max(xb.View.OrderedWatts(xb.inventory.states[device])-idle, 0)
}

// yieldingWatts returns the power that a device gives up for a job. Customers' machines and miners in their dwell keep theirs.
func (xb *exchangeBuilder) yieldingWatts(device int) int64 {
	hosted := xb.inventory.classes[xb.inventory.units[device].class].hosting != nil
	if hosted || xb.dwell.locked[device] || xb.inventory.states[device].Assigned.Kind != workload.Mining {
		return 0
	}
	return xb.wattsAboveIdle(device)
}
