package occupancy

import (
	"slices"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
)

// tenants are the processes on a device.
type tenants struct {
	part.Processes
	// strangers are those that do the work of others.
	strangers []int
}

func withoutDaemons(pids []int) []int {
	return slices.DeleteFunc(slices.Clone(pids), func(pid int) bool { return cuda.IsDaemon(ProcessName(pid)) })
}

// FindForeign compares who uses each device with what the agent has started. A process counts as foreign when it is
// seen twice, so that one which only queries the GPU stops no miner. On a lent node all processes are the replica's.
func (oc *Tracker) FindForeign(seen []part.Processes) {
	if oc.tenants == nil {
		oc.tenants, oc.foreign = map[workload.DeviceID]tenants{}, map[workload.DeviceID]string{}
	}
	_, lent := oc.lendingRun()
	var roots map[int]bool // They are read only if somebody uses a device.
	for _, processes := range seen {
		t := tenants{Processes: processes}
		before := oc.tenants[t.Device]
		if !t.Known { // The last answer stands while its processes live.
			t = before
		}
		if roots == nil && len(t.PIDs) > 0 {
			roots = oc.roots()
		}
		selfTest := oc.Supervision.IsRepairing(t.Device) || oc.Maintenance.IsTesting() // Its process belongs to no run.
		t.strangers = slices.DeleteFunc(withoutDaemons(t.PIDs), func(pid int) bool {
			return lent || (selfTest && !slices.Contains(before.strangers, pid)) || descends(pid, roots) || !Alive(pid)
		})
		if t.Known {
			oc.tenants[t.Device] = t
		}
		confirmed := slices.DeleteFunc(slices.Clone(t.strangers), func(pid int) bool { return !slices.Contains(before.strangers, pid) })
		if len(confirmed) > 0 {
			oc.foreign[t.Device] = nameProcesses(confirmed)
			continue
		}
		delete(oc.foreign, t.Device)
		if len(t.strangers) > 0 {
			oc.Telemetry.RequestSample()
		}
	}
}

func Alive(pid int) bool {
	p, err := shim.Identify(pid)
	return err == nil && p.Alive()
}

// roots are the processes that all of ours descend from. A shim's own record also covers a run that is just starting,
// and one whose first process has ended.
func (oc *Tracker) roots() map[int]bool {
	out := map[int]bool{}
	for id, run := range oc.State().Runs {
		if part.Steers(run) {
			continue
		}
		addRoots(out, run)
		var s shim.State
		if shim.ReadJSON(oc.Runner.Dir(string(id)), shim.StateFile, &s) == nil && s.Shim.Alive() {
			out[s.Shim.PID] = true
		}
	}
	for _, stuck := range oc.config.Stuck {
		for _, p := range stuck {
			out[p.PID] = out[p.PID] || p.Alive()
		}
	}
	return out
}

// HasForeign reports whether a foreign process uses a device.
func (oc *Tracker) HasForeign(id workload.DeviceID) bool { return oc.foreign[id] != "" }

// PIDsOn returns the processes that the last sample has seen on a device.
func (oc *Tracker) PIDsOn(id workload.DeviceID) []int { return oc.tenants[id].PIDs }

// Busy reports whether anything uses a device.
func (oc *Tracker) Busy(id workload.DeviceID) bool {
	for _, run := range oc.State().Runs {
		if slices.Contains(run.Devices, id) {
			return true
		}
	}
	d, ok := oc.Devices.Device(id)
	return len(oc.PIDsOn(id)) > 0 || ok && oc.held(d.UUID)
}
