package kubernetes

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// node has the fields of a Node that the agent reads.
type node struct {
	Metadata metadata
	Spec     struct{ Unschedulable bool }
	Status   struct{ Capacity resources }
}

func (n node) key() string { return n.Metadata.Name }

// pausedLabel returns a label by which the GPU Operator stops the driver's clients, for an upgrade or a new MIG layout.
func (n node) pausedLabel() string {
	for _, label := range slices.Sorted(maps.Keys(n.Metadata.Labels)) {
		if strings.HasPrefix(label, "nvidia.com/gpu.deploy.") && strings.Contains(n.Metadata.Labels[label], "paused-for-") {
			return label
		}
	}
	return ""
}

// capacity is above 0 on a GPU node. Without a driver the device plugin offers nothing, and only the label tells.
func (n node) capacity() (gpus int) {
	for _, count := range n.Status.Capacity.gpus() {
		gpus += count
	}
	if n.Metadata.Labels["nvidia.com/gpu.present"] == "true" {
		return max(gpus, 1)
	}
	return gpus
}

// NodeName turns a node's name in Kubernetes, which may have dots and 253 characters, into a valid one of Sluice's.
func NodeName(name string) string {
	const longest, digits = 63, 8
	own := strings.ReplaceAll(name, ".", "-")
	if len(own) <= longest {
		return own
	}
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%s-%x", own[:longest-digits-1], sum[:digits/2])
}
