package agent

import "github.com/sluice-project/sluice/workload"

// defiance is what the loop knows of devices that draw power against orders.
type defiance struct {
	watts map[workload.DeviceID]int64 // last measured
	told  map[workload.DeviceID]int64 // as the leader hears of it
	still map[workload.DeviceID]bool  // did not hash when it was last measured
}

// take notes what devices draw. One that tells nothing for a moment draws what it drew.
func (f *defiance) take(fresh []workload.Sample) {
	if f.watts == nil {
		f.watts, f.still = map[workload.DeviceID]int64{}, map[workload.DeviceID]bool{}
	}
	for _, s := range fresh {
		if s.Hashrate >= 0 {
			f.still[s.Device] = s.Hashrate == 0
		}
		if s.Watts >= 0 {
			f.watts[s.Device] = s.Watts
		}
	}
}

// about is what a device draws, so that the leader hears of it only when it matters: the
// figure stands while the device draws no more than that and not a tenth less.
func (f *defiance) about(id workload.DeviceID) int64 {
	now, told := f.watts[id], f.told[id]
	if now > told || now < told-told/10 {
		if f.told == nil {
			f.told = map[workload.DeviceID]int64{}
		}
		told = (now + now/50 + 9) / 10 * 10
		f.told[id] = told
	}
	return told
}

// defies says of a device whether, why and with how much power it works against orders.
func (a *Agent) defies(d workload.Device) workload.Defiance {
	cause := a.devices.Defies(d.ID)
	if cause == "" && a.health.foreign[d.ID] != "" {
		cause = workload.OthersWork
	}
	if cause == "" {
		return workload.Defiance{}
	}
	return a.defying.of(d.ID, cause)
}

// of is what a device is said to defy by. What it drew at rest says nothing of one that may
// have begun to work since it was last heard.
func (f *defiance) of(id workload.DeviceID, cause workload.DefianceCause) workload.Defiance {
	if cause == workload.NoAnswer && f.still[id] {
		return workload.Defiance{Cause: cause}
	}
	return workload.Defiance{Cause: cause, Watts: f.about(id)}
}

// defied is what devices draw against orders, or may, in watts at the board.
func (a *Agent) defied() map[workload.DeviceID]int64 {
	var out map[workload.DeviceID]int64
	asFound := a.controller.State.AsFound()
	for _, d := range a.devices.Devices() {
		is := a.defies(d)
		// A machine that works as found and is about to sleep must not make the next one give way.
		if is.Cause == "" || (is.Cause == workload.StillAwake && asFound[d.ID]) {
			continue
		}
		if out == nil {
			out = map[workload.DeviceID]int64{}
		}
		out[d.ID] = is.Watts
		if is.Watts == 0 {
			out[d.ID] = d.Kind.MostWatts()
		}
	}
	return out
}

// untold is no word of any device: whatever one does next differs from it, also that it
// obeys by then.
var untold = workload.Defiance{Watts: -1}

// retellDefiance has the leader told once more which devices do not obey. It can take
// that in only once all servers of the cluster know what it means.
func (w *watched) retellDefiance() {
	for id, d := range w.told { // each by itself: order does not matter
		if d.Defies != (workload.Defiance{}) {
			d.Defies = untold
			w.told[id] = d
		}
	}
}
