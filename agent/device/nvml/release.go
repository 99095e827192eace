package nvml

import (
	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
)

var _ device.Releaser = (*Driver)(nil)

var errReleased = workload.Errorf(workload.Unavailable, "nvml: the agent has let go of the driver")

// Release implements device.Releaser. Only helpers open the driver, and all but the main one end with their call.
func (d *Driver) Release() {
	d.pool.released.Store(true)
	d.turn <- struct{}{}
	defer func() { <-d.turn }()
	d.dropHelper()
}

// Reopen implements device.Releaser.
func (d *Driver) Reopen() {
	if !d.pool.released.Swap(false) {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.absent = nil
}
