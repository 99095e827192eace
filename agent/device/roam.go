package device

import "github.com/sluice-project/sluice/workload"

// Roamer is a driver of devices on a network, which may change their address.
type Roamer interface {
	// Whereabouts returns where a device answers, and whether its settings have it sleep. The address is
	// empty if another device has taken the last known one.
	Whereabouts(uuid string) (address string, asleep bool)
}

// Whereabouts finds a device on the network; roams is false for any other.
func (s *Set) Whereabouts(id workload.DeviceID) (address string, asleep, roams bool) {
	e, err := s.entry(id)
	r, roams := e.driver.(Roamer)
	if err != nil || !roams {
		return "", false, false
	}
	address, asleep = r.Whereabouts(e.device.UUID)
	return address, asleep, true
}

// These variables are set for a process that controls such a device.
const (
	// EnvMemory names a directory that the process must be able to write, if its driver gives it one.
	EnvMemory = "SLUICE_MINER_MEMORY"
	// EnvRelief names a file. If it exists when the process is asked to end, another process takes the
	// device over, and the device gets no final order.
	EnvRelief = "SLUICE_MINER_RELIEF"
)

// UnusableReporter is a driver that is given addresses to scan, and may find some unusable.
type UnusableReporter interface {
	// Unusable describes them for users; fault is set if one needs an operator's attention.
	Unusable() (text string, fault bool)
}
