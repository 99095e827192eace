package occupancy

import (
	"fmt"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// EnforceShareMemory records the memory of each share's workload in its sample, and kills a workload that holds
// more than its share. It gets no time to save: its neighbours need that memory now.
func (oc *Tracker) EnforceShareMemory(fresh []workload.Sample, seen []part.Occupancy) {
	for i, t := range seen {
		if t.Held == nil {
			continue
		}
		run, runs := oc.State().RunOn(t.Device)
		share, _ := oc.Devices.Device(t.Device)
		if !runs || oc.Workers.Meta(run.ID) == nil {
			continue
		}
		roots, sum := map[int]bool{}, int64(0)
		addRoots(roots, run)
		for pid, bytes := range t.Held { // a sum: order does not matter
			if descends(pid, roots) {
				sum += bytes
			}
		}
		fresh[i].MemoryUsed = sum
		if _, killed := oc.overdrawn[run.ID]; sum <= share.Memory || killed {
			continue
		}
		oc.overdrawn[run.ID] = fmt.Sprintf("it held %d MiB of GPU memory, and its share has %d MiB", sum>>20, share.Memory>>20)
		oc.Log.Warn("workload exceeds the memory of its GPU slice and is killed", "run", run.ID, "device", share.ID, "bytes", sum, "limit_bytes", share.Memory)
		oc.Workers.Kill(run.ID)
	}
}

// MarkShareOOM sets the cause on the exit of a workload that EnforceShareMemory killed.
func (oc *Tracker) MarkShareOOM(e *reconcile.Exited) {
	if note, killed := oc.overdrawn[e.Run]; killed && e.Code != 0 {
		e.Cause, e.Note = reconcile.CauseOOM, note
	}
	delete(oc.overdrawn, e.Run)
}
