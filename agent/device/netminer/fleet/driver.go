package fleet

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/workload"
)

// Settled implements device.Herald. The channel signals that a miner has started or stopped hashing.
func (d *Driver) Settled() <-chan struct{} { return d.fleet.settled }

// Joined implements device.Herald. The channel signals that a new miner was found.
func (d *Driver) Joined() <-chan struct{} { return d.fleet.joined }

// Drivers returns one driver for the miners that Sluice controls and one for those that it only reads. They
// are separate so that a Miner configuration can select only the controllable ones.
func (f *Fleet) Drivers() []device.Driver {
	return []device.Driver{&Driver{fleet: f, controlled: true}, &Driver{fleet: f}}
}

// Driver is the device.Driver for either the controlled or the observed miners of a fleet.
type Driver struct {
	fleet      *Fleet
	controlled bool
}

var (
	_ device.Driver    = (*Driver)(nil)
	_ device.UseSetter = (*Driver)(nil)
	_ device.Equipper  = (*Driver)(nil)
	_ device.Observer  = (*Driver)(nil)
	_ device.Herald    = (*Driver)(nil)
	_ device.Renamer   = (*Driver)(nil)

	_ device.Identifier = (*Driver)(nil)
	_ device.Restarter  = (*Driver)(nil)
)

// These are the names of the two drivers.
const (
	ControlledDriver = workload.DriverNetMiner
	ObservedDriver   = workload.DriverObserved
)

// Name implements device.Driver.
func (d *Driver) Name() string {
	if d.controlled {
		return ControlledDriver
	}
	return ObservedDriver
}

// owns reports whether a miner belongs to this driver.
func (d *Driver) owns(k minerEntry) bool {
	return d.controlled == k.miner.Controllable()
}

// Discover implements device.Driver. The first call waits for the first scan
// for as long as its context allows.
func (d *Driver) Discover(ctx context.Context) ([]workload.Device, error) {
	d.fleet.mu.Lock()
	closed := d.fleet.closed
	d.fleet.mu.Unlock()
	if closed {
		return nil, workload.Errorf(workload.Unavailable, "the miners' driver is closed")
	}
	var late error
	select {
	case <-d.fleet.ready:
	default:
		timer := time.NewTimer(device.DefaultLimit * 2 / 3)
		defer timer.Stop()
		select {
		case <-d.fleet.ready:
		case <-timer.C:
			late = workload.Errorf(workload.Unavailable, "the first scan for miners is still under way")
		case <-ctx.Done():
			late = ctx.Err()
		}
	}
	var out []workload.Device
	seen := map[string]bool{}
	for _, k := range d.fleet.listEntries() {
		name := k.listedUUID()
		if name == "" || seen[name] || !d.owns(k) {
			continue
		}
		seen[name] = true
		dev := d.fleet.deviceFor(&k)
		dev.UUID = name
		if k.duplicateOf != "" {
			dev.Note = "answers with the same MAC as " + k.duplicateOf + "; it is known by its address"
		} else if k.isAssumed() && k.err == nil && isComplete(&k.report) {
			dev.Note = cmp.Or(dev.Note, "does not show its MAC; the last known one is assumed")
		}
		dev.Driver, dev.Seat = d.Name(), d.fleet.config.Places.For(k.addr, k.report.MAC)
		if k.err != nil && k.displacedAt.IsZero() && d.fleet.config.Now().Sub(k.readAt) > failingAfter {
			// The miner fails only after failingAfter without an answer, because it may just be restarting.
			dev.SetCondition(workload.FaultFailed, k.err.Error())
		}
		out = append(out, dev)
	}
	if len(out) == 0 && late != nil {
		return nil, late
	}
	return out, nil
}

func readOnlyReason(k minerEntry) string {
	if !k.miner.Identity.Family.Controllable() {
		return "mines by itself; Sluice only reads " + cmp.Or(k.report.Firmware, string(k.report.Family))
	}
	return "mines by itself; no login to steer it was given"
}

// Former implements device.Renamer. It returns the other UUIDs under which a miner may have been listed before
// it reported its MAC.
func (d *Driver) Former(uuid string) []string {
	k, ok := d.fleet.findEntry(uuid)
	if !ok {
		return nil
	}
	return slices.DeleteFunc(k.report.Names(k.addr.String()), func(name string) bool { return name == uuid })
}

// Sample implements device.Driver. It returns the latest reading, unless that is too old.
func (d *Driver) Sample(_ context.Context, uuid string) (workload.Sample, error) {
	now := d.fleet.config.Now()
	unknown := workload.UnknownSample("", workload.Instant(now.UnixMilli()))
	k, ok := d.fleet.findEntry(uuid)
	switch {
	case !ok || !d.owns(k):
		return unknown, workload.Errorf(workload.NotFound, "miner %q not found", uuid)
	case k.err != nil:
		return unknown, k.err
	case now.Sub(k.readAt) > d.fleet.maxReadingAge():
		return unknown, workload.Errorf(workload.Unavailable, "%s was last read %v ago", k.addr, now.Sub(k.readAt).Round(time.Second))
	}
	s := k.report.Sample(workload.Instant(k.readAt.UnixMilli()))
	s.Arrived = workload.Instant(k.arrived.UnixMilli())
	s.Setting, s.Rated = k.report.Setting()
	return s, nil
}

// Equip implements device.Equipper. It returns the environment of the process that controls the miner.
func (d *Driver) Equip(uuid string) ([]string, error) {
	k, ok := d.fleet.findEntry(uuid)
	if !ok || !d.owns(k) {
		return nil, workload.Errorf(workload.NotFound, "miner %q not found", uuid)
	}
	if !d.controlled {
		return nil, workload.Errorf(workload.Denied, "%s: %s", k.addr, readOnlyReason(k))
	}
	return d.fleet.minerFor(&k).Environment(), nil
}

// Observed implements device.Observer. It says why Sluice cannot control a miner, or returns "".
func (d *Driver) Observed(uuid string) string {
	if k, ok := d.fleet.findEntry(uuid); ok && !d.controlled && d.owns(k) {
		return readOnlyReason(k)
	}
	return ""
}

// Close implements device.Driver. It stops the whole fleet, which both drivers share.
func (d *Driver) Close() error {
	d.fleet.Close()
	return nil
}

// Identify implements device.Identifier. It switches the miner's locator light on or off.
func (d *Driver) Identify(ctx context.Context, uuid string, on bool) error {
	return d.withMiner(uuid, func(m *control.Miner) error { return m.Locate(ctx, on) })
}

// Restart implements device.Restarter. It reboots the miner.
func (d *Driver) Restart(ctx context.Context, uuid string) error {
	return d.withMiner(uuid, func(m *control.Miner) error { return m.Reboot(ctx) })
}

// withMiner runs a manual action on a controlled miner, independently of polling and sessions.
func (d *Driver) withMiner(uuid string, do func(*control.Miner) error) error {
	k, ok := d.fleet.findEntry(uuid)
	switch {
	case !ok || !d.owns(k):
		return workload.Errorf(workload.NotFound, "miner %q not found", uuid)
	case !d.controlled:
		return workload.Errorf(workload.Denied, "%s: %s", k.addr, readOnlyReason(k))
	case k.level == workload.ControlWatch:
		return workload.Errorf(workload.Denied, "%s: %s", k.addr, workload.OnlyWatched.Text()).Hint("give it control: power in its Site")
	}
	return do(d.fleet.minerFor(&k))
}
