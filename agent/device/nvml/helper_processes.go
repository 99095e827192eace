//go:build cgo && linux

package nvml

import (
	"maps"
	"slices"
	"time"

	"github.com/NVIDIA/go-nvml/pkg/nvml"

	"github.com/sluice-project/sluice/agent/device/vacancy"
)

// loadWindow is how far back a process's load counts.
const loadWindow = 2 * time.Second

// readProcesses merges the driver's three lists of processes. A process may be on several, and each gives
// all of its memory.
func (h *helper) readProcesses(dev nvml.Device, r *reading) {
	compute, ret := dev.GetComputeRunningProcesses()
	if ret != nvml.SUCCESS {
		r.Worst = worse(r.Worst, int(ret))
		return
	}
	// Many devices lack the other two lists, and then return none.
	var graphics []nvml.ProcessInfo
	if h.hasAnyVersion("nvmlDeviceGetGraphicsRunningProcesses") {
		graphics, _ = dev.GetGraphicsRunningProcesses()
	}
	if h.hasAnyVersion("nvmlDeviceGetMPSComputeRunningProcesses") {
		clients, _ := dev.GetMPSComputeRunningProcesses()
		compute = append(compute, clients...)
	}
	var loads map[uint32]int
	if len(graphics) > 0 { // Only windows are judged by their load.
		loads = h.readLoads(dev)
	}
	byPID := map[uint32]vacancy.Process{}
	for i, info := range slices.Concat(compute, graphics) {
		p, known := byPID[info.Pid]
		if !known {
			p = vacancy.Process{PID: int(info.Pid), Memory: -1, Load: -1}
		}
		p.Compute = p.Compute || i < len(compute)
		p.Graphics = i >= len(compute)
		if info.UsedGpuMemory != notTold {
			p.Memory = max(p.Memory, int64(min(info.UsedGpuMemory, 1<<50)))
		}
		if loads != nil {
			p.Load = loads[info.Pid]
		}
		byPID[info.Pid] = p
	}
	r.Listed = true
	for _, pid := range slices.Sorted(maps.Keys(byPID)) {
		r.Processes = append(r.Processes, byPID[pid])
	}
}

// readLoads returns nil if the driver does not measure processes. The driver leaves out the idle ones.
func (h *helper) readLoads(dev nvml.Device) map[uint32]int {
	if !h.has("nvmlDeviceGetProcessUtilization") {
		return nil
	}
	samples, ret := dev.GetProcessUtilization(uint64(time.Now().Add(-loadWindow).UnixMicro()))
	if ret != nvml.SUCCESS && ret != nvml.ERROR_NOT_FOUND {
		return nil
	}
	loads := map[uint32]int{}
	for _, s := range samples {
		if s.SmUtil <= 100 {
			loads[s.Pid] = max(loads[s.Pid], int(s.SmUtil))
		}
	}
	return loads
}

// usedMemory leaves out the driver's reserve, which the first version of the call counts as used.
func (h *helper) usedMemory(dev nvml.Device) (uint64, nvml.Return) {
	first, ret := dev.GetMemoryInfo()
	if ret == nvml.SUCCESS && h.has("nvmlDeviceGetMemoryInfo_v2") {
		if second, ret := dev.GetMemoryInfo_v2(); ret == nvml.SUCCESS {
			return second.Used, ret
		}
	}
	return first.Used, ret
}
