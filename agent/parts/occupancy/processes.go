package occupancy

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/agent/reconcile"
)

// addRoots adds the processes that all of a run descend from.
func addRoots(roots map[int]bool, run reconcile.Run) {
	if run.Phase != reconcile.RunStarting && run.PID > 0 {
		roots[int(run.PID)] = true
		if parent := ParentOf(int(run.PID)); parent > 1 {
			roots[parent] = true // its shim, which inherits orphans
		}
	}
}

// maxAncestors bounds the climb from a process to its shim.
const maxAncestors = 64

func descends(pid int, roots map[int]bool) bool {
	for range maxAncestors {
		if roots[pid] {
			return true
		}
		if pid = ParentOf(pid); pid <= 1 {
			return false
		}
	}
	return false
}

// ParentOf reads the fourth field of stat; the second, a name in brackets, may
// hold anything.
func ParentOf(pid int) int {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0
	}
	fields := strings.Fields(string(data[strings.LastIndexByte(string(data), ')')+1:]))
	if len(fields) < 2 {
		return 0
	}
	parent, _ := strconv.Atoi(fields[1])
	return parent
}
