// Package power divides the draw of devices by what an order can stop. Caps, promises, targets, contracts,
// submission and nodes' plans all add up its figures, so that they count the same terms.
package power

import (
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Draw is the power of a device or a place, in watts at the meter. Its parts do not overlap.
type Draw struct {
	// Fixed stays under any order, such as a node's own idle draw and work against orders.
	Fixed int64
	// Resting is the known draw of the devices at rest.
	Resting int64
	// Margin stands in for Resting until a model's rest is measured. Limits leave room for it, but it has no price.
	Margin int64
	// Stoppable ends with the work. It includes the rise of the node's own draw.
	Stoppable int64
}

// Min returns the draw after all work has been told to stop.
func (d Draw) Min() int64 { return d.Fixed + d.Resting + d.Margin }

// Total returns the draw while the work goes on.
func (d Draw) Total() int64 { return d.Min() + d.Stoppable }

// Plus returns the sum of two draws.
func (d Draw) Plus(other Draw) Draw {
	return Draw{d.Fixed + other.Fixed, d.Resting + other.Resting, d.Margin + other.Margin, d.Stoppable + other.Stoppable}
}

// Basis says what a device is taken to do.
type Basis int

const (
	// Ordered is the device's present order.
	Ordered Basis = iota
	// Stopped is an order to rest.
	Stopped
	// Undecided is Stopped for a device whose use a round is about to choose. If it refuses to sleep, it rests at its
	// working draw, so that the round gains nothing by stopping it.
	Undecided
	// Working is work at the device's highest known draw.
	Working
	// Nominal is Working without what is temporary: disobedience and the margin.
	Nominal
)

// Of returns the draw of one device, with its share of its node's own draw. now is by the market clock.
func Of(d *state.Device, rating state.Rating, basis Basis, now workload.Instant) Draw {
	draw := Draw{Fixed: rating.NodeIdle(), Resting: rating.Rest()}
	var disobedient int64
	if basis != Nominal {
		draw.Margin, disobedient = margin(d, rating), Disobedient(d, rating, now)
	}
	ordered := d.Assigned.Kind == workload.Mining || d.Assigned.Kind == workload.Training
	var work int64
	switch {
	case basis == Working, basis == Nominal:
		work = rating.Working()
	case basis == Undecided && RefusesSleep(d):
		draw.Resting, draw.Margin = rating.Working(), 0
	case basis != Ordered:
	case !ordered && d.Use.Kind == workload.Offline:
		draw.Resting, draw.Margin = 0, 0
	case ordered || rating.Unmanaged():
		work = max(rating.Ordered(), supersededWatts(d))
	}
	rest := draw.Resting + draw.Margin
	draw.Fixed += max(disobedient-rest, 0)
	draw.Stoppable = max(work-max(rest, disobedient), 0)
	if disobedient > 0 {
		draw.Fixed += rating.NodeRise()
	} else if work > 0 {
		draw.Stoppable += rating.NodeRise()
	}
	return draw
}

// supersededWatts returns the draw of the earlier order that a silent node may still follow, or else 0.
func supersededWatts(d *state.Device) int64 {
	if d.Use.Kind != workload.Unknown || d.Superseded == nil {
		return 0
	}
	return d.Superseded.Work.Watts
}

// margin returns the assumed draw at rest of a device whose model has never rested, or else 0.
func margin(d *state.Device, rating state.Rating) int64 {
	if d.Sim || rating.RestTyped() || !(rating.Learns() || rating.HasOwnDraw()) || rating.RestMeasured() || d.IsNew() {
		return 0
	}
	return rating.AtMeter(d.Kind.RestWatts())
}

// UnlistedFor is how long a disobedient device's draw still counts after its node stops listing it. A restarted
// agent finds its miners one by one, but a removed miner must not use up part of a cap forever.
const UnlistedFor = workload.HourMillis / 4

// Disobedient returns what a device itself draws or may draw against orders.
func Disobedient(d *state.Device, rating state.Rating, now workload.Instant) int64 {
	if d.Use.Kind == workload.Offline && now-d.Since > UnlistedFor {
		return 0
	}
	watts := max(rating.Disobedient(), storedWatts(d, now))
	if d.Unstopped() { // A job may draw more than any miner of its GPU.
		watts = max(watts, supersededWatts(d))
	}
	return watts
}

// storedWatts returns what a device of a fenced or silent node may draw before the node hears a leader. A miner on the node
// starts again at its boot, until the stored plan expires. An ASIC on the network may never have stopped.
func storedWatts(d *state.Device, now workload.Instant) int64 {
	expired := d.Local() && now > d.AssignedAt.Add(workload.DefaultMiningLease)
	if d.Use.Kind != workload.Unknown || expired {
		return 0
	}
	return d.StoredWatts
}

// RefusesSleep reports whether a device accepts orders but keeps running when told to sleep, or did so last time.
func RefusesSleep(d *state.Device) bool { return d.Defies.Cause == workload.SleepRefused }

// Overdraw returns by how much a job's measured draw on a device exceeds its order. It is negative for a lower
// draw. A power limit keeps a job to its order, and the measurement may be older than that limit.
func Overdraw(d *state.Device, rating state.Rating) int64 {
	if d.JobDraw() == 0 {
		return 0
	}
	return rating.AtMeter(d.Draw) - d.Work.Watts
}
