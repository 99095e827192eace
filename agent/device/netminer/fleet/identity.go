package fleet

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// Some firmware shows its MAC only after a login. A reading without the MAC therefore gets that of the known machine that
// fits it best. No setting rests on that assumption, because each order asks the machine for its MAC again.

// evidence says why a reading counts as that of a known machine. A higher value is stronger.
type evidence int

const (
	noEvidence evidence = iota
	byAddress
	byWorker // No other known machine has these pools and worker names.
	byAddressAndSlots
	bySerial
	byMAC
)

// match is a known machine that a reading may be from.
type match struct {
	mac      string
	evidence evidence
}

func isComplete(r *parse.Report) bool { return !r.Missed && !r.Partial }

// contradicts reports whether a reading cannot be from the sighted machine. Each reply spells the model differently, so only
// a complete reading's counts.
func (s sighting) contradicts(family parse.Family, r *parse.Report) bool {
	differ := func(a, b string) bool { return a != "" && b != "" && !strings.EqualFold(a, b) }
	return differ(string(s.Family), string(family)) || differ(s.Serial, r.Serial) || (isComplete(r) && differ(s.Model, r.Model))
}

// namesWorker reports whether the first slot has a worker name. An account alone says nothing of the machine.
func namesWorker(slots workload.PoolSlots) bool {
	list := slots.List()
	return len(list) > 0 && workload.AccountOf(list[0].User) != list[0].User
}

// matches lists the known machines that a reading without a MAC may be from, the best first. The caller holds f.mu.
func (f *Fleet) matches(k *minerEntry, r *parse.Report) []match {
	slots := r.Slots()
	lastHere, lastSlots := k.report.MAC, f.slotsByUUID[k.listedUUID()]
	withTheseSlots := 0
	for mac, s := range f.sightings { // The order does not matter.
		if s.Address == k.addr && k.uuid == "" && mac > lastHere {
			lastHere, lastSlots = mac, s.LastSlots
		}
		if s.Slots == slots {
			withTheseSlots++
		}
	}
	// Slots that this address had before show no move. They may be a copy of those of a machine that is off now.
	workerCounts := withTheseSlots == 1 && namesWorker(slots) && slots != lastSlots
	var found []match
	for mac, s := range f.sightings { // The result is sorted below.
		sameSlots := slots != "" && slots == s.Slots
		switch {
		case s.contradicts(k.miner.Identity.Family, r):
		case r.Serial != "" && r.Serial == s.Serial:
			found = append(found, match{mac, bySerial})
		case mac == lastHere && sameSlots:
			found = append(found, match{mac, byAddressAndSlots})
		case sameSlots && workerCounts:
			found = append(found, match{mac, byWorker})
		case mac == lastHere:
			found = append(found, match{mac, byAddress})
		}
	}
	slices.SortFunc(found, func(a, b match) int { return cmp.Or(cmp.Compare(b.evidence, a.evidence), cmp.Compare(a.mac, b.mac)) })
	return found
}

// rivalOf returns another entry that answers as the matched machine, on evidence that is at least as strong. The caller holds f.mu.
func (f *Fleet) rivalOf(k *minerEntry, m match) *minerEntry {
	if k.duplicateOf != "" && m.mac == k.report.MAC {
		return nil // Its twin is known to answer too.
	}
	for _, other := range f.entriesFor(workload.UUIDOfMAC(m.mac)) {
		if other != k && other.err == nil && other.doubtSince.IsZero() && other.evidence >= m.evidence {
			return other
		}
	}
	return nil
}

// assumeMAC fills in the MAC that a full reading lacks, if a known machine fits. It returns false if the reading must be
// repeated, because only a new reading of another address can show whether that machine has moved.
func (f *Fleet) assumeMAC(k *minerEntry, r *parse.Report, began time.Time) (_ evidence, decided bool) {
	if r.MAC != "" {
		return byMAC, true
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if k.awaitsMAC(r, began) {
		return noEvidence, true
	}
	for _, m := range f.matches(k, r) {
		rival := f.rivalOf(k, m)
		if rival == nil {
			r.MAC = m.mac
			r.Model = cmp.Or(r.Model, f.sightings[m.mac].Model)
			return m.evidence, true
		}
		if since := cmp.Or(k.doubtSince, began); rival.identifiedAt.Before(since) {
			k.doubtSince = since
			k.needsIdentity = true
			rival.needsIdentity = true
			rival.nextRead = began
			return noEvidence, false
		}
	}
	return noEvidence, true
}

// macTimeout is how long to wait for a miner's MAC before it is named without one. A shorter wait
// could list one miner twice, but a miner that appears while mining is banned must sleep within a minute.
const macTimeout = 30 * time.Second

// awaitsMAC reports whether a new miner stays unnamed for now, because an unanswered query may be the one that returns the MAC.
func (k *minerEntry) awaitsMAC(r *parse.Report, began time.Time) bool {
	return k.uuid == "" && r.MAC == "" && r.Missed && began.Sub(cmp.Or(k.noMACSince, began)) < macTimeout
}

// isAssumed reports whether the entry's MAC was not in its last full reading.
func (k *minerEntry) isAssumed() bool { return k.report.MAC != "" && k.evidence != byMAC }

// mayBeLockedOut reports whether a run controls a miner that has refused the login for its MAC. A steady run needs no login,
// so a changed password would otherwise show only when the miner must sleep. A run that meets the refusal ends, and reports it.
func (k *minerEntry) mayBeLockedOut(now time.Time) bool {
	return k.loginRefused && k.isAssumed() && k.sleep.steered(now)
}

// readDuringRun reports whether the last full reading is newer than the miner's run, which may have begun with a working login.
func (k *minerEntry) readDuringRun() bool { return k.identifiedAt.After(k.sleep.mining) }

// retractSlots gives a machine its own slots back once its entry turns out to be another machine's, whose slots it may have got.
func (f *Fleet) retractSlots(k *minerEntry, r *parse.Report) {
	f.mu.Lock()
	uuid, own := k.uuid, f.sightings[k.report.MAC].Slots
	refuted := k.isAssumed() && k.isOtherMiner(r) && own != ""
	if refuted {
		f.slotsByUUID[uuid] = own
	}
	f.mu.Unlock()
	if refuted {
		f.memoryOf(uuid).Remember(control.SlotsFact, own)
	}
}
