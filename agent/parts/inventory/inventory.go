// Package inventory finds the node's devices, and reports each change of them or their drivers.
package inventory

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/nodepower"
	"github.com/sluice-project/sluice/agent/parts/part"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// Config has the part's settings, as in agent.Config.
type Config struct {
	DiscoverEvery time.Duration
}

// Needs is all that the part asks of the rest of the agent.
type Needs struct {
	Leader      part.Leader
	Maintenance interface {
		Statuses() []workload.DriverStatus
	}
	Occupancy interface {
		GuestStatuses() []workload.DriverStatus
		HasForeign(workload.DeviceID) bool
		WithCleanup(workload.Device) workload.Device
		WithOwner(workload.Device) workload.Device
	}
	Payouts interface {
		WithFault(workload.Device) workload.Device
	}
	Telemetry interface {
		MeterFaults() []workload.DriverStatus
		NodeDraw() workload.NodeDraw
	}
	Supervisor interface {
		Describe(workload.Device) workload.Device
	}
	Discovered func([]device.DriverStatus)
}

// Reporter knows what the leader has heard of devices and drivers.
type Reporter struct {
	*part.Node
	Needs
	config Config

	isolation   []workload.DriverStatus // one, once it is known
	containers  []workload.DriverStatus // It has one while the node cannot run images.
	drivers     []workload.DriverStatus
	logged      map[string]string // It has the last error of each driver.
	told        map[workload.DeviceID]workload.Device
	toldDrivers []workload.DriverStatus
	defying     defiance
	fresh       chan struct{} // asks for a search for devices
}

// New returns the part without its Needs.
func New(node *part.Node, config Config) *Reporter {
	return &Reporter{Node: node, config: config, logged: map[string]string{}, fresh: make(chan struct{}, 1)}
}

// remember notes which devices the leader knows from Hello.
func (inv *Reporter) remember(devices []workload.Device) {
	inv.told = map[workload.DeviceID]workload.Device{}
	for _, d := range devices {
		inv.told[d.ID] = d
	}
}

// List is the node's devices as the scheduler is to see them.
func (inv *Reporter) List() []workload.Device {
	devices := inv.Devices.Devices()
	for i, d := range devices {
		d = inv.Supervisor.Describe(inv.Occupancy.WithCleanup(d))
		if d.Foreign = inv.State().Others(d.ID); d.Foreign == "" {
			d.Foreign = inv.Devices.Observed(d.ID)
		}
		d.Defies = inv.defianceOf(d)
		d.Slots = inv.Devices.PoolSlots(d.ID)
		devices[i] = inv.Payouts.WithFault(inv.Occupancy.WithOwner(d))
	}
	nodepower.Divide(inv.Telemetry.NodeDraw(), devices)
	return devices
}

// statuses lists the statuses of the drivers and of the node's checks.
func (inv *Reporter) statuses() []workload.DriverStatus {
	return slices.Concat(inv.drivers, inv.containers, inv.Occupancy.GuestStatuses(), inv.Maintenance.Statuses())
}

// isNewBoard reports whether a device has the control board that the plan gives it.
func (inv *Reporter) isNewBoard(d workload.Device) bool {
	plan := inv.State().Plan
	return plan != nil && slices.ContainsFunc(plan.Boards, func(b workload.Board) bool { return b.Device == d.ID && b.UUID == d.UUID })
}

// Report sends what has changed since the leader was last told. New
// hardware is told by a new session, as is all that a node has.
func (inv *Reporter) Report() {
	if inv.Leader.Session() == nil || inv.told == nil {
		return
	}
	var report pb.Report
	for _, d := range inv.List() {
		old, known := inv.told[d.ID]
		if !known || (old.UUID != d.UUID && inv.isNewBoard(d)) {
			inv.Log.Info("new device", "device", d.ID, "uuid", d.UUID)
			inv.Leader.Drop()
			return
		}
		if !old.Equal(&d) {
			inv.told[d.ID] = d
			report.Devices = append(report.Devices, wire.DeviceToProto(d))
		}
	}
	if drivers := append(inv.statuses(), inv.Telemetry.MeterFaults()...); !slices.Equal(drivers, inv.toldDrivers) {
		inv.toldDrivers = drivers
		report.Drivers = wire.DriversToProto(drivers)
	}
	if len(report.Devices)+len(report.Drivers) > 0 {
		inv.Leader.Report(&report)
	}
}

// ReportAll returns the devices and drivers for a new session, and counts them as reported.
func (inv *Reporter) ReportAll() ([]workload.Device, []workload.DriverStatus) {
	devices := inv.List()
	inv.remember(devices)
	inv.toldDrivers = inv.statuses()
	return devices, inv.toldDrivers
}

// DriverStatuses returns the results of the last discovery.
func (inv *Reporter) DriverStatuses() []workload.DriverStatus { return inv.drivers }
