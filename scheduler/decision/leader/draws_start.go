package leader

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// StartsEvery is the time between two samples of a device that is warming up.
const StartsEvery = 2 * time.Second

// ObserveStarts books devices sample by sample during their warm-up, as a mean would trail the rising rate.
// Observe leaves those devices alone meanwhile.
func (d *Draws) ObserveStarts(v *state.View, now workload.Instant, sample Sampler) []state.Command {
	if !v.Has(state.FeatureReadings) {
		return nil
	}
	var changed []state.DeviceDrew
	rater := v.Rater(v.Policy)
	d.roster.Update(v)
	if len(d.warmedUp) != len(d.roster.Devices) {
		d.warmedUp = make([]*state.Device, len(d.roster.Devices))
	}
	for at, device := range d.roster.Devices {
		if device == d.warmedUp[at] {
			continue
		}
		id := device.ID
		if awaitsJobDraw(device, now) || d.hasOnlyFirstSample(device) {
			if drew, ok := d.usageOf(device).observeJobStart(v, device, now, freshSample(sample, id)); ok {
				changed = append(changed, drew)
			}
			continue
		}
		switching := device.Use.Kind == workload.Draining
		recent := now.Sub(device.Since) <= maxWarmup+DrawsEvery
		starting := device.Assigned.Kind == workload.Mining && (recent || switching)
		lingering := switching && (device.Busy || device.Draw > 0) // Its old work goes on, or that work's draw is booked.
		if device.Sim || !(starting || lingering) {
			d.warmedUp[at] = device
			continue
		}
		if !starting && !v.MinesOn(device) && now.Sub(device.Since) < settleTime {
			continue // Most stops are over sooner, and need no entry.
		}
		followed := d.devices[id] != nil
		u := d.usageOf(device)
		waitsForRate := device.Hashing != nil && *device.Hashing == state.Hashing{} // An earlier leader may have seen the start.
		if u.warm == 0 && (justStarted(device, now) || (waitsForRate && !followed)) {
			u.unreported = waitsForRate
			warmup := rater.Rate(device).Warmup(device.Work.Coin, device.Work.Miner)
			end := max(device.Since.Add(min(warmup, maxWarmup)), now) // The rate may have come while there was no leader.
			u.warm = end.Add(DrawsEvery)
		}
		if now >= u.warm && !switching {
			continue
		}
		_, heard := sample(id)
		u.heard = u.heard || heard
		if !u.heard && device.Draw > 0 {
			continue // An earlier leader has booked the draw, and the node has yet to reach this one.
		}
		if drew, ok := u.observeStart(v, device, now, freshSample(sample, id)); ok {
			changed = append(changed, drew)
		}
	}
	return drewCommands(changed)
}

// observeStart is observe for a device that is switching or warming up. Its draw counts at once, whichever use
// causes it.
func (u *usage) observeStart(v *state.View, d *state.Device, now workload.Instant, s workload.Sample) (state.DeviceDrew, bool) {
	drew := state.DeviceDrew{Device: d.ID, Since: d.Since, Hashing: d.Hashing}
	drew.Watts = u.watts.followWatts(s.Watts, d.Draw)
	drew.NodeWatts = u.node.followWatts(s.NodeWatts, d.NodeWatts)
	if d.Settled() {
		drew.Hashing = u.startHashing(v, d, now, s)
	} else if v.MinesOn(d) && (d.Hashing != nil || s.Hashrate >= 0) {
		drew.Hashing = u.startHashing(v, new(d.AsSuperseded()), now, s)
	} else if d.Draw == 0 && confirmsEstimate(v, d, drew.Watts) {
		drew.Watts = 0
	}
	return drew, drew.Watts != d.Draw || drew.NodeWatts != d.NodeWatts || drew.Hashing != d.Hashing
}

// awaitsJobDraw reports whether the books still hold the rated draw for a job that has just started.
func awaitsJobDraw(d *state.Device, now workload.Instant) bool {
	return !d.Sim && d.Use.Kind == workload.Training && d.Draw == 0 && now.Sub(d.Since) < settleTime+DrawsEvery
}

// hasOnlyFirstSample reports whether a job's booked draw is still the one sample of observeJobStart.
func (d *Draws) hasOnlyFirstSample(device *state.Device) bool {
	if device.Use.Kind != workload.Training || device.Draw == 0 {
		return false
	}
	u := d.devices[device.ID]
	return u != nil && u.since == device.Since && u.watts.rough > 1
}

// observeJobStart books a job's first sample if it is far below the rated draw, which is often just the card's limit.
// A higher draw waits for a mean, as it may stop other work under a cap. Until then it restores the rated draw, because
// the low sample may date from before the start.
func (u *usage) observeJobStart(v *state.View, d *state.Device, now workload.Instant, s workload.Sample) (state.DeviceDrew, bool) {
	if !measurable(d, now) || s.Watts <= 0 {
		return state.DeviceDrew{}, false
	}
	drew := state.DeviceDrew{Device: d.ID, Since: d.Since, Watts: d.Draw, NodeWatts: d.NodeWatts}
	switch low := 4*v.Rate(v.Policy, d).AtMeter(s.Watts) <= 3*d.Work.Watts; {
	case low && d.Draw == 0:
		drew.Watts = u.watts.followWatts(s.Watts, 0)
	case !low && d.Draw > 0 && differs(s.Watts, d.Draw, jump):
		drew.Watts, u.watts = 0, tracker{}
	}
	return drew, drew.Watts != d.Draw
}

// confirmsEstimate reports whether a sample between two uses would change the books by a watt at most. Such a sample
// is worth no entry in the log.
func confirmsEstimate(v *state.View, d *state.Device, watts workload.BoardWatts) bool {
	rating := v.Rate(v.Policy, d)
	estimate, _ := rating.Booked()
	return distance(rating.AtMeter(watts), estimate) <= 1
}

// startHashing is hashing during a warm-up. The device earns nothing until it reports a rate.
func (u *usage) startHashing(v *state.View, d *state.Device, now workload.Instant, s workload.Sample) *state.Hashing {
	var next state.Hashing
	if d.Hashing != nil {
		next = *d.Hashing
	} else {
		u.unreported = true
	}
	if rate := rateOf(d, s); rate != unknown && measurable(d, now) {
		u.unreported = false
		next = u.hashingFor(v, d, s, u.hash.followRate(rate, next.Hashrate))
		next.Rejected = u.rejects.rate(v, d, s)
	} else if s.Verdict == workload.VerdictUnknown && !u.unreported {
		next = state.Hashing{Lost: true}
	}
	if d.Hashing != nil && *d.Hashing == next {
		return d.Hashing
	}
	return &next
}
