package state

import (
	"github.com/sluice-project/sluice/scheduler/market"
	"github.com/sluice-project/sluice/workload"
)

// ChoicesAvoided records which pools and miners the decision leaves out for some devices.
type ChoicesAvoided struct {
	Devices []DeviceAvoids `json:"devices"`
}

// DeviceAvoids replaces the whole list of one device.
type DeviceAvoids struct {
	Device workload.DeviceID `json:"device"`
	Avoids []market.Avoid    `json:"avoids,omitempty"`
}

func (s *State) applyAvoided(c ChoicesAvoided) Result {
	for _, change := range c.Devices {
		if d, ok := s.Devices.Get(change.Device); ok {
			d.Avoids = change.Avoids
			s.put(d)
		}
	}
	return Result{}
}
