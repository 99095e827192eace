package state

import "github.com/sluice-project/sluice/workload"

// MinesOn reports whether a device still runs its old miner while it awaits other work. That lasts for as long as
// a job's image takes to arrive, or a ramp holds up a change.
func (s *State) MinesOn(d *Device) bool {
	awaitsWork := d.Use.Kind == workload.Draining && isWork(d.Assigned.Kind)
	mines := d.Busy && d.Superseded != nil && d.Superseded.Use.Kind == workload.Mining
	return awaitsWork && mines && !d.Sim && s.Has(FeatureMinesOn)
}

// AsSuperseded returns a device that mines on as if its old order still stood.
func (d Device) AsSuperseded() Device {
	old := d.Superseded
	d.Use, d.Assigned, d.Work = old.Use, old.Use, old.Work
	d.Reason, d.Plan = old.Reason, old.Plan
	return d
}

// LockedOut reports whether an ASIC is to mine, and has refused the login. Each retry starts and ends a process, while the
// machine goes on as it was.
func (s *State) LockedOut(d *Device) bool {
	if !d.Failed.refusedLogin() || d.Assigned.Kind != workload.Mining {
		return false
	}
	return (d.Use.Kind == workload.Draining || d.Use.Kind == workload.Mining) && s.Has(FeatureLockedMiners)
}

// carryMeasurements lets a miner's figures last for exactly as long as it mines on.
func (s *State) carryMeasurements(old, d *Device) {
	switch minesOn := s.MinesOn(d); {
	case old.Use != d.Use && old.Assigned == d.Assigned && s.LockedOut(d):
		d.Draw, d.NodeWatts, d.Hashing = old.Draw, old.NodeWatts, old.Hashing
	case minesOn && old.Use.Kind == workload.Mining:
		d.Draw, d.NodeWatts, d.Hashing = old.Draw, old.NodeWatts, old.Hashing
	case minesOn && old.Use.Kind == workload.Draining && !s.MinesOn(old) && s.Has(FeatureStoppingMiners):
		d.Hashing = &Hashing{} // The order to rest has dropped its figures, and the planned rate must not take their place.
	case !minesOn && s.MinesOn(old):
		d.Draw, d.NodeWatts, d.Hashing = 0, 0, nil
	}
}
