package nvml

import "slices"

// desktopShare is the divisor for the part of a GPU's memory that graphics programs may hold without
// occupying it. The agent tolerates as much leftover memory before a start.
const desktopShare = 16

// tenants returns the processes that occupy a GPU. A display server has a graphics context on every GPU,
// also on a mining rig. Graphics programs therefore count only if they hold much memory together.
func tenants(f facts, r reading) []int {
	var held int64
	for _, pid := range r.GraphicsOnly {
		held += r.Held[pid]
	}
	pids := slices.Clone(r.Processes)
	if f.Memory > 0 && uint64(held) > f.Memory/desktopShare {
		return pids
	}
	return slices.DeleteFunc(pids, func(pid int) bool { return slices.Contains(r.GraphicsOnly, pid) })
}
