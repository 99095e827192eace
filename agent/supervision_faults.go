package agent

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/workload"
)

// watch hears a driver's own faults.
func (a *Agent) watch(ctx context.Context, driver string, w device.Watcher) {
	err := w.Watch(ctx, func(f device.Fault) { a.call(ctx, func() { a.faulted(driver, f) }) })
	if err != nil && ctx.Err() == nil {
		a.config.Log.Warn("a driver does not report faults", "driver", driver, "error", err)
	}
}

// faulted takes one fault. The driver is asked at once what else it now says
// of its devices.
func (a *Agent) faulted(driver string, f device.Fault) {
	struck := a.devices.Find(driver, f.UUID)
	if len(struck) == 0 {
		return
	}
	var told health.Told
	switch f.Class {
	case device.FaultXid:
		x := health.XidTold(f.Code, f.Text)
		told = health.Told{Code: "xid-" + strconv.Itoa(f.Code), Text: f.Text, Action: x.Action}
	default:
		told.Code, told.Text = f.State, f.Text
		told.Action, _ = health.DriverFault(told.Code)
	}
	for _, d := range struck {
		a.config.Log.Warn("device fault", "device", d.ID, "uuid", d.UUID, "code", told.Code, "count", f.Count, "text", told.Text, "action", string(told.Action))
		if told.Action != "" {
			a.step(d.ID, d.UUID, told)
		}
	}
	a.tellDevices()
	a.requestDiscovery()
}

// judgeDevices puts onto the ladder what drivers themselves say of devices.
func (a *Agent) judgeDevices() {
	for _, d := range a.devices.Devices() {
		if action, ok := health.DriverFault(d.Code); ok {
			a.step(d.ID, d.UUID, health.Told{Code: d.Code, Text: d.Note, Action: action})
		} else if d.Health == workload.Healthy && a.record.Ladder[d.UUID].Warning == health.CodeRowsPending {
			a.step(d.ID, d.UUID, health.Healed{Code: health.CodeRowsPending})
		}
		a.equipLate(d)
	}
}

// busy reports whether anything uses a device.
func (a *Agent) busy(id workload.DeviceID) bool {
	for _, run := range a.controller.State.Runs {
		if slices.Contains(run.Devices, id) {
			return true
		}
	}
	d, ok := a.devices.Device(id)
	return len(a.health.tenants[id].pids) > 0 || ok && a.held(d.UUID)
}

// step moves one device on the ladder and does what that asks for.
func (a *Agent) step(id workload.DeviceID, uuid string, e health.Event) {
	if told, ok := e.(health.Told); ok {
		told.Boot = a.boot
		e = told
	}
	effect := a.supervisor.Step(uuid, e, workload.Instant(a.config.Now().UnixMilli()))
	a.keepDeviceMemory()
	if effect != health.DoNothing {
		a.startRepair(id, uuid, effect)
	}
}

// startRepair resets or tests a device beside the loop, unless that is under way.
func (a *Agent) startRepair(id workload.DeviceID, uuid string, effect health.Effect) {
	if a.health.repairing == nil {
		a.health.repairing = map[workload.DeviceID]bool{}
	}
	if a.health.repairing[id] {
		return
	}
	a.health.repairing[id] = true
	// Nothing waits for it: the loop is told when it is over.
	a.wg.Go(func() { a.repair(id, uuid, effect) })
}

func (a *Agent) repair(id workload.DeviceID, uuid string, effect health.Effect) {
	var answer health.Event
	switch effect {
	case health.DoReset:
		err := a.devices.Reset(a.ctx, id)
		answer = health.ResetDone{OK: err == nil, Wait: workload.KindOf(err) == workload.Conflict, Text: words(err)}
	case health.DoTest:
		err := a.devices.SelfTest(a.ctx, id)
		if workload.KindOf(err) == workload.Invalid { // no test: probation is one
			err = nil
		}
		answer = health.TestDone{OK: err == nil, Text: words(err)}
	}
	a.call(a.ctx, func() {
		delete(a.health.repairing, id)
		a.step(id, uuid, answer)
		a.tellDevices()
		a.requestDiscovery()
	})
}

func words(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

// checkStart returns an error if the run must not start on this node now.
func (w *worker) checkStart() error {
	a, run := w.agent, w.meta.Run
	for _, id := range run.Devices {
		d, known := a.devices.Device(id)
		if !known {
			return nodeFault{workload.Errorf(workload.NotFound, "device %s is not on this node", id)}
		}
		if d.Kind == workload.GPU && d.Health == workload.Failing {
			return nodeFault{workload.Errorf(workload.Unavailable, "device %s: %s", id, d.Note)}
		}
	}
	if run.Train == nil {
		return nil
	}
	if err := a.diagnose(w.ctx, run.Devices, "start"); err != nil {
		return nodeFault{err}
	}
	return nil
}

// blameFaultyDevice blames a crash on the node if one of the job's devices has a known fault.
func (a *Agent) blameFaultyDevice(run reconcile.Run, end runner.Ended) runner.Ended {
	if !crashed(run, end.Exit) {
		return end
	}
	for _, id := range run.Devices {
		d, known := a.devices.Device(id)
		if !known {
			return blameNode(end, fmt.Sprintf("no driver lists %s", id))
		}
		if health, _, note := a.record.Ladder[d.UUID].Verdict(d.Health, d.Code, d.Note); !health.Usable() {
			return blameNode(end, fmt.Sprintf("%s: %s", id, note))
		}
	}
	return end
}
