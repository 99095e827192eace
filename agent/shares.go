package agent

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// gpuDivision returns how GPUs are divided while this agent runs. Workloads outlive an agent, so a card keeps its
// former division while one of its devices is busy or out of service. Otherwise the new devices would have
// a second owner, or lose the fault.
func (a *Agent) gpuDivision() device.Division {
	cut := device.Division{}
	maps.Copy(cut, a.config.Shares)
	if len(cut) == 0 && !slices.ContainsFunc(slices.Collect(maps.Keys(a.record.Slots)), isShare) {
		return cut
	}
	works := map[int]bool{}
	for _, data := range a.runner.LiveMetas() {
		if m, err := decodeMeta(data); err == nil {
			for _, id := range m.Run.Devices {
				works[id.Slot()] = true
			}
		}
	}
	for _, uuid := range slices.Sorted(maps.Keys(a.record.Slots)) {
		card, was := workload.CardOf(uuid)
		health, _, _ := a.record.Ladder[uuid].Verdict(workload.Healthy, "", "")
		if want := cut.Of(card); want != was && (works[a.record.Slots[uuid]] || !health.Usable() || len(a.record.Stuck[uuid]) > 0) {
			cut[card] = was
			if was > 1 || strings.HasPrefix(card, "GPU-") { // No other hardware would have been divided.
				a.config.Log.Warn("cannot change the slices of a GPU in use; drain the node and restart the agent", "uuid", card, "shares", was, "wanted", want)
			}
		}
	}
	return cut
}

func isShare(uuid string) bool {
	_, shares := workload.CardOf(uuid)
	return shares > 1
}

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
