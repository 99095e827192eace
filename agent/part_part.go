package agent

import (
	"cmp"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

func (a *Agent) gpus() []workload.Device {
	return slices.DeleteFunc(a.devices.Devices(), func(d workload.Device) bool { return d.Kind != workload.GPU })
}

// minerLocals returns the values about node and device that a miner's command line may use.
func (c *Config) minerLocals(dev workload.Device) mining.Local {
	seat := dev.Seat
	if seat.Hall == "" {
		seat.Hall, seat.Rack = c.Hall, cmp.Or(seat.Rack, c.Rack)
	}
	card, _ := workload.CardOf(dev.UUID)
	return mining.Local{Node: c.Node, DeviceUUID: card, Slot: max(dev.ID.Slot(), 0), Site: c.Site, Seat: seat}
}

// positiveOr returns d, or the standard where d is not positive.
func positiveOr(d, standard time.Duration) time.Duration {
	if d <= 0 {
		return standard
	}
	return d
}

func isShare(uuid string) bool {
	_, shares := workload.CardOf(uuid)
	return shares > 1
}

func locked(f *os.File, patience time.Duration) bool {
	for end := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		if unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil {
			return true
		}
		if time.Now().After(end) {
			return false
		}
	}
}
