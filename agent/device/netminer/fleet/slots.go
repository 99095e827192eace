package fleet

import (
	"cmp"
	"time"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/parse"
	"github.com/sluice-project/sluice/workload"
)

// recordSlots notes the pools in a miner's report. It must precede the report's publication, or the leader would decide
// on a new miner without them. A miner that sleeps or starts may show none, so the last ones stand, also on disk.
func (f *Fleet) recordSlots(k *minerEntry, report *parse.Report) {
	miner, _ := f.authorOf(k, report)
	f.mu.Lock()
	before, known := f.slotsByUUID[miner.UUID]
	f.mu.Unlock()
	if !known {
		miner.Recall(control.SlotsFact, &before)
	}
	slots := cmp.Or(report.Slots(), before)
	if report.Partial { // A truncated reply may lack the last slots.
		slots = cmp.Or(before, slots)
	}
	if slots != before {
		miner.Remember(control.SlotsFact, slots)
	}
	mayHaveSome := report.Missed || report.Partial || report.State == parse.StateAsleep
	if slots == "" && mayHaveSome {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if k.staysBlank(report, f.config.Now(), blankPolls*f.config.PollEvery) {
		slots = "" // The disk keeps the last ones, so that the miner can get its backup pools back.
	}
	f.slotsByUUID[miner.UUID] = slots
	if slots != before {
		notify(f.settled)
	}
}

// blankPolls is for how many poll intervals, 3 minutes by default, a miner must lack pools until they count as erased.
const blankPolls = 18

// staysBlank takes a report, and reports whether the miner has lacked pools for a span. The caller holds f.mu.
func (k *minerEntry) staysBlank(report *parse.Report, now time.Time, span time.Duration) bool {
	if !report.LacksPools() {
		k.blankSince = time.Time{}
		return false
	}
	k.blankSince = cmp.Or(k.blankSince, now)
	return now.Sub(k.blankSince) >= span
}

// Slots implements device.Shared.
func (d *Driver) Slots(uuid string) workload.PoolSlots {
	d.fleet.mu.Lock()
	defer d.fleet.mu.Unlock()
	if slots, known := d.fleet.slotsByUUID[uuid]; known {
		return cmp.Or(slots, workload.BlankSlots)
	}
	return workload.UnreadSlots
}
