package state

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// Decided reports whether a round has said what the device does. One that is new has not
// been thought of, and of one whose node was silent nothing was decided since.
func (d Device) Decided() bool {
	return d.Reason.Code != workload.CodeNew && d.Reason.Code != workload.CodeSilent && d.Reason.Code != workload.CodeAbsent
}

// Unstopped reports whether a device was ordered to rest and its node fell silent before it
// said that the work there has ended: for all that is known it goes on.
func (d Device) Unstopped() bool {
	return d.Busy && d.Use.Kind == workload.Unknown && d.Assigned.Kind == workload.Parked
}

// defying reports whether a command tells of devices that do not obey.
func defying(devices []workload.Device) bool {
	return slices.ContainsFunc(devices, func(d workload.Device) bool { return d.Defies != workload.Defiance{} })
}

// Tellable is what of devices the log can hold while the cluster still has servers that
// know nothing of devices that do not obey, that stand apart from their nodes, or of their pace.
func (s *State) Tellable(devices []workload.Device) []workload.Device {
	if s.Measures() {
		return devices
	}
	out := slices.Clone(devices)
	for i := range out {
		out[i].Version, out[i].Algorithm, out[i].Partitioned = "", "", false
		if s.Agreed() < Version11 {
			out[i].Pace = 0
		}
		if s.AtVersion4() {
			out[i].Seat, out[i].Defies = workload.Seat{}, workload.Defiance{}
		}
	}
	return out
}

// LoggableDrivers returns the drivers of a node without the fields that older servers cannot read.
func (s *State) LoggableDrivers(drivers []workload.DriverStatus) []workload.DriverStatus {
	if s.Measures() {
		return drivers
	}
	out := slices.Clone(drivers)
	for i := range out {
		out[i].Isolation = workload.Isolation{}
	}
	return out
}
