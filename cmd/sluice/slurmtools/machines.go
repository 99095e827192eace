package slurmtools

import (
	"context"
	"fmt"
	"strconv"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/slurm"
)

// fitMachines gives a script that names its tasks but no nodes as many nodes as the
// processors and memory of those tasks need, as Slurm does.
func (a *app) fitMachines(ctx context.Context, c *client.Client, j *slurm.Job) error {
	processors := j.Processors()
	if !j.Spreads || processors <= 1 {
		return nil
	}
	resp, err := c.ListNodes(ctx, &sluicev1.ListNodesRequest{})
	if err != nil {
		return err
	}
	largest := int64(0)
	for _, n := range resp.GetNodes() {
		largest = max(largest, n.GetProcessors())
	}
	warn := func(text string, args ...any) {
		j.Warnings = append(j.Warnings, slurm.Warning{At: "fleet", Option: "--nodes", Text: fmt.Sprintf(text, args...)})
	}
	if largest == 0 {
		warn("is not given: all tasks run on one node, whose processors nobody has told yet")
		return nil
	}
	for n := 1; n <= len(resp.GetNodes()); n++ {
		shaped, err := j.With("--nodes=" + strconv.Itoa(n))
		if err != nil {
			return nil // Another option fixes the number of nodes.
		}
		if countFittingNodes(resp.GetNodes(), shaped) < n {
			continue
		}
		if n > 1 {
			*j = shaped
			warn("is taken as %d: the tasks need %d processors, and a node has %d", n, processors, largest)
		}
		return nil
	}
	warn("is not given, and the fleet is too small for %d processors: the tasks share those of one node, which has up to %d", processors, largest)
	return nil
}

// countFittingNodes counts the nodes that have what the job needs on each node.
func countFittingNodes(nodes []*sluicev1.Node, j slurm.Job) (count int) {
	gpus := j.Spec.Gang.PerNode
	for _, n := range nodes {
		if n.GetProcessors() >= int64(j.Processors()) && n.GetMemory() >= j.Spec.Run.Memory.On(gpus) && n.GetDevices().GetTotal() >= int64(gpus) {
			count++
		}
	}
	return count
}
