package agent

import (
	"maps"
	"slices"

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

// remember notes which devices the leader knows from Hello.
func (w *watched) remember(devices []workload.Device) {
	w.told = map[workload.DeviceID]workload.Device{}
	for _, d := range devices {
		w.told[d.ID] = d
	}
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

// statuses lists the statuses of the drivers and of the node's checks.
func (a *Agent) statuses() []workload.DriverStatus {
	list := slices.Clone(a.health.drivers)
	if a.lending.lender != nil {
		list = append(list, a.lending.driver)
	}
	for _, name := range slices.Sorted(maps.Keys(a.maintenance.checks)) {
		list = append(list, a.maintenance.checks[name])
	}
	return list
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
