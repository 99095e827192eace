package nvml

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/vacancy"
)

// withNames returns a copy of some processes with their programs' names.
func withNames(list []vacancy.Process) []vacancy.Process {
	list = slices.Clone(list)
	for i := range list {
		list[i].Name = device.ProcessName(list[i].PID)
	}
	return list
}

// clientsOf lists the processes that have a GPU's node open. Each blocks a reset, also a monitor that NVML does not list.
func (d *Driver) clientsOf(minor int) (clients []vacancy.Process) {
	node := filepath.Join("/", d.config.Root, fmt.Sprint("dev/nvidia", minor))
	isNode := func(link string) bool {
		target, _ := os.Readlink(link) // It may have been closed.
		return target == node
	}
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		links, _ := filepath.Glob(dir + "/fd/*")
		if slices.ContainsFunc(links, isNode) {
			pid, _ := strconv.Atoi(filepath.Base(dir))
			clients = append(clients, vacancy.Process{PID: pid})
		}
	}
	return withNames(clients)
}
