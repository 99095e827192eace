package agent

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/device/nodepower"
	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// watched is what the loop knows of the health of devices and drivers, and
// what the leader has been told of it.
type watched struct {
	isolation   []workload.DriverStatus // one, once it is known
	drivers     []workload.DriverStatus
	told        map[workload.DeviceID]workload.Device
	toldDrivers []workload.DriverStatus
	tenants     map[workload.DeviceID]tenants // of the last look
	foreign     map[workload.DeviceID]string
	logged      map[workload.DeviceID]string // the health and code that the log has of each device
	repairing   map[workload.DeviceID]bool
	listed      map[workload.DeviceID]bool // that a driver has listed to this agent
	overdrawn   map[reconcile.RunID]string // why a workload on a share was killed
}

// tenants are the processes that a driver sees on a device.
type tenants struct {
	device workload.DeviceID
	pids   []int
	known  bool
	held   map[int]int64 // bytes by process, of a share's whole card
	// strangers are those of pids that do the work of others.
	strangers []int
}

// remember notes which devices the leader knows from Hello.
func (w *watched) remember(devices []workload.Device) {
	w.told = map[workload.DeviceID]workload.Device{}
	for _, d := range devices {
		w.told[d.ID] = d
	}
}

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

// equipLate tells a driver what runs on a GPU that it could not see when the run was adopted.
func (a *Agent) equipLate(d workload.Device) {
	if d.Kind != workload.GPU || a.health.listed[d.ID] {
		return
	}
	if a.health.listed == nil {
		a.health.listed = map[workload.DeviceID]bool{}
	}
	a.health.listed[d.ID] = true
	run, runs := a.controller.State.RunOn(d.ID)
	w := a.workers[run.ID]
	if !runs || w == nil {
		return
	}
	w.use(run)
	limit := int64(0)
	if run.Mine != nil {
		limit = run.Mine.PowerCap
	} else if run.Train != nil {
		limit = run.Train.PowerCap
	}
	if limit > 0 {
		w.do(func() { w.capPower(limit) })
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

// inventory is the node's devices as the scheduler is to see them.
func (a *Agent) inventory() []workload.Device {
	devices := a.devices.Devices()
	for i, d := range devices {
		d = a.supervisor.Describe(d)
		if d.Foreign = a.controller.State.Others(d.ID); d.Foreign == "" {
			d.Foreign = a.devices.Observed(d.ID)
		}
		d.Defies = a.defianceOf(d)
		devices[i] = a.withPayoutFault(d)
	}
	nodepower.Divide(a.power.draw, devices)
	return devices
}

// tellDevices sends what has changed since the leader was last told. New
// hardware is told by a new session, as is all that a node has.
func (a *Agent) tellDevices() {
	if a.session == nil || a.health.told == nil {
		return
	}
	var report pb.Report
	for _, d := range a.inventory() {
		old, known := a.health.told[d.ID]
		if !known {
			a.config.Log.Info("new device", "device", d.ID, "uuid", d.UUID)
			a.dropSession()
			return
		}
		if old != d {
			a.health.told[d.ID] = d
			report.Devices = append(report.Devices, wire.DeviceToProto(d))
		}
	}
	if drivers := append(a.statuses(), a.power.faults...); !slices.Equal(drivers, a.health.toldDrivers) {
		a.health.toldDrivers = drivers
		report.Drivers = wire.DriversToProto(drivers)
	}
	if len(report.Devices)+len(report.Drivers) > 0 {
		a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Report{Report: &report}})
	}
}

// addRoots adds the processes that all of a run descend from.
func addRoots(roots map[int]bool, run reconcile.Run) {
	if run.Phase != reconcile.RunStarting && run.PID > 0 {
		roots[int(run.PID)] = true
		if parent := parentOf(int(run.PID)); parent > 1 {
			roots[parent] = true // its shim, which inherits orphans
		}
	}
}

// maxAncestors bounds the climb from a process to its shim.
const maxAncestors = 64

func descends(pid int, roots map[int]bool) bool {
	for range maxAncestors {
		if roots[pid] {
			return true
		}
		if pid = parentOf(pid); pid <= 1 {
			return false
		}
	}
	return false
}

// parentOf reads the fourth field of stat; the second, a name in brackets, may
// hold anything.
func parentOf(pid int) int {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0
	}
	fields := strings.Fields(string(data[strings.LastIndexByte(string(data), ')')+1:]))
	if len(fields) < 2 {
		return 0
	}
	parent, _ := strconv.Atoi(fields[1])
	return parent
}

// processName returns "" for a process that has gone.
func processName(pid int) string {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	return strings.ToValidUTF8(strings.TrimSpace(string(name)), "?")
}

// named is how many foreign processes are named.
const named = 3

func nameProcesses(pids []int) string {
	var parts []string
	for _, pid := range pids[:min(len(pids), named)] {
		text := fmt.Sprintf("pid %d", pid)
		if n := processName(pid); n != "" {
			text += " (" + n + ")"
		}
		parts = append(parts, text)
	}
	if more := len(pids) - named; more > 0 {
		parts = append(parts, fmt.Sprintf("%d more", more))
	}
	return strings.Join(parts, ", ")
}
