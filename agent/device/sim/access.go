package sim

import (
	"context"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/nvml/devfs"
)

// Access implements device.Accessor. A job on simulated devices must not reach the machine's real GPUs.
func (d *Driver) Access(context.Context, []string) (device.Access, error) {
	return device.Access{Foreign: devfs.Machine.Exclusive()}, nil
}
