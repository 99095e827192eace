package slurmtools

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

// Of nodes the servers tell how many devices a job can be given now. One that a person keeps
// jobs off, or that is not well, has none, just as one of ASICs, and is a drained node to Slurm.

// closed reports a node that takes no new job. The decision may still count its GPUs for a moment.
func closed(n *sluicev1.Node) bool {
	return n.GetMaintenance() != nil && n.GetMaintenance().GetState() != "waiting"
}

// mayHaveGPUs reports whether a node that no job can be given may be one of GPUs all the same.
func mayHaveGPUs(n *sluicev1.Node) bool {
	return n.GetDevices().GetTrainable() == 0 && n.GetDevices().GetTotal() > 0 && (len(n.GetDrivers()) == 0 || closed(n) ||
		slices.ContainsFunc(n.GetDrivers(), func(d *sluicev1.NodeDriver) bool {
			return (d.Devices > 0 || (d.State != "absent" && d.State != "not-built")) && (d.Driver == "nvml" || d.Driver == "sim")
		}))
}

// addDrained asks for the devices of nodes that may be drained: of few by name, of many at once.
func (a *app) addDrained(ctx context.Context, c *client.Client, nodes []slurmNode) ([]slurmNode, error) {
	var asked []string
	for _, n := range nodes {
		if closed(n.Node) {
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
	return drained(nodes, gpus), nil
}

// drained marks the nodes whose GPUs no job can be given, and leaves out those without any.
func drained(nodes []slurmNode, gpus []*sluicev1.Gpu) []slurmNode {
	return slices.DeleteFunc(nodes, func(n slurmNode) bool { return n.GetDevices().GetTrainable() == 0 && !n.drain(gpus) })
}

// drain counts a node's GPUs, and finds why they are kept from jobs.
func (n slurmNode) drain(gpus []*sluicev1.Gpu) bool {
	count := int64(0)
	if closed(n.Node) {
		n.kept.why = n.GetMaintenance().GetReason()
	}
	for _, g := range gpus {
		if g.GetNode() != n.GetId() || g.GetKind() != "gpu" {
			continue
		}
		count++
		switch {
		case n.kept.why != "":
		case g.GetHealth() != "" && g.GetHealth() != "healthy":
			n.kept.why = "GPUs are " + g.GetHealth()
		case g.GetReason() == "OVERRIDE":
			n.kept.why = g.GetReasonText()
			for _, f := range g.GetReasonFigures() {
				if f.GetName() == "because" { // what the person said
					n.kept.why = cmpOr(f.GetText(), n.kept.why)
				}
			}
		}
	}
	if count > 0 {
		n.Devices.Trainable, n.kept.drained = count, true
		n.kept.why = cmpOr(n.kept.why, "kept off jobs")
	}
	return count > 0
}

func (n slurmNode) drainedBy() string { return cmpOr(n.GetMaintenance().GetBy(), "Unknown") }

// kept is what keeps jobs off a node.
type kept struct {
	drained bool
	why     string
}
