package planner

import (
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// account holds what each zone draws before the round gives out any work. Resting and Margin are those of the
// inventory. The excluded devices count as Fixed, or as Stoppable where a cap would stop their work.
type account struct {
	excluded *excluded
	byZone   []power.Draw // A zone includes its subzones.
}

// newAccount adds up the classes and the excluded devices. It reads no other device.
func newAccount(as *excluded, classes []class) account {
	byZone := make([]power.Draw, len(as.zones.list))
	for _, c := range classes {
		draw := c.draw
		draw.Resting = int64(len(c.devices)) * c.idle.Watts // The solver takes one figure for the whole class.
		as.zones.addDraw(byZone, c.key.zone, draw)
	}
	for _, at := range as.positions {
		d := as.refs[at]
		stoppable := as.stoppableWatts(d)
		as.zones.addDraw(byZone, as.survey.findings[at].key.zone, power.Draw{Fixed: as.draw(d.ID) - stoppable, Stoppable: stoppable})
	}
	return account{excluded: as, byZone: byZone}
}

// addDraw adds a draw to the sums of a zone and its parents.
func (zs *zones) addDraw(sums []power.Draw, zone int, draw power.Draw) {
	for z := zone; z != decide.None; z = zs.parent[z] {
		sums[z] = sums[z].Plus(draw)
	}
}

// site returns the draw of a whole site.
func (a account) site(name workload.SiteName) power.Draw {
	if root, hasDevices := a.excluded.zones.at[zoneKey{site: name}]; hasDevices {
		return a.byZone[root]
	}
	return power.Draw{}
}

// undecided returns the part of an account's draw that the solver does not see.
func undecided(draw power.Draw) int64 { return draw.Fixed + draw.Stoppable }

// drawOf returns a device's draw under the board's policy.
func (b *base) drawOf(d *state.Device, basis power.Basis) power.Draw {
	rating := b.View.Rate(b.Policy.Set, d)
	draw := power.Of(d, rating, basis, b.Now)
	if basis == power.Ordered && draw.Stoppable > 0 {
		draw.Stoppable += measuredAboveOrder(d, rating)
	}
	return draw
}

// measuredAboveOrder returns by how many watts a miner's reading exceeds its order. No round renews the order of a
// device outside the decision, such as a frozen one.
func measuredAboveOrder(d *state.Device, rating state.Rating) int64 {
	if d.Assigned.Kind != workload.Mining {
		return 0
	}
	option, offered := rating.Option()
	if !offered {
		return 0
	}
	return max(rating.AtMeter(option.Watts)-d.Work.Watts, 0)
}

// undecidedDraw returns what a device draws if it joins the inventory and gets no work. Caps leave room for the
// margin of a parked device in any case, and for that of another once a round parks it; see first_rest.go.
func (m *menus) undecidedDraw(d *state.Device) power.Draw {
	draw := power.Of(d, m.ratingOf(d), power.Undecided, m.Now)
	if d.Assigned.Kind == workload.Parked {
		draw.Fixed, draw.Margin = draw.Fixed+draw.Margin, 0
	}
	return draw
}

// basisOf says what a device does unless the solver moves it.
func (as *excluded) basisOf(d *state.Device) power.Basis {
	_, forced := as.forced[d.ID]
	switch {
	case as.View.UsedByGuest(d):
		return power.Working
	case forced:
		return power.Stopped
	case as.asFound[d.ID]:
		return power.Working
	}
	return power.Ordered
}

// draw returns what a device outside the decision takes from its zone.
func (as *excluded) draw(id workload.DeviceID) int64 {
	d := as.View.Devices.Ref(id)
	return as.drawOf(d, as.basisOf(d)).Total()
}

// deviceDraw is draw without the share of the node's own draw.
func (as *excluded) deviceDraw(id workload.DeviceID) int64 {
	d := as.View.Devices.At(id)
	d.NodeDraw = workload.NodeDraw{}
	return as.drawOf(&d, as.basisOf(&d)).Total()
}

// stoppableWatts returns the part of an excluded device's draw that a cap would end.
func (as *excluded) stoppableWatts(d *state.Device) int64 {
	if as.View.UsedByGuest(d) || !as.canYield(d.ID) {
		return 0
	}
	return as.drawOf(d, as.basisOf(d)).Stoppable
}

// jobWatts returns what the job on a device adds to its zone's minimum draw.
func (a account) jobWatts(d *state.Device) int64 {
	as := a.excluded
	if _, fixed := as.fixed[d.ID]; fixed && !as.canYield(d.ID) {
		return 0 // The minimum includes it.
	}
	return as.drawOf(d, power.Ordered).Stoppable + max(power.Overdraw(d, as.rate(*d)), 0)
}
