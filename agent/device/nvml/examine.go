package nvml

import (
	"context"
	"errors"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/workload"
)

// checkLibraryOpens returns an error if a program that starts now could not open the library. The main helper cannot
// tell, because it keeps the library that it loaded before an upgrade, and goes on sampling.
func (d *Driver) checkLibraryOpens(ctx context.Context) error {
	if d.suspects() { // Opening wakes every device, and may hang as well.
		return nil
	}
	return d.fresh.Do(func() error {
		h, err := d.pool.start()
		if err != nil {
			return nil // The check is inconclusive.
		}
		defer h.kill()
		_, err = h.opening(ctx, d.config.OpenLimit)
		if open, told := errors.AsType[*device.OpenError](err); told && open.State != workload.DriverUnresponsive {
			return err
		}
		return nil
	})
}

// Examine implements device.Examiner.
func (d *Driver) Examine(ctx context.Context, uuids []string) error {
	if err := d.checkLibraryOpens(ctx); err != nil {
		return err
	}
	d.takeEvents(ctx)
	for _, uuid := range uuids {
		g, err := d.find(uuid)
		if err != nil {
			return err
		}
		dev, err := d.look(ctx, g.facts)
		if err != nil {
			return err
		}
		if dev.Health == workload.Failing {
			return workload.Errorf(workload.Unavailable, "%s: %s", uuid, dev.Note)
		}
	}
	return nil
}
