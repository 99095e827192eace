package alarms

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/workload"
)

// namedDevices holds, by an alert's key, the devices that its messages have named. A device that comes and goes is
// therefore news only once. The log does not store this, so a new leader takes the present devices as named.
type namedDevices map[string]map[workload.DeviceID]bool

// lacks reports whether a device has joined a known alert.
func (named namedDevices) lacks(n notify.Notice) bool {
	devices, known := named[n.Key]
	return known && slices.ContainsFunc(n.Devices, func(id workload.DeviceID) bool { return !devices[id] })
}

func (named namedDevices) add(n notify.Notice) {
	if named[n.Key] == nil {
		named[n.Key] = map[workload.DeviceID]bool{}
	}
	for _, id := range n.Devices {
		named[n.Key][id] = true
	}
}
