package slurmtools

import (
	"cmp"
	"context"
	"slices"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// The servers report how many devices of a node a job can get now. The count is zero for a node of
// ASICs, but also for a GPU node that is unhealthy or kept from jobs. Slurm calls the latter drained.

// inMaintenance reports whether a node takes no new job. The plan may still count its GPUs for a moment.
func inMaintenance(n *sluicev1.Node) bool {
	return n.GetMaintenance() != nil && n.GetMaintenance().GetState() != "waiting"
}

// mayHaveGPUs reports whether a node that offers no device to jobs may have GPUs all the same.
func mayHaveGPUs(n *sluicev1.Node) bool {
	return n.GetDevices().GetTrainable() == 0 && n.GetDevices().GetTotal() > 0 && (len(n.GetDrivers()) == 0 || inMaintenance(n) ||
		slices.ContainsFunc(n.GetDrivers(), func(d *sluicev1.NodeDriver) bool {
			return (d.Devices > 0 || (d.State != "absent" && d.State != "not-built")) && (d.Driver == "nvml" || d.Driver == "sim")
		}))
}

// addDrained fetches the devices of nodes that may be drained: node by node for a few, otherwise in one call.
func (a *app) addDrained(ctx context.Context, c *client.Client, nodes []slurmNode) ([]slurmNode, error) {
	var asked []string
	for _, n := range nodes {
		if inMaintenance(n.Node) {
			n.Devices.Trainable = 0
		}
		if mayHaveGPUs(n.Node) {
			asked = append(asked, n.GetId())
		}
	}
	if len(asked) > 16 {
		asked = []string{""}
	}
	var gpus []*sluicev1.Gpu
	for _, node := range asked {
		resp, err := c.ListGpus(ctx, &sluicev1.ListGpusRequest{Node: node})
		if err != nil {
			return nil, err
		}
		gpus = append(gpus, resp.GetGpus()...)
	}
	return markDrained(nodes, gpus), nil
}

// markDrained marks the nodes whose GPUs no job can get, and drops the nodes without GPUs.
func markDrained(nodes []slurmNode, gpus []*sluicev1.Gpu) []slurmNode {
	return slices.DeleteFunc(nodes, func(n slurmNode) bool { return n.GetDevices().GetTrainable() == 0 && !n.markIfDrained(gpus) })
}

// markIfDrained counts a node's GPUs and records why jobs cannot use them. It reports whether there are any.
func (n slurmNode) markIfDrained(gpus []*sluicev1.Gpu) bool {
	count := int64(0)
	if inMaintenance(n.Node) {
		n.draining.why = n.GetMaintenance().GetReason()
	}
	for _, g := range gpus {
		if g.GetNode() != n.GetId() || g.GetKind() != "gpu" {
			continue
		}
		count++
		switch {
		case n.draining.why != "":
		case g.GetHealth() != "" && g.GetHealth() != "healthy":
			n.draining.why = "GPUs are " + g.GetHealth()
		case g.GetReason() == "OVERRIDE":
			n.draining.why = g.GetReasonText()
			for _, f := range g.GetReasonFigures() {
				if f.GetName() == string(workload.FigBecause) { // This is the reason that the operator gave.
					n.draining.why = cmp.Or(f.GetText(), n.draining.why)
				}
			}
		}
	}
	if count > 0 {
		n.Devices.Trainable, n.draining.drained = count, true
		n.draining.why = cmp.Or(n.draining.why, "kept off jobs")
	}
	return count > 0
}

func (n slurmNode) drainedBy() string { return cmp.Or(n.GetMaintenance().GetBy(), "Unknown") }

// drainState says whether a node is drained, and why.
type drainState struct {
	drained bool
	why     string
}
