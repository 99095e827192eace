package inventory

import "github.com/sluice-project/sluice/workload"

// defiance tracks the devices that draw power against orders.
type defiance struct {
	watts    map[workload.DeviceID]workload.BoardWatts // This is the last measured draw.
	reported map[workload.DeviceID]workload.BoardWatts // This is the draw that the leader is given.
	idle     map[workload.DeviceID]bool                // These devices did not hash when last measured.
}

// recordSamples records the draw of devices. One without a reading keeps its previous draw.
func (f *defiance) recordSamples(fresh []workload.Sample) {
	if f.watts == nil {
		f.watts, f.idle = map[workload.DeviceID]workload.BoardWatts{}, map[workload.DeviceID]bool{}
	}
	for _, s := range fresh {
		if s.Hashrate >= 0 {
			f.idle[s.Device] = s.Hashrate == 0
		}
		if s.Watts >= 0 {
			f.watts[s.Device] = s.Watts
		}
	}
}

// reportedWatts returns the draw to report, which changes only when it matters: the figure stays while the device
// draws no more than it and at most a tenth less.
func (f *defiance) reportedWatts(id workload.DeviceID) workload.BoardWatts {
	now, told := f.watts[id], f.reported[id]
	if now > told || now < told-told/10 {
		if f.reported == nil {
			f.reported = map[workload.DeviceID]workload.BoardWatts{}
		}
		told = (now + now/50 + 9) / 10 * 10
		f.reported[id] = told
	}
	return told
}

// defianceOf returns whether and why a device works against orders, and its draw.
func (inv *Reporter) defianceOf(d workload.Device) workload.Defiance {
	cause := inv.Devices.Defies(d.ID)
	if cause == "" && inv.Occupancy.HasForeign(d.ID) {
		cause = workload.OthersWork
	}
	if cause == "" {
		return workload.Defiance{}
	}
	return inv.defying.describe(d.ID, cause)
}

// describe returns the defiance to report. A device that was idle and no longer answers may have begun to work,
// so its last draw is left out.
func (f *defiance) describe(id workload.DeviceID, cause workload.DefianceCause) workload.Defiance {
	if cause == workload.NoAnswer && f.idle[id] {
		return workload.Defiance{Cause: cause}
	}
	return workload.Defiance{Cause: cause, Watts: f.reportedWatts(id)}
}

// DefiantDraw returns what devices draw, or may draw, against orders, in watts at the board.
func (inv *Reporter) DefiantDraw() map[workload.DeviceID]workload.BoardWatts {
	var out map[workload.DeviceID]workload.BoardWatts
	asFound := inv.State().AsFound()
	for _, d := range inv.Devices.Devices() {
		is := inv.defianceOf(d)
		// A machine that works as found and is about to sleep must not make the next one give way.
		if is.Cause == "" || (is.Cause == workload.StillAwake && asFound[d.ID]) {
			continue
		}
		if out == nil {
			out = map[workload.DeviceID]workload.BoardWatts{}
		}
		out[d.ID] = is.Watts
		if is.Watts == 0 {
			out[d.ID] = d.Kind.MaxWatts()
		}
	}
	return out
}

// unreportedDefiance differs from every real state, including obedience, so the next state is always reported.
var unreportedDefiance = workload.Defiance{Watts: -1}

// ResendDefiance has the disobedient devices reported again. The leader can accept that report only once
// all servers of the cluster understand it.
func (inv *Reporter) ResendDefiance() {
	for id, d := range inv.told { // each by itself: order does not matter
		if d.Defies != (workload.Defiance{}) {
			d.Defies = unreportedDefiance
			inv.told[id] = d
		}
	}
}

// RecordDraw notes what the devices draw.
func (inv *Reporter) RecordDraw(fresh []workload.Sample) { inv.defying.recordSamples(fresh) }
