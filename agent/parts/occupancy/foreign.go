package occupancy

import (
	"slices"
	"sync"

	"github.com/sluice-project/sluice/agent/device/vacancy"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// tenants are the processes that work on a device.
type tenants struct {
	working   []vacancy.Process
	strangers []int // These do the work of others.
}

// occupants applies the rule for free GPUs. The driver may still list a process that has ended, which owns nothing.
func (oc *Tracker) occupants(g vacancy.GPU) vacancy.Occupants {
	g.Processes = slices.DeleteFunc(slices.Clone(g.Processes), func(p vacancy.Process) bool { return !Alive(p.PID) })
	return oc.config.Rule.Check(g)
}

// Observe takes a round of samples.
func (oc *Tracker) Observe(round []part.Occupancy) {
	if oc.tenants == nil {
		oc.tenants, oc.foreign = map[workload.DeviceID]tenants{}, map[workload.DeviceID]string{}
	}
	roots := sync.OnceValue(oc.roots) // They are read only if somebody uses a device.
	runs := oc.State().RunsByDevice()
	for _, seen := range round {
		d, _ := oc.Devices.Device(seen.Device)
		if d.Kind != workload.GPU {
			seen.Answered = true // Only a stuck process occupies it.
		}
		occupants := oc.occupants(seen.GPU)
		oc.findForeign(seen, occupants.Working, roots)
		oc.trackCleanup(d, runs[seen.Device], seen, occupants)
	}
}

// findForeign compares who works on a device with what the agent has started. A process counts as foreign when it is
// seen twice, so that one which only queries the GPU stops no miner. On a lent node all processes are the replica's.
func (oc *Tracker) findForeign(seen part.Occupancy, working []vacancy.Process, roots func() map[int]bool) {
	id := seen.Device
	before := oc.tenants[id]
	if !seen.Listed { // The last answer stands while its processes live.
		working = before.working
	}
	_, lent := oc.lendingRun()
	selfTest := oc.Supervision.IsRepairing(id) || oc.Maintenance.IsTesting() // Its process belongs to no run.
	isNew := func(p vacancy.Process) bool { return !slices.Contains(before.strangers, p.PID) }
	strangers := slices.DeleteFunc(slices.Clone(working), func(p vacancy.Process) bool {
		return lent || (selfTest && isNew(p)) || descends(p.PID, roots()) || !Alive(p.PID)
	})
	if seen.Listed {
		oc.tenants[id] = tenants{working, vacancy.PIDs(strangers)}
	}
	if confirmed := slices.DeleteFunc(slices.Clone(strangers), isNew); len(confirmed) > 0 {
		oc.foreign[id] = vacancy.Names(confirmed)
		return
	}
	delete(oc.foreign, id)
	if len(strangers) > 0 {
		oc.Telemetry.RequestSample()
	}
}

// Alive reports whether a process exists and has not ended.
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

// PIDsOn returns the processes that the last sample has seen at work on a device.
func (oc *Tracker) PIDsOn(id workload.DeviceID) []int { return vacancy.PIDs(oc.tenants[id].working) }

// Idle reports whether the driver's last list of a device's processes had none at work.
func (oc *Tracker) Idle(id workload.DeviceID) bool {
	seen, listed := oc.tenants[id]
	return listed && len(seen.working) == 0
}

// Busy reports whether anything uses a device.
func (oc *Tracker) Busy(id workload.DeviceID) bool {
	for _, run := range oc.State().Runs {
		if slices.Contains(run.Devices, id) {
			return true
		}
	}
	d, ok := oc.Devices.Device(id)
	return slices.ContainsFunc(oc.PIDsOn(id), Alive) || ok && len(oc.stuckOn(d.UUID)) > 0
}
