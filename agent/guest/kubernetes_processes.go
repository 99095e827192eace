package guest

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// kubeletAllocations is the file in which the kubelet records which pod has which device.
const kubeletAllocations = "/var/lib/kubelet/device-plugins/kubelet_internal_checkpoint"

// Processes implements Guest. The kubelet's own record adds the pods that came while the API was silent
// or no agent ran.
func (k *kubernetes) Processes(context.Context) []int {
	k.mu.Lock()
	uids := slices.Collect(maps.Keys(k.seen))
	k.mu.Unlock()
	var record struct {
		Data struct {
			PodDeviceEntries []struct{ PodUID, ResourceName string }
		}
	}
	if data, err := os.ReadFile(k.allocations); err == nil && json.Unmarshal(data, &record) == nil {
		for _, e := range record.Data.PodDeviceEntries {
			if strings.HasPrefix(e.ResourceName, gpuPrefix) {
				uids = append(uids, e.PodUID)
			}
		}
	}
	uids = slices.DeleteFunc(uids, func(uid string) bool { return uid == "" })
	if len(uids) == 0 {
		return nil
	}
	entries, _ := os.ReadDir(k.proc) // Without /proc, the driver's list has to do.
	var pids []int
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err == nil && inPod(filepath.Join(k.proc, e.Name()), uids) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// inPod reports whether a process belongs to one of the pods. Its cgroup names the pod. Where the kubelet
// makes no cgroups, the source of its /etc/hosts does.
func inPod(dir string, uids []string) bool {
	cgroup, _ := os.ReadFile(filepath.Join(dir, "cgroup")) // A process that has ended belongs to nobody.
	groups := strings.ReplaceAll(string(cgroup), "_", "-") // systemd writes the UID with underscores.
	if slices.ContainsFunc(uids, func(uid string) bool { return strings.Contains(groups, "pod"+uid) }) {
		return true
	}
	mounts, _ := os.ReadFile(filepath.Join(dir, "mountinfo"))
	table := string(mounts)
	return slices.ContainsFunc(uids, func(uid string) bool { return strings.Contains(table, "/pods/"+uid+"/etc-hosts /etc/hosts ") })
}
