package state

import "github.com/sluice-project/sluice/workload"

// Intent is what an order means beyond its use. Nodes act on it, while the order's reason only explains.
type Intent string

const (
	IntentPlain     Intent = "plain"     // The device does what its use says.
	IntentUndecided Intent = "undecided" // No round has decided since the device came or returned, so it is left alone.
	IntentAsFound   Intent = "as-found"  // The parked ASIC works for its own pools.
	IntentWatched   Intent = "watched"   // The ASIC gets no order.
	IntentUnwanted  Intent = "unwanted"  // The ASIC gets no order, although a ban, a cap or a person wants it to rest.
	IntentTrial     Intent = "trial"     // The device mines so that Sluice learns its figures.
	IntentClosed    Intent = "closed"    // The GPU rests, and a guest must not use it either.
)

// Intent returns the intent of the device's order.
func (d *Device) Intent() Intent {
	if d.Intended != "" {
		return d.Intended
	}
	return releasedIntent(d.Reason.Code, d.Kind, d.Assigned.Kind)
}

// releasedIntent reads an order from before version 14, whose reason was its intent. The list is frozen.
func releasedIntent(code workload.Code, kind workload.DeviceKind, use workload.UseKind) Intent {
	switch code {
	case workload.CodeNew, workload.CodeSilent, workload.CodeAbsent:
		return IntentUndecided
	case workload.CodeMeasuring:
		return IntentTrial
	case workload.CodeNoProfile:
		if kind == workload.ASIC && use == workload.Parked {
			return IntentAsFound
		}
	case workload.CodeOverride, workload.CodeOffer, workload.CodePeak, workload.CodeEnergyQuota:
		if kind == workload.GPU && use == workload.Parked {
			return IntentClosed
		}
	}
	return IntentPlain
}

// LoggableIntent returns an intent as a plan may state it. Older servers cannot read one.
func (s *State) LoggableIntent(intent Intent) Intent {
	if !s.Has(FeatureIntents) {
		return ""
	}
	return intent
}

// Decided reports whether a round has decided the device's use.
func (d Device) Decided() bool { return d.Intent() != IntentUndecided }

// changesIntent reports whether a new reason changes what the device's node must do.
func (s *State) changesIntent(d *Device, r DeviceReason) bool {
	if r.Intent != "" {
		return r.Intent != d.Intended
	}
	return s.Has(FeatureReadings) && (d.Reason.Code == workload.CodeNoProfile) != (r.Reason.Code == workload.CodeNoProfile)
}

// IsNew reports whether no plan has named the device yet.
func (d *Device) IsNew() bool { return d.Plan == 0 && !d.Decided() }

// AwaitsTakeover reports whether the device is a real ASIC that has never mined by an order.
func (d *Device) AwaitsTakeover() bool {
	return d.Kind == workload.ASIC && !d.Sim && d.Assigned.Kind == workload.Parked && d.Left == ""
}
