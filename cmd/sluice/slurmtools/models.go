package slurmtools

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

// GPU models serve as Slurm's GRES types and as node features. Lists show them, and --gres and
// --constraint accept them.

// countHeldGPUs recomputes a node's counts from the GPUs that jobs hold. Under Slurm a node stays allocated while
// its job starts or stops, and after its own tasks have ended. An older server does not report this.
func countHeldGPUs(n *sluicev1.Node) {
	if len(n.GetGpus()) == 0 || n.GetDevices() == nil {
		return
	}
	n.Devices.Training, n.Devices.Trainable = 0, 0
	for _, g := range n.GetGpus() {
		n.Devices.Training += g.GetHeld()
		n.Devices.Trainable += g.GetOpen()
	}
}

// gresByModel formats a count for each model: gpu:rtx3080:4. It is "" if the server names no models.
func (n slurmNode) gresByModel(count func(*sluicev1.NodeGpus) int64) string {
	var parts []string
	for _, g := range n.GetGpus() {
		parts = append(parts, fmt.Sprintf("gpu:%s:%d", normalizeModel(g.GetModel()), count(g)))
	}
	return strings.Join(parts, ",")
}

func (n slurmNode) features() []string {
	names := []string{}
	for _, g := range n.GetGpus() {
		names = append(names, normalizeModel(g.GetModel()))
	}
	return names
}

func (n slurmNode) featureList() string { return cmp.Or(strings.Join(n.features(), ","), "(null)") }

// gpuType returns a colon and the GPU type that a job requests, or "" if several types will do.
func (j slurmJob) gpuType() string {
	if models := j.GetModels(); len(models) == 1 {
		return ":" + normalizeModel(models[0])
	}
	return ""
}
