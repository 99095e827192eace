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
	// displacedPolls is how many poll intervals a miner stays listed after another has taken its address. This
	// leaves time to find it again, because two miners that swap addresses are not read at the same moment.
	displacedPolls = 9
	// rejoinAfter is how long a miner must have been unreachable to be treated as newly arrived. A shorter outage
	// is taken for a restart of its mining software.
	rejoinAfter = 20 * time.Second
)

var _ device.Roamer = (*Driver)(nil)

// Whereabouts implements device.Roamer. It returns the miner's IP address, or "" if another miner has taken
// it.
func (d *Driver) Whereabouts(uuid string) (address string, asleep bool) {
	d.fleet.forEachEntry(uuid, func(k *minerEntry, _ time.Time) {
		address, asleep = "", false
		if k.displacedAt.IsZero() {
			address, asleep = k.miner.Host, k.err == nil && sleeps(&k.report)
		}
	})
	return address, asleep
}

// minerFor returns a separate Miner for an entry, which the caller may use while the entry is polled.
func (f *Fleet) minerFor(k *minerEntry) *control.Miner {
	m := k.miner.Clone()
	m.UUID, m.Memory, m.Log = k.listedUUID(), f.config.Memory, f.config.Log
	return m
}

// listedUUID returns the UUID under which the miner is listed.
func (k *minerEntry) listedUUID() string {
	if k.duplicateOf != "" {
		return uuidFromAddress(k.addr)
	}
	return k.uuid
}

// isOtherMiner reports whether a report comes from a different miner than the entry's. A report of the entry's miner has
// its MAC, at least by assumption.
func (k *minerEntry) isOtherMiner(r *parse.Report) bool {
	if k.report.MAC != "" {
		return r.MAC != k.report.MAC
	}
	return (r.Serial != "" && k.report.Serial != "" && r.Serial != k.report.Serial) || (k.familyChanged && r.MAC == "")
}

// unindex removes an entry from the index by UUID. The caller holds f.mu.
func (f *Fleet) unindex(k *minerEntry) {
	f.byUUID[k.uuid] = slices.DeleteFunc(f.byUUID[k.uuid], func(other *minerEntry) bool { return other == k })
	if len(f.byUUID[k.uuid]) == 0 {
		delete(f.byUUID, k.uuid)
	}
}

// markDisplaced records that another miner has taken an entry's address. The caller holds f.mu.
func (f *Fleet) markDisplaced(k *minerEntry) {
	f.config.Log.Info("another machine answers at an address", "address", k.addr, "was", k.uuid)
	f.unindex(k)
	if k.sleep.sending {
		k.sleep.stop()
	}
	if len(f.byUUID[k.uuid]) == 0 && k.duplicateOf == "" {
		away := &minerEntry{addr: k.addr, miner: k.miner, uuid: k.uuid, report: k.report, readAt: k.readAt, sleep: k.sleep, firmware: k.firmware, displacedAt: f.config.Now(),
			err: workload.Errorf(workload.Unavailable, "%s: %w", k.addr, control.ErrAnother)}
		f.byUUID[k.uuid], f.displaced[k.uuid] = []*minerEntry{away}, away
	}
	k.uuid, k.duplicateOf, k.report, k.sleep, k.noMACSince = "", "", parse.Report{}, sleepState{}, time.Time{}
	k.firmware = firmware{}
	notify(f.settled)
}

// assignUUID gives an entry the UUID of the miner that answers at its address. The caller holds f.mu.
func (f *Fleet) assignUUID(k *minerEntry, uuid string) {
	f.unindex(k)
	k.uuid, k.namedAt, k.arrived, k.duplicateOf = uuid, k.readAt, k.readAt, ""
	for _, other := range slices.Clone(f.entriesFor(uuid)) {
		k.sleep, k.firmware = other.sleep, other.firmware
		k.sleep.sending, k.sleep.restoring = false, false
		if other.err != nil {
			f.dropMovedEntry(other, k)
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

// dropMovedEntry drops the old entry of a miner that has moved. The caller holds f.mu.
func (f *Fleet) dropMovedEntry(old, current *minerEntry) {
	if old.addr != current.addr {
		f.config.Log.Info("a miner has moved", "uuid", old.uuid, "from", old.addr, "to", current.addr)
	}
	f.unindex(old)
	delete(f.displaced, old.uuid)
	if f.entries[old.addr] == old {
		delete(f.entries, old.addr)
	}
}

// forgetIfMoved drops a silent entry if its miner has since answered at another address. The caller
// holds f.mu.
func (f *Fleet) forgetIfMoved(k *minerEntry) {
	if list := f.entriesFor(k.uuid); k.duplicateOf == "" && len(list) > 1 && list[len(list)-1] != k {
		f.dropMovedEntry(k, list[len(list)-1])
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

// readFully takes a full reading. If the MAC or firmware family has changed, it probes the address again to
// select the right protocol, because miners of one family answer many queries of another.
func (f *Fleet) readFully(ctx context.Context, k *minerEntry, miner *control.Miner, before *parse.Report) (parse.Report, error) {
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
func (f *Fleet) updateIdentity(k *minerEntry, id control.Identity) bool {
	if k.miner != nil && k.miner.Identity.Family == id.Family && k.miner.Identity.V3 == id.V3 {
		return false
	}
	k.familyChanged = k.miner != nil && k.miner.Identity.Family != id.Family
	k.miner = control.NewMiner(k.addr.String(), f.config.Ports, id, f.config.Logins.For(k.addr, id.Family))
	return true
}

// saveMode saves the work mode of a stock Antminer that is awake, so that it can be woken in that mode.
// Anybody may put the miner to sleep, which overwrites the mode.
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
