package device

import (
	"context"

	"github.com/sluice-project/sluice/workload"
)

// Identify switches a device's locator light on or off. It fails with Invalid if the driver cannot.
func (s *Set) Identify(ctx context.Context, id workload.DeviceID, on bool) error {
	e, err := s.entry(id)
	if err != nil {
		return err
	}
	i, ok := e.driver.(Identifier)
	if !ok {
		return workload.Errorf(workload.Invalid, "driver %s does not support a locator LED", e.driver.Name())
	}
	return s.runOperatorAction(ctx, e, func(ctx context.Context) error { return i.Identify(ctx, e.device.UUID, on) })
}

// Restart reboots a device. It fails with Invalid if the driver cannot.
func (s *Set) Restart(ctx context.Context, id workload.DeviceID) error {
	e, err := s.entry(id)
	if err != nil {
		return err
	}
	r, ok := e.driver.(Restarter)
	if !ok {
		return workload.Errorf(workload.Invalid, "driver %s cannot restart a device", e.driver.Name())
	}
	return s.runOperatorAction(ctx, e, func(ctx context.Context) error { return r.Restart(ctx, e.device.UUID) })
}

func (s *Set) runOperatorAction(ctx context.Context, e entry, do func(context.Context) error) error {
	_, err := within(ctx, s, 4*s.limit, e.driver.Name()+"/"+e.device.UUID+"/hand", func(ctx context.Context) (struct{}, error) { return struct{}{}, do(ctx) })
	return err
}
