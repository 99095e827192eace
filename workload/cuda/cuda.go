// Package cuda is the pure part of the driver for NVIDIA GPUs: the variables by which a process learns which
// GPUs it has. It lies in the vocabulary because shims and keepers need it, and they load no driver.
package cuda

import (
	"slices"
	"strconv"
	"strings"
)

const (
	// VarVisible lists the GPUs that CUDA shows to a process, by UUID or by index.
	VarVisible = "CUDA_VISIBLE_DEVICES"
	// VarUUIDs lists the same GPUs, always by UUID.
	VarUUIDs = "NVIDIA_VISIBLE_DEVICES"
	// VarOrder says how CUDA counts GPUs.
	VarOrder = "CUDA_DEVICE_ORDER"
	// Tool is the driver's program that lists GPUs.
	Tool = "nvidia-smi"
)

// Vars returns the variables of a process that has these GPUs.
func Vars(uuids ...string) map[string]string {
	list := strings.Join(uuids, ",")
	return map[string]string{VarVisible: list, VarUUIDs: list, VarOrder: "PCI_BUS_ID"}
}

// Env returns Vars as sorted NAME=value entries.
func Env(uuids ...string) []string {
	var env []string
	for name, value := range Vars(uuids...) {
		env = append(env, name+"="+value)
	}
	slices.Sort(env)
	return env
}

// Number names the GPUs in an environment by index instead of UUID, because several frameworks read
// nothing else. That is safe only if the process can open no other GPU: then the indexes count from 0,
// whatever the bus order. MIG instances keep their UUIDs.
func Number(env []string) []string {
	const prefix = VarVisible + "="
	at := slices.IndexFunc(env, func(kv string) bool { return strings.HasPrefix(kv, prefix) })
	if at < 0 || env[at] == prefix || strings.Contains(env[at], "MIG-") {
		return env
	}
	indexes := make([]string, strings.Count(env[at], ",")+1)
	for i := range indexes {
		indexes[i] = strconv.Itoa(i)
	}
	env = slices.Clone(env)
	env[at] = prefix + strings.Join(indexes, ",")
	return env
}
