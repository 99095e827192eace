package occupancy

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// A successor must find its devices empty. That the last workload's processes
// are gone is not enough: the kernel driver gives memory back after them, and
// after a fault perhaps never.
const (
	vacateFirst = 20 * time.Millisecond // between two looks, doubling
	vacateLast  = 500 * time.Millisecond
	// A driver keeps some memory for itself; a device is empty below this share.
	idleShare = 16
)

// AwaitFree waits until nothing holds memory of the devices.
// Unavailable: one stays occupied; it is then on the ladder, as only a reset frees it.
func (oc *Tracker) AwaitFree(s *part.Start) error {
	if adopts, err := oc.awaitGuest(s); err != nil || adopts {
		return err
	}
	for _, id := range s.Run.Devices {
		why, err := oc.vacate(s, id)
		if err != nil {
			return err
		}
		if why == "" {
			continue
		}
		text := fmt.Sprintf("%s after the last workload has ended", why)
		oc.Call(s.Ctx, func() {
			if d, ok := oc.Devices.Device(id); ok {
				oc.Supervision.Step(id, d.UUID, health.Told{Code: "memory-held", Text: text, Action: health.Reset})
				oc.Inventory.Report()
			}
		})
		return part.NodeFault(workload.Errorf(workload.Unavailable, "device %s: %s", id, text))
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
	pids, known := oc.Devices.Processes(ctx, d.ID)
	if pids = withoutDaemons(pids); known && len(pids) > 0 {
		// One that is on its way out is listed for a moment longer.
		return "it is used by " + nameProcesses(pids), true
	}
	s, err := oc.Devices.Sample(ctx, d.ID)
	if err == nil && d.Memory > 0 && s.MemoryUsed > d.Memory/idleShare {
		return fmt.Sprintf("%d MiB of its memory are not given back", s.MemoryUsed>>20), true
	}
	return "", err == nil
}

// QuarantineStuck quarantines the devices of a run whose processes no signal ends: they
// sleep in the kernel, and may touch the devices whenever they wake. Others of
// the node are not concerned.
func (oc *Tracker) QuarantineStuck(e *part.End) {
	run, list := e.Run, e.Exit.Stuck
	if len(list) == 0 {
		return
	}
	var pids []int
	for _, p := range list {
		pids = append(pids, p.PID)
	}
	for _, id := range run.Devices {
		d, ok := oc.Devices.Device(id)
		if !ok {
			continue
		}
		oc.config.Stuck[d.UUID] = slices.Clone(list)
		oc.SaveAfter(0)
		oc.Supervision.Step(id, d.UUID, health.Told{Code: "unkillable", Text: nameProcesses(pids) + " sleeps in the kernel and cannot be killed", Action: health.Reset})
	}
	oc.Inventory.Report()
}

// held reports whether a process that could not be killed is still there.
func (oc *Tracker) held(uuid string) bool {
	list, ok := oc.config.Stuck[uuid]
	if !ok {
		return false
	}
	if slices.ContainsFunc(list, shim.Process.Alive) {
		return true
	}
	delete(oc.config.Stuck, uuid)
	oc.SaveAfter(0)
	return false
}
