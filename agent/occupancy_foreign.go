package agent

import (
	"slices"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
)

func withoutDaemons(pids []int) []int {
	return slices.DeleteFunc(slices.Clone(pids), func(pid int) bool { return cuda.IsDaemon(processName(pid)) })
}

// findForeign compares who uses each device with what the agent has started. A process counts as foreign when it is
// seen twice, so that one which only queries the GPU stops no miner. On a lent node all processes are the replica's.
func (a *Agent) findForeign(seen []tenants) {
	if a.health.tenants == nil {
		a.health.tenants, a.health.foreign = map[workload.DeviceID]tenants{}, map[workload.DeviceID]string{}
	}
	_, lent := a.lendingRun()
	var roots map[int]bool // They are read only if somebody uses a device.
	for _, t := range seen {
		before := a.health.tenants[t.device]
		if !t.known { // The last answer stands while its processes live.
			t = before
		}
		if roots == nil && len(t.pids) > 0 {
			roots = a.roots()
		}
		selfTest := a.health.repairing[t.device] || a.maintenance.testing // Its process belongs to no run.
		t.strangers = slices.DeleteFunc(withoutDaemons(t.pids), func(pid int) bool {
			return lent || (selfTest && !slices.Contains(before.strangers, pid)) || descends(pid, roots) || !alive(pid)
		})
		if t.known {
			a.health.tenants[t.device] = t
		}
		confirmed := slices.DeleteFunc(slices.Clone(t.strangers), func(pid int) bool { return !slices.Contains(before.strangers, pid) })
		if len(confirmed) > 0 {
			a.health.foreign[t.device] = nameProcesses(confirmed)
			continue
		}
		delete(a.health.foreign, t.device)
		if len(t.strangers) > 0 {
			a.requestSample()
		}
	}
}

func alive(pid int) bool {
	p, err := shim.Identify(pid)
	return err == nil && p.Alive()
}

// roots are the processes that all of ours descend from. A shim's own record also covers a run that is just starting,
// and one whose first process has ended.
func (a *Agent) roots() map[int]bool {
	out := map[int]bool{}
	for id, run := range a.controller.State.Runs {
		if steers(run) {
			continue
		}
		addRoots(out, run)
		var s shim.State
		if shim.ReadJSON(a.runner.Dir(string(id)), shim.StateFile, &s) == nil && s.Shim.Alive() {
			out[s.Shim.PID] = true
		}
	}
	for _, stuck := range a.record.Stuck {
		for _, p := range stuck {
			out[p.PID] = out[p.PID] || p.Alive()
		}
	}
	return out
}

// tenants are the processes that a driver sees on a device.
type tenants struct {
	device workload.DeviceID
	pids   []int
	known  bool
	held   map[int]int64 // bytes by process, of a share's whole card
	// strangers are those of pids that do the work of others.
	strangers []int
}
