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

// An entry belongs to an address, but miners change addresses. A miner's state therefore follows its
// UUID from the old entry to the new one.

const (
	// displacedPolls is how many poll intervals a miner stays listed after another has taken its
	// address. Two miners that swap addresses are not read at the same moment.
	displacedPolls = 9
	// rejoinAfter is the length of silence after which a miner counts as newly arrived. A shorter
	// silence is a restart of its mining software.
	rejoinAfter = 20 * time.Second
)

var _ device.Roamer = (*Driver)(nil)

// Whereabouts implements device.Roamer.
func (d *Driver) Whereabouts(uuid string) (address string, asleep bool) {
	d.fleet.each(uuid, func(k *entry, _ time.Time) {
		address, asleep = "", false
		if k.displacedAt.IsZero() {
			address, asleep = k.miner.Host, k.err == nil && k.report.State == parse.StateAsleep && !k.report.MayHash()
		}
	})
	return address, asleep
}

// minerFor returns a separate Miner for an entry, which the caller may use while the entry is polled.
func (f *Fleet) minerFor(k *entry) *control.Miner {
	m := k.miner.Clone()
	m.UUID, m.Memory, m.Log = k.name(), f.config.Memory, f.config.Log
	return m
}

// name returns the UUID under which the miner is listed.
func (k *entry) name() string {
	if k.duplicateOf != "" {
		return byAddress(k.addr)
	}
	return k.uuid
}

// isOtherMiner reports whether a report comes from a different miner than the entry's.
func (k *entry) isOtherMiner(r *parse.Report) bool {
	if r.MAC != "" && k.report.MAC != "" {
		return r.MAC != k.report.MAC
	}
	return (r.Serial != "" && k.report.Serial != "" && r.Serial != k.report.Serial) || (k.familyChanged && r.MAC == "")
}

// unindex removes an entry from the index by UUID. The caller holds f.mu.
func (f *Fleet) unindex(k *entry) {
	f.byUUID[k.uuid] = slices.DeleteFunc(f.byUUID[k.uuid], func(other *entry) bool { return other == k })
	if len(f.byUUID[k.uuid]) == 0 {
		delete(f.byUUID, k.uuid)
	}
}

// displace records that another miner has taken an entry's address. The caller holds f.mu.
func (f *Fleet) displace(k *entry) {
	f.config.Log.Info("another machine answers at an address", "address", k.addr, "was", k.uuid)
	f.unindex(k)
	if k.sleep.sending {
		k.sleep.stop()
	}
	if len(f.byUUID[k.uuid]) == 0 && k.duplicateOf == "" {
		away := &entry{addr: k.addr, miner: k.miner, uuid: k.uuid, report: k.report, readAt: k.readAt, sleep: k.sleep, firmware: k.firmware, displacedAt: f.config.Now(),
			err: workload.Errorf(workload.Unavailable, "%s: %w", k.addr, control.ErrAnother)}
		f.byUUID[k.uuid], f.displaced[k.uuid] = []*entry{away}, away
	}
	k.uuid, k.duplicateOf, k.report, k.sleep, k.boardFaultSince, k.noMACSince = "", "", parse.Report{}, sleepState{}, time.Time{}, time.Time{}
	k.firmware = firmware{}
	notify(f.settled)
}

// assignUUID gives an entry the UUID of the miner that answers at its address. The caller holds f.mu.
func (f *Fleet) assignUUID(k *entry, uuid string) {
	f.unindex(k)
	k.uuid, k.namedAt, k.arrived, k.duplicateOf = uuid, k.readAt, k.readAt, ""
	for _, other := range slices.Clone(f.lookup(uuid)) {
		k.sleep, k.firmware = other.sleep, other.firmware
		k.sleep.sending, k.sleep.restoring = false, false
		if other.err != nil {
			f.forget(other, k)
			continue
		}
		// The miner has either moved or has a duplicate. Full readings of both addresses will show
		// which.
		other.needsIdentity, other.nextRead, k.needsIdentity = true, k.readAt, true
	}
	f.byUUID[uuid] = append(f.byUUID[uuid], k)
	notify(f.joined)
	notify(f.settled)
}

// forget drops the old entry of a miner that has moved. The caller holds f.mu.
func (f *Fleet) forget(old, now *entry) {
	if old.addr != now.addr {
		f.config.Log.Info("a miner has moved", "uuid", old.uuid, "from", old.addr, "to", now.addr)
	}
	f.unindex(old)
	delete(f.displaced, old.uuid)
	if f.entries[old.addr] == old {
		delete(f.entries, old.addr)
	}
}

// forgetIfMoved drops a silent entry if its miner has since answered at another address. The caller
// holds f.mu.
func (f *Fleet) forgetIfMoved(k *entry) {
	if list := f.lookup(k.uuid); k.duplicateOf == "" && len(list) > 1 && list[len(list)-1] != k {
		f.forget(k, list[len(list)-1])
	}
}

// expireDisplaced drops the displaced miners that have not reappeared in time. The caller holds f.mu.
func (f *Fleet) expireDisplaced() {
	for uuid, k := range f.displaced { // The order does not matter.
		if f.config.Now().Sub(k.displacedAt) > displacedPolls*f.config.PollEvery {
			f.unindex(k)
			delete(f.displaced, uuid)
		}
	}
}

// readFully takes a full reading. If the MAC or family has changed, it identifies the address again,
// because one family answers many of another's queries.
func (f *Fleet) readFully(ctx context.Context, k *entry, miner *control.Miner, before *parse.Report) (parse.Report, error) {
	report, err := miner.Read(ctx)
	if err != nil || before.Family == "" || (report.MAC == before.MAC && report.Family == before.Family) {
		return report, err
	}
	id, err := control.Identify(ctx, miner.Host, miner.Ports)
	if err != nil {
		return report, nil
	}
	f.mu.Lock()
	changed := f.updateIdentity(k, id)
	miner = k.miner
	f.mu.Unlock()
	if !changed {
		return report, nil
	}
	return miner.Read(ctx)
}

// updateIdentity stores the identity of an address, and reports whether it has changed. The caller
// holds f.mu.
func (f *Fleet) updateIdentity(k *entry, id control.Identity) bool {
	if k.miner != nil && k.miner.Identity.Family == id.Family && k.miner.Identity.V3 == id.V3 {
		return false
	}
	k.familyChanged = k.miner != nil && k.miner.Identity.Family != id.Family
	k.miner = control.NewMiner(k.addr.String(), f.config.Ports, id, f.config.Logins.For(k.addr, id.Family))
	return true
}

// saveMode saves the mode of a stock Antminer that is awake, because anybody may put it to sleep and
// so overwrite it.
func (f *Fleet) saveMode(addr netip.Addr, report *parse.Report) {
	f.mu.Lock()
	k := f.entries[addr]
	if k == nil || k.uuid == "" || k.miner.Identity.Family != parse.Antminer || !control.IsAwakeMode(report.WorkMode) || f.config.Memory == "" {
		f.mu.Unlock()
		return
	}
	m := f.minerFor(k)
	f.mu.Unlock()
	m.Remember(control.ModeFact, report.WorkMode)
}
