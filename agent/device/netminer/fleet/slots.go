package fleet

import (
	"cmp"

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
	f.slotsByUUID[miner.UUID] = slots
	if slots != before {
		notify(f.settled)
	}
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
