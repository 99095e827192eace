package kubernetes

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// node has the fields of a Node that the agent reads.
type node struct {
	Metadata metadata
	Spec     struct {
		Unschedulable bool
		Taints        []struct{ Key string }
	}
	Status struct {
		Capacity, Allocatable resources
		Conditions            []struct {
			Type               string
			LastTransitionTime time.Time
		}
	}
	// deleted says that the API server has dropped the node. The other fields are its last ones.
	deleted bool
}

// removalTaints are those with which the Cluster Autoscaler and Karpenter drain a node. They need not cordon it.
var removalTaints = []string{"ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted", "karpenter.sh/disruption"}

// whyClosed says why the node gets no new pods, or returns "".
func (n node) whyClosed() string {
	for _, taint := range n.Spec.Taints {
		if slices.Contains(removalTaints, taint.Key) {
			return "an autoscaler is removing the node"
		}
	}
	switch {
	case n.deleted:
		return "Kubernetes has deleted the node"
	case n.Spec.Unschedulable:
		return "the node is cordoned"
	}
	return ""
}

func (n node) key() string { return n.Metadata.Name }

// driverTimeout is how long a node may lack its driver after a start. The GPU Operator compiles one on each new node.
const driverTimeout = 10 * time.Minute

// starting reports whether the node has become ready a short time ago, and still offers no GPU.
func (n node) starting(now time.Time) bool {
	for _, c := range n.Status.Conditions {
		if c.Type == "Ready" {
			return now.Sub(c.LastTransitionTime) < driverTimeout && len(n.Status.Allocatable.gpus()) == 0
		}
	}
	return false
}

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
