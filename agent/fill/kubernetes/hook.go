package kubernetes

import (
	"context"
	"strings"
	"time"

	nri "github.com/containerd/nri/pkg/api"

	"github.com/sluice-project/sluice/agent/fill"
	"github.com/sluice-project/sluice/workload/cuda"
)

const (
	// hookLimit bounds an answer to the runtime, which drops a plugin after 2 s.
	hookLimit = 1500 * time.Millisecond
	// hookKubeletLimit is the kubelet's part of that.
	hookKubeletLimit = 700 * time.Millisecond
)

// hook is the NRI plugin of one connection. It never returns an error, which would fail the container.
type hook struct {
	source       *Source
	host         fill.Host
	synchronized func()
}

// Synchronize learns of the containers that started while the hook was away.
func (h *hook) Synchronize(_ context.Context, pods []*nri.PodSandbox, containers []*nri.Container) ([]*nri.ContainerUpdate, error) {
	byID := map[string]*nri.PodSandbox{}
	for _, p := range pods {
		byID[p.GetId()] = p
	}
	for _, c := range containers {
		if p := byID[c.GetPodSandboxId()]; p != nil && c.GetState() != nri.ContainerState_CONTAINER_STOPPED {
			h.record(p, c)
		}
	}
	h.synchronized()
	return nil, nil
}

// CreateContainer has the miners leave.
func (h *hook) CreateContainer(ctx context.Context, p *nri.PodSandbox, c *nri.Container) (*nri.ContainerAdjustment, []*nri.ContainerUpdate, error) {
	_ = h.yield(ctx, p, c) // StartContainer waits once more.
	return nil, nil, nil
}

// StartContainer gives a slow miner a second hookLimit.
func (h *hook) StartContainer(ctx context.Context, p *nri.PodSandbox, c *nri.Container) error {
	if err := h.yield(ctx, p, c); err != nil {
		h.source.config.Log.Warn("a container starts before its GPUs are known to be free", "pod", keyOf(p), "error", err)
	}
	return nil
}

func (h *hook) yield(ctx context.Context, p *nri.PodSandbox, c *nri.Container) error {
	ctx, cancel := context.WithTimeout(ctx, hookLimit)
	defer cancel()
	if mayHaveGPUs := h.record(p, c); !mayHaveGPUs {
		return nil
	}
	s := h.source
	listed, err := askKubelet(ctx, s.config.KubeletDir, hookKubeletLimit)
	var work fill.Work
	s.update(func() { work = s.pods.work(keyOf(p), listed[keyOf(p)], true) })
	if err != nil && len(work.GPUs) == 0 {
		work.GPUs = []string{unknownGPU}
	}
	if len(work.GPUs) == 0 {
		return nil
	}
	return h.host.Yield(ctx, work)
}

func (h *hook) record(p *nri.PodSandbox, c *nri.Container) (mayHaveGPUs bool) {
	s := h.source
	s.update(func() {
		s.pods.addContainer(keyOf(p), p.GetUid(), c.GetName(), namedGPUs(c), time.Now())
		watched, known := s.pods.pod(keyOf(p))
		mayHaveGPUs = !known || watched.wantsDevices()
	})
	return mayHaveGPUs
}

func keyOf(p *nri.PodSandbox) string { return podKey(p.GetNamespace(), p.GetName()) }

// namedGPUs returns the UUIDs that a device plugin has passed by a variable, a mount or CDI.
// Device nodes and the value "all" prove nothing, as every privileged container and CUDA image has them.
func namedGPUs(c *nri.Container) []string {
	var texts []string
	for _, variable := range c.GetEnv() {
		if value, found := strings.CutPrefix(variable, cuda.VarUUIDs+"="); found {
			texts = append(texts, value)
		}
	}
	for _, mount := range c.GetMounts() {
		if mount.GetSource() == "/dev/null" {
			texts = append(texts, mount.GetDestination())
		}
	}
	for _, device := range c.GetCDIDevices() {
		texts = append(texts, device.GetName())
	}
	for key, value := range c.GetAnnotations() {
		if strings.HasPrefix(key, "cdi.k8s.io/") {
			texts = append(texts, value)
		}
	}
	return gpuUUID.FindAllString(strings.Join(texts, " "), -1)
}
