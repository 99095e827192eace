package nvml

import (
	"context"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
)

var _ device.Offsetter = (*Driver)(nil)

// Offsets implements device.Offsetter.
func (d *Driver) Offsets(ctx context.Context, uuid string) (device.Offsets, error) {
	return d.offsets(ctx, uuid, nil, "clock offsets of")
}

// SetOffsets implements device.Offsetter.
func (d *Driver) SetOffsets(ctx context.Context, uuid string, want device.Offsets) error {
	got, err := d.offsets(ctx, uuid, &offsets{Core: int(want.Core), Memory: int(want.Memory)}, "set the clock offsets of")
	if err == nil && got != want {
		return workload.Errorf(workload.Unavailable, "nvml: %s was set to offsets of %d and %d MHz and shows %d and %d", uuid, want.Core, want.Memory, got.Core, got.Memory)
	}
	return err
}

func (d *Driver) offsets(ctx context.Context, uuid string, want *offsets, what string) (device.Offsets, error) {
	if _, err := d.find(uuid); err != nil {
		return device.Offsets{}, err
	}
	r, err := d.asked(ctx, uuid, request{Op: opOffsets, Offsets: want}, what)
	if err != nil {
		return device.Offsets{}, err
	}
	return device.Offsets{Core: int64(r.Offsets.Core), Memory: int64(r.Offsets.Memory)}, nil
}
