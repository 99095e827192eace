//go:build linux

package shim

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

const cudaDevices = "CUDA_VISIBLE_DEVICES="

// NumberGPUs names a workload's GPUs by index instead of UUID, because several frameworks read nothing
// else. That is safe only if the workload can open no other GPU: then the indexes count from 0, whatever
// the bus order.
func NumberGPUs(env, open []string) []string {
	at := slices.IndexFunc(env, func(kv string) bool { return strings.HasPrefix(kv, cudaDevices) })
	if at < 0 || env[at] == cudaDevices || strings.Contains(env[at], "MIG-") {
		return env
	}
	ids := strings.Split(strings.TrimPrefix(env[at], cudaDevices), ",")
	for _, uuid := range open {
		if !slices.Contains(ids, uuid) {
			return env
		}
	}
	for i := range ids {
		ids[i] = strconv.Itoa(i)
	}
	env = slices.Clone(env)
	env[at] = cudaDevices + strings.Join(ids, ",")
	return env
}

// openGPUs lists the UUIDs of the GPUs that this process may open. One that the driver does not name
// counts as somebody else's. The root is / except in tests.
func openGPUs(root string) (uuids []string) {
	files, _ := filepath.Glob(filepath.Join(root, "proc/driver/nvidia/gpus/*/information"))
	for _, file := range files {
		text, _ := os.ReadFile(file)
		uuid, minor := "", ""
		for line := range strings.Lines(string(text)) {
			switch key, v, _ := strings.Cut(line, ":"); strings.TrimSpace(key) {
			case "GPU UUID":
				uuid = strings.TrimSpace(v)
			case "Device Minor":
				minor = strings.TrimSpace(v)
			}
		}
		err := unix.Access(filepath.Join(root, "dev/nvidia"+minor), unix.R_OK|unix.W_OK)
		if minor == "" || (err != unix.EPERM && err != unix.EACCES) {
			uuids = append(uuids, uuid)
		}
	}
	return uuids
}
