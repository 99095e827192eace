package kubernetes

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

type metadata struct {
	Namespace, Name, UID string
	Labels               map[string]string
	Annotations          struct {
		Mirror string `json:"kubernetes.io/config.mirror"`
	}
}

// pod has the fields of a Pod that the agent reads.
type pod struct {
	Metadata metadata
	Spec     struct {
		InitContainers, Containers []container
		ResourceClaims             []struct{}
	}
	Status struct{ Phase string }
}

type container struct {
	Name          string
	RestartPolicy string
	Resources     struct{ Limits resources }
}

// resources maps names to quantities.
type resources map[string]string

// isGPUResource matches nvidia.com/gpu, its shared and MIG forms, and other projects' names for NVIDIA's GPUs.
func isGPUResource(name string) bool {
	otherMaker := strings.Contains(name, "amd.com") || strings.Contains(name, "intel.com")
	return !otherMaker && (strings.Contains(name, "gpu") || strings.HasPrefix(name, "nvidia.com/mig-"))
}

// gpus returns the count of each kind of GPU. A quantity with a suffix, such as 1k, counts as one.
func (r resources) gpus() map[string]int {
	counts := map[string]int{}
	for name, quantity := range r {
		if isGPUResource(name) && quantity != "0" {
			count, _ := strconv.Atoi(quantity)
			counts[name] = max(count, 1)
		}
	}
	return counts
}

func podKey(namespace, name string) string { return namespace + "/" + name }

func (p pod) key() string { return podKey(p.Metadata.Namespace, p.Metadata.Name) }

// uid is the id under which the runtime knows the pod. A static pod has another one in the API server.
func (p pod) uid() string { return cmp.Or(p.Metadata.Annotations.Mirror, p.Metadata.UID) }

func (p pod) ended() bool { return p.Status.Phase == "Succeeded" || p.Status.Phase == "Failed" }

func (p pod) pending() bool { return p.Status.Phase == "Pending" }

func (c container) isSidecar() bool { return c.RestartPolicy == "Always" }

func (c container) wantsGPUs() bool { return len(c.Resources.Limits.gpus()) > 0 }

// wantsGPUs reports whether the pod asks for GPUs that the kubelet must list.
func (p pod) wantsGPUs() bool { return slices.ContainsFunc(p.Spec.Containers, container.wantsGPUs) }

// wantsDevices reports whether the pod asks for any device. A site may give its GPUs any name.
func (p pod) wantsDevices() bool {
	for _, c := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		for name := range c.Resources.Limits {
			if strings.Contains(name, "/") {
				return true
			}
		}
	}
	return len(p.Spec.ResourceClaims) > 0
}

// hidesGPUs reports whether an init container may still use GPUs that are no other container's. The kubelet passes
// an init container's GPUs on to the main containers first, so only a surplus is hidden.
func (p pod) hidesGPUs(init container) bool {
	if init.isSidecar() {
		return init.wantsGPUs()
	}
	for name, surplus := range init.Resources.Limits.gpus() {
		for _, c := range p.Spec.Containers {
			surplus -= c.Resources.Limits.gpus()[name]
		}
		if surplus > 0 {
			return p.pending()
		}
	}
	return false
}
