package agent

import (
	"fmt"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// enforceShareMemory records the memory of each share's workload in its sample, and kills a workload that holds
// more than its share. It gets no time to save: its neighbours need that memory now.
func (a *Agent) enforceShareMemory(fresh []workload.Sample, seen []tenants) {
	for i, t := range seen {
		if t.held == nil {
			continue
		}
		run, runs := a.controller.State.RunOn(t.device)
		share, _ := a.devices.Device(t.device)
		w := a.workers[run.ID]
		if !runs || w == nil {
			continue
		}
		roots, sum := map[int]bool{}, int64(0)
		addRoots(roots, run)
		for pid, bytes := range t.held { // a sum: order does not matter
			if descends(pid, roots) {
				sum += bytes
			}
		}
		fresh[i].MemoryUsed = sum
		if _, killed := a.health.overdrawn[run.ID]; sum <= share.Memory || killed {
			continue
		}
		if a.health.overdrawn == nil {
			a.health.overdrawn = map[reconcile.RunID]string{}
		}
		a.health.overdrawn[run.ID] = fmt.Sprintf("it held %d MiB of GPU memory, and its share has %d MiB", sum>>20, share.Memory>>20)
		a.config.Log.Warn("workload exceeds the memory of its GPU slice and is killed", "run", run.ID, "device", share.ID, "bytes", sum, "limit_bytes", share.Memory)
		w.do(func() { a.runner.Insist(w.ctx, string(run.ID), 0, -1) })
	}
}

// markShareOOM sets the cause on the exit of a workload that enforceShareMemory killed.
func (a *Agent) markShareOOM(e *reconcile.Exited) {
	if note, killed := a.health.overdrawn[e.Run]; killed && e.Code != 0 {
		e.Cause, e.Note = reconcile.CauseOOM, note
	}
	delete(a.health.overdrawn, e.Run)
}
