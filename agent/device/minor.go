package device

import "github.com/sluice-project/sluice/workload"

// Numberer is a driver whose devices have numbered files.
type Numberer interface {
	// Minor returns the N of a GPU's /dev/nvidiaN as of the last discovery, or -1.
	Minor(uuid string) int
}

// Minor returns the number of a device's file, or -1.
func (s *Set) Minor(id workload.DeviceID) int {
	e, _ := s.entry(id) // An unknown device has no driver.
	if n, numbers := e.driver.(Numberer); numbers {
		return n.Minor(e.device.UUID)
	}
	return -1
}
