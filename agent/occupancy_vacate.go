package agent

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/reconcile"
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

// vacant waits until the node is fit for the run and nothing holds memory of the devices.
// Unavailable: one stays occupied; it is then on the ladder, as only a reset frees it.
func (w *worker) vacant() error {
	if err := w.checkStart(); err != nil {
		return err
	}
	if adopts, err := w.awaitGuest(); err != nil || adopts {
		return err
	}
	for _, id := range w.meta.Run.Devices {
		why, err := w.vacate(id)
		if err != nil {
			return err
		}
		if why == "" {
			continue
		}
		text := fmt.Sprintf("%s after the last workload has ended", why)
		w.agent.call(w.ctx, func() {
			if d, ok := w.agent.devices.Device(id); ok {
				w.agent.step(id, d.UUID, health.Told{Code: "memory-held", Text: text, Action: health.Reset})
				w.agent.tellDevices()
			}
		})
		return nodeFault{workload.Errorf(workload.Unavailable, "device %s: %s", id, text)}
	}
	return nil
}

// vacate waits for one device; why is empty once it is vacant. A driver that is too
// busy to answer says neither, so what it told last stands. A device that never tells
// counts as vacant in the end: its processes have been seen to end. The work of others is
// an error, and no fault of the device.
func (w *worker) vacate(id workload.DeviceID) (why string, err error) {
	a, ctx := w.agent, w.ctx
	d, ok := a.devices.Device(id)
	if !ok || d.Kind != workload.GPU {
		return "", nil
	}
	limit := a.config.Boottime() + a.config.VacateLimit
	for wait := vacateFirst; ; wait = min(2*wait, vacateLast) {
		now, told := a.occupied(ctx, d)
		if told {
			why = now
		}
		if err := w.checkYield(); err != nil {
			return "", err
		}
		used := w.checkOthers()
		if (told && why == "" && used == nil) || a.config.Boottime() >= limit {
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
func (a *Agent) occupied(ctx context.Context, d workload.Device) (why string, told bool) {
	if isShare(d.UUID) { // its neighbours stay
		return a.devices.Crowded(ctx, d.ID)
	}
	pids, known := a.devices.Processes(ctx, d.ID)
	if pids = withoutDaemons(pids); known && len(pids) > 0 {
		// One that is on its way out is listed for a moment longer.
		return "it is used by " + nameProcesses(pids), true
	}
	s, err := a.devices.Sample(ctx, d.ID)
	if err == nil && d.Memory > 0 && s.MemoryUsed > d.Memory/idleShare {
		return fmt.Sprintf("%d MiB of its memory are not given back", s.MemoryUsed>>20), true
	}
	return "", err == nil
}

// stuck quarantines the devices of a run whose processes no signal ends: they
// sleep in the kernel, and may touch the devices whenever they wake. Others of
// the node are not concerned.
func (a *Agent) stuck(run reconcile.Run, list []shim.Process) {
	if len(list) == 0 {
		return
	}
	var pids []int
	for _, p := range list {
		pids = append(pids, p.PID)
	}
	for _, id := range run.Devices {
		d, ok := a.devices.Device(id)
		if !ok {
			continue
		}
		if a.record.Stuck == nil {
			a.record.Stuck = map[string][]shim.Process{}
		}
		a.record.Stuck[d.UUID], a.dirty = slices.Clone(list), true
		a.step(id, d.UUID, health.Told{Code: "unkillable", Text: nameProcesses(pids) + " sleeps in the kernel and cannot be killed", Action: health.Reset})
	}
	a.tellDevices()
}

// held reports whether a process that could not be killed is still there.
func (a *Agent) held(uuid string) bool {
	list, ok := a.record.Stuck[uuid]
	if !ok {
		return false
	}
	if slices.ContainsFunc(list, shim.Process.Alive) {
		return true
	}
	delete(a.record.Stuck, uuid)
	a.dirty = true
	return false
}
