package guest

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// kubeletAllocations is the file in which the kubelet records which pod has which device.
const kubeletAllocations = "/var/lib/kubelet/device-plugins/kubelet_internal_checkpoint"

// Processes implements Guest. The processes on the GPUs and the kubelet's own record add the pods
// that came while the API was silent or no agent ran.
func (k *kubernetes) Processes(_ context.Context, onGPUs []int) []int {
	k.mu.Lock()
	for _, pid := range onGPUs {
		k.seen[k.podOf(pid)] = time.Now()
	}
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
		if err == nil && slices.Contains(uids, k.podOf(pid)) {
			pids = append(pids, pid)
		}
	}
	return pids
}

var (
	podCgroup = regexp.MustCompile(`[/-]pod([0-9a-f-]+)`)
	podHosts  = regexp.MustCompile(`/pods/([0-9a-f-]+)/etc-hosts /etc/hosts `)
)

// podOf returns the UID of a process's pod, or "". Its cgroup names the pod. Where the kubelet makes no
// cgroups, the source of its /etc/hosts does.
func (k *kubernetes) podOf(pid int) string {
	dir := filepath.Join(k.proc, strconv.Itoa(pid))
	cgroup, _ := os.ReadFile(filepath.Join(dir, "cgroup")) // A process that has ended belongs to nobody.
	groups := strings.ReplaceAll(string(cgroup), "_", "-") // systemd writes the UID with underscores.
	if m := podCgroup.FindStringSubmatch(groups); m != nil {
		return m[1]
	}
	mounts, _ := os.ReadFile(filepath.Join(dir, "mountinfo"))
	if m := podHosts.FindSubmatch(mounts); m != nil {
		return string(m[1])
	}
	return ""
}
