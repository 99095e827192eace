package occupancy

import (
	"cmp"
	"context"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/workload"
)

const (
	vacateFirst = 20 * time.Millisecond // between two looks, doubling
	vacateLast  = 500 * time.Millisecond
)

// AwaitFree is the last check before a start. The reconciler has waited for a cleanup, so this finds what came after the last sample.
func (oc *Tracker) AwaitFree(s *part.Start) error {
	if adopts, err := oc.awaitGuest(s); err != nil || adopts {
		return err
	}
	for _, id := range s.Run.Devices {
		why, err := oc.vacate(s, id)
		if err != nil {
			return err
		}
		if why != "" {
			return part.NodeFault(workload.Errorf(workload.Unavailable, "device %s: %s", id, why))
		}
	}
	return nil
}

// vacate waits for one device; why is empty once it is vacant. A driver that is too
// busy to answer says neither, so what it told last stands. A device that never tells
// counts as vacant in the end: its processes have been seen to end. The work of others is
// an error, and no fault of the device.
func (oc *Tracker) vacate(s *part.Start, id workload.DeviceID) (why string, err error) {
	ctx := s.Ctx
	d, ok := oc.Devices.Device(id)
	if !ok || d.Kind != workload.GPU {
		return "", nil
	}
	limit := oc.Boottime() + oc.config.VacateLimit
	for wait := vacateFirst; ; wait = min(2*wait, vacateLast) {
		now, told := oc.occupied(ctx, d)
		if told {
			why = now
		}
		if err := oc.checkYield(s); err != nil {
			return "", err
		}
		used := oc.checkOthers(s)
		if (told && why == "" && used == nil) || oc.Boottime() >= limit {
			return why, cmp.Or(ctx.Err(), used)
		}
		select {
		case <-ctx.Done():
			return why, ctx.Err()
		case <-time.After(wait):
		}
	}
}

// occupied says what holds a device, or nothing; told is false where its driver gave
// no answer.
func (oc *Tracker) occupied(ctx context.Context, d workload.Device) (why string, told bool) {
	if part.IsShare(d.UUID) { // its neighbours stay
		return oc.Devices.Crowded(ctx, d.ID)
	}
	g, err := oc.Devices.ReadOccupancy(ctx, d)
	return oc.occupants(g).String(), err == nil
}
