package state

import (
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// DevicesDrew reports the measured draw and hashrate of devices in their current use.
type DevicesDrew struct {
	Devices []DeviceDrew `json:"devices"`
}

// DeviceDrew is the mean board power of one device. Since is the start of its use, so that a figure
// from an earlier use is ignored. Watts is 0 if the device is no longer measured.
type DeviceDrew struct {
	Device  workload.DeviceID   `json:"device"`
	Since   workload.Instant    `json:"since"`
	Watts   workload.BoardWatts `json:"watts"`
	Hashing *Hashing            `json:"hashing,omitempty" since:"12"`
	// NodeWatts is the mean share of its node's own draw, or 0 if no meter reads that.
	NodeWatts workload.BoardWatts `json:"node_watts,omitempty" since:"12"`
}

// Hashing is what a device reports of its mining.
type Hashing struct {
	// Hashrate is the mean in milli-hashes/s, before fees.
	Hashrate int64 `json:"hashrate,omitempty"`
	// Unpaid says that the device has no pool, or works for one that the policy does not name.
	Unpaid bool `json:"unpaid,omitempty"`
	// Spare names the pool for which the device works instead of the ordered one.
	Spare workload.PoolName `json:"spare,omitempty" since:"14"`
	// Own names the pool that prices the work of a machine which keeps its pools.
	Own workload.PoolName `json:"own,omitempty" since:"15"`
	// Rejected is the part of the work that the pool rejects, which earns nothing.
	Rejected workload.PPM `json:"rejected,omitempty" since:"17"`
	// Lost says that the device no longer reports a rate, so that nobody sees what it does.
	Lost bool `json:"lost,omitempty"`
}

// RejectRate returns the part of a mining device's work that the ledger takes for rejected.
func (d *Device) RejectRate() workload.PPM {
	if d.Hashing == nil {
		return 0
	}
	return d.Hashing.Rejected
}

// accepted returns what remains of a hashrate or an amount if the pool rejects a part of the work.
func accepted(all int64, rejected workload.PPM) int64 {
	return (workload.One - min(max(rejected, 0), workload.One)).Of(all, workload.Down)
}

// PayingPool returns the pool that gets the work of a mining device.
func (d *Device) PayingPool() workload.PoolName {
	if d.Hashing != nil && d.Hashing.Spare != "" {
		return d.Hashing.Spare
	}
	return d.Work.Pool
}

func (s *State) applyDrew(c DevicesDrew) Result {
	jobs := map[workload.JobID]bool{}
	for _, m := range c.Devices {
		d, there := s.Devices.Get(m.Device)
		negative := m.Watts < 0 || m.NodeWatts < 0 || (m.Hashing != nil && m.Hashing.Hashrate < 0)
		if there && d.Since == m.Since && !negative {
			d.Draw, d.Hashing, d.NodeWatts = m.Watts, m.Hashing, m.NodeWatts
			if m.Hashing != nil && m.Hashing.Hashrate > 0 {
				d.OwnPool = m.Hashing.Own
			}
			s.put(d)
			if d.Use.Kind == workload.Training && s.Has(FeaturePeakDraw) {
				jobs[d.Use.Job] = true
			}
		}
	}
	for id := range jobs { // Each job stands alone, so the order does not matter.
		a, _ := s.Jobs.At(id).Current()
		if watts := s.peakDraw(a); watts > a.PeakDraw {
			a.PeakDraw = watts
			s.attempt(id, a)
		}
	}
	return Result{}
}

// JobDraw returns the measured draw of the device's job at full speed, or 0 if that is unknown.
func (d *Device) JobDraw() workload.BoardWatts {
	if d.Sim || d.Use.Kind != workload.Training || !d.Settled() || (d.Work.PowerCap > 0 && !d.Work.LooseCap) {
		return 0
	}
	return d.Draw
}

// MeanDraw returns the mean JobDraw of a running attempt's measured devices, or 0 without any.
func (s *State) MeanDraw(a Attempt) workload.BoardWatts {
	if a.Phase != workload.Running {
		return 0
	}
	return s.MeanDrawOf(a.Devices)
}

// MeanDrawOf returns the mean JobDraw of the measured ones among some devices, or 0 without any.
func (s *State) MeanDrawOf(devices []workload.DeviceID) workload.BoardWatts {
	var sum, measured workload.BoardWatts
	for _, id := range devices {
		if d := s.Devices.Ref(id); d != nil && d.JobDraw() > 0 {
			sum += d.JobDraw()
			measured++
		}
	}
	return sum / max(measured, 1)
}

// peakDraw returns the highest mean draw on any node of a running attempt. Each node may stand under a cap of its own.
func (s *State) peakDraw(a Attempt) (peak workload.BoardWatts) {
	if a.Phase != workload.Running || !s.Has(FeatureNodePeakDraw) {
		return s.MeanDraw(a)
	}
	byNode := map[workload.NodeID][]workload.DeviceID{}
	for _, id := range a.Devices {
		byNode[id.Node()] = append(byNode[id.Node()], id)
	}
	for _, devices := range byNode { // The order does not matter for a maximum.
		peak = max(peak, s.MeanDrawOf(devices))
	}
	return peak
}

// fillMeasured fills in a device's measured draw and hashrate for the ledger, and marks estimates. Simulated
// devices need no measurement.
func (s *State) fillMeasured(d *Device, do *ledger.Doing) {
	if !s.Has(FeatureMeasuredDraw) { // That release knew neither draws nor devices that may not have stopped.
		d = new(*d)
		d.Draw, d.Busy = 0, false
	}
	rating := s.Rate(s.Policy, d)
	s.fillDevice(d, rating, do)
	addNodeDraw(do, rating, d.NodeWatts)
}

// addNodeDraw adds a device's share of its node's own draw to an activity.
func addNodeDraw(do *ledger.Doing, rating Rating, measured workload.BoardWatts) {
	watts, assumed := rating.NodeObserved(measured)
	do.Watts, do.Assumed = do.Watts+watts, assumed
}

// fillDevice fills in the figures of the device itself.
func (s *State) fillDevice(d *Device, rating Rating, do *ledger.Doing) {
	if !s.Has(FeatureReadings) || d.Sim {
		do.Watts = rating.Expected()
		do.Estimated = s.Has(FeatureMeasuredDraw) && !d.Sim && d.Draw == 0 && do.Watts > 0
		if !d.Sim && d.Draw > 0 {
			do.Watts = rating.AtMeter(d.Draw)
		}
		return
	}
	do.Watts, do.Estimated = rating.Booked()
	if d.Use.Kind == workload.Mining {
		do.Hash, _ = rating.Hash()
	}
}
