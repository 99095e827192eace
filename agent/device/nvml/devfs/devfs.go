// Package devfs knows the device nodes of NVIDIA's kernel driver. It loads no library, so it also answers
// on a node where NVML does not start.
package devfs

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Root is the directory that holds dev and proc.
type Root string

// Machine is the root of this machine.
const Machine Root = "/"

func (r Root) path(name string) string { return filepath.Join(string(r), name) }

func (r Root) glob(patterns ...string) (found []string) {
	for _, pattern := range patterns {
		paths, _ := filepath.Glob(r.path(pattern)) // The patterns are well formed.
		found = append(found, paths...)
	}
	return found
}

// Control is the node that every user of the driver opens first.
func (r Root) Control() string { return r.path("dev/nvidiactl") }

// UnifiedMemory is the node without which CUDA does not start. NVML does not need it.
func (r Root) UnifiedMemory() string { return r.path("dev/nvidia-uvm") }

// Card is the node of the GPU with a minor number.
func (r Root) Card(minor int) string { return r.path("dev/nvidia" + strconv.Itoa(minor)) }

// Exclusive lists the nodes that belong to one GPU or MIG instance, or that manage instances.
func (r Root) Exclusive() []string { return r.glob("dev/nvidia[0-9]*", "dev/nvidia-caps/nvidia-cap*") }

// Shared lists the nodes that belong to no single GPU: those of the driver, the IMEX channels for NVLink
// between nodes, and those of GDRCopy and GPUDirect Storage.
func (r Root) Shared() []string {
	return r.glob("dev/nvidiactl", "dev/nvidia-uvm*", "dev/nvidia-modeset", "dev/nvidia-caps-imex-channels/channel*", "dev/gdrdrv", "dev/nvidia-fs*")
}

// MinorsFile is the driver's table of the minor number of each MIG capability.
func (r Root) MinorsFile() string { return r.path("proc/driver/nvidia-caps/mig-minors") }

// Capability is a right that the driver grants to whoever can read a node.
type Capability struct {
	Node string
	// File describes the node to the tool that makes it.
	File string
}

// Capabilities returns those of a GPU instance and of one of its compute instances, on the GPU with a
// minor number.
func (r Root) Capabilities(minor int, gpuInstance, computeInstance uint32) ([]Capability, error) {
	table, err := os.ReadFile(r.MinorsFile())
	if err != nil {
		return nil, err
	}
	var list []Capability
	for _, instance := range []string{fmt.Sprintf("gi%d", gpuInstance), fmt.Sprintf("gi%d/ci%d", gpuInstance, computeInstance)} {
		name := fmt.Sprintf("gpu%d/%s/access", minor, instance)
		number, ok := minorOf(string(table), name)
		if !ok {
			return nil, fmt.Errorf("%s does not list %s", r.MinorsFile(), name)
		}
		list = append(list, Capability{
			Node: r.path(fmt.Sprintf("dev/nvidia-caps/nvidia-cap%d", number)),
			File: r.path(fmt.Sprintf("proc/driver/nvidia/capabilities/gpu%d/mig/%s/access", minor, instance)),
		})
	}
	return list, nil
}

// minorOf finds a capability in lines such as "gpu0/gi1/access 12".
func minorOf(table, capability string) (uint64, bool) {
	for line := range strings.Lines(table) {
		if rest, ok := strings.CutPrefix(line, capability+" "); ok {
			minor, err := strconv.ParseUint(strings.TrimSpace(rest), 10, 20)
			return minor, err == nil
		}
	}
	return 0, false
}
