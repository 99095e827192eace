package fleet

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// A known is an address, and machines change theirs. What is asked of a machine goes with its name:
// from the address that it has left to the one where it is found.

const (
	// awayFor is how many times PollEvery a machine stays listed after another has taken its address.
	// Two that have swapped are not read at the same moment.
	awayFor = 9
	// backAfter is the silence after which a machine has come back, and has not merely restarted
	// its mining software.
	backAfter = 20 * time.Second
)

var _ device.Roamer = (*Driver)(nil)

// Whereabouts implements device.Roamer.
func (d *Driver) Whereabouts(uuid string) (address string, asleep bool) {
	d.fleet.each(uuid, func(k *known, _ time.Time) {
		if address, asleep = "", false; k.left.IsZero() {
			address, asleep = k.miner.Host, k.err == nil && k.report.State == parse.StateAsleep && !k.report.MayHash()
		}
	})
	return address, asleep
}

// machine is the miner of a name, for a caller of its own.
func (f *Fleet) machine(k *known) *control.Miner {
	m := k.miner.Clone()
	m.UUID, m.Memory, m.Log = k.name(), f.config.Memory, f.config.Log
	return m
}

// name is what a machine is listed as.
func (k *known) name() string {
	if k.twin != "" {
		return byAddress(k.addr)
	}
	return k.uuid
}

// another reports whether a report is of another machine than the one that is known at its address.
func (k *known) another(r *parse.Report) bool {
	if r.MAC != "" && k.report.MAC != "" {
		return r.MAC != k.report.MAC
	}
	return r.Serial != "" && k.report.Serial != "" && r.Serial != k.report.Serial || k.refitted && r.MAC == ""
}

// unname takes its name from an address; f.mu is held.
func (f *Fleet) unname(k *known) {
	if f.named[k.uuid] = slices.DeleteFunc(f.named[k.uuid], func(other *known) bool { return other == k }); len(f.named[k.uuid]) == 0 {
		delete(f.named, k.uuid)
	}
}

// vacate notes that the machine of an address has left it to another; f.mu is held.
func (f *Fleet) vacate(k *known) {
	f.config.Log.Info("another machine answers at an address", "address", k.addr, "was", k.uuid)
	f.unname(k)
	if k.rest.telling {
		k.rest.stop()
	}
	if len(f.named[k.uuid]) == 0 && k.twin == "" {
		away := &known{addr: k.addr, miner: k.miner, uuid: k.uuid, report: k.report, at: k.at, rest: k.rest, firmware: k.firmware, left: f.config.Now(),
			err: workload.Errorf(workload.Unavailable, "%s: %w", k.addr, control.ErrAnother)}
		f.named[k.uuid], f.away[k.uuid] = []*known{away}, away
	}
	k.uuid, k.twin, k.report, k.rest, k.uneven, k.unnamed = "", "", parse.Report{}, rest{}, time.Time{}, time.Time{}
	k.firmware = firmware{}
	notify(f.settled)
}

// christen gives an address the name of the machine that answers there; f.mu is held.
func (f *Fleet) christen(k *known, uuid string) {
	f.unname(k)
	k.uuid, k.since, k.arrived, k.twin = uuid, k.at, k.at, ""
	for _, other := range slices.Clone(f.called(uuid)) {
		k.rest, k.firmware = other.rest, other.firmware
		k.rest.telling, k.rest.restoring = false, false
		if other.err != nil {
			f.forget(other, k)
			continue
		}
		// It has moved and nobody has noticed, or it has a twin: the names at both addresses tell.
		other.doubted, other.next, k.doubted = true, k.at, true
	}
	f.named[uuid] = append(f.named[uuid], k)
	notify(f.joined)
	notify(f.settled)
}

// forget drops the address that a machine has left for another; f.mu is held.
func (f *Fleet) forget(old, now *known) {
	if old.addr != now.addr {
		f.config.Log.Info("a miner has moved", "uuid", old.uuid, "from", old.addr, "to", now.addr)
	}
	f.unname(old)
	delete(f.away, old.uuid)
	if f.known[old.addr] == old {
		delete(f.known, old.addr)
	}
}

// fellSilent forgets an address whose machine has been heard at another one since; f.mu is held.
func (f *Fleet) fellSilent(k *known) {
	if list := f.called(k.uuid); k.twin == "" && len(list) > 1 && list[len(list)-1] != k {
		f.forget(k, list[len(list)-1])
	}
}

// giveUp drops the machines that have not turned up again; f.mu is held.
func (f *Fleet) giveUp() {
	for uuid, k := range f.away { // each by itself: order does not matter
		if f.config.Now().Sub(k.left) > awayFor*f.config.PollEvery {
			f.unname(k)
			delete(f.away, uuid)
		}
	}
}

// reread reads all that a device tells. Where that is not who it was, the address is identified
// anew: one family answers many questions of another, and leaves out just its name.
func (f *Fleet) reread(ctx context.Context, k *known, miner *control.Miner, before *parse.Report) (parse.Report, error) {
	report, err := miner.Read(ctx)
	if err != nil || before.Family == "" || report.MAC == before.MAC && report.Family == before.Family {
		return report, err
	}
	id, err := control.Identify(ctx, miner.Host, miner.Ports)
	if err != nil {
		return report, nil
	}
	f.mu.Lock()
	changed := f.identified(k, id)
	miner = k.miner
	f.mu.Unlock()
	if !changed {
		return report, nil
	}
	return miner.Read(ctx)
}

// identified takes what an address was found to be, and reports whether that is news; f.mu is held.
func (f *Fleet) identified(k *known, id control.Identity) bool {
	if k.miner != nil && k.miner.Identity.Family == id.Family && k.miner.Identity.V3 == id.V3 {
		return false
	}
	k.refitted = k.miner != nil && k.miner.Identity.Family != id.Family
	k.miner = control.NewMiner(k.addr.String(), f.config.Ports, id, f.config.Logins.For(k.addr, id.Family))
	return true
}

// keepMode remembers the mode of a stock Antminer that is awake: anybody may put it to sleep.
func (f *Fleet) keepMode(addr netip.Addr, report *parse.Report) {
	f.mu.Lock()
	k := f.known[addr]
	if k == nil || k.uuid == "" || k.miner.Identity.Family != parse.Antminer || !control.IsAwakeMode(report.WorkMode) || f.config.Memory == "" {
		f.mu.Unlock()
		return
	}
	m := f.machine(k)
	f.mu.Unlock()
	m.Remember(control.ModeFact, report.WorkMode)
}
