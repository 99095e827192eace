package nodecmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/display"
)

func nodeFenceCommand(a *command.App) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:   "fence NODE",
		Short: "Declare a node powered off: its jobs may start elsewhere at once",
		Long: "Declare a node powered off. Its jobs count as lost at once, and may start\n" +
			"elsewhere before their leases end. Fence only a machine that you know is off.\n" +
			"Otherwise two copies of a job may run until the node reconnects. Sluice uses its\n" +
			"devices again after a reboot.\n\n" +
			"The command is refused while the node still answers.",
		Args: command.Arguments("NODE"),
		RunE: func(cmd *cobra.Command, args []string) error { return fenceNode(cmd.Context(), a, args[0], yes) },
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	return cmd
}

func fenceNode(ctx context.Context, a *command.App, node string, confirmed bool) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	preview, err := c.FenceNode(ctx, &sluicev1.FenceNodeRequest{Node: node, Preview: true})
	if err != nil {
		return err
	}
	if !confirmed {
		fmt.Fprintf(a.Err, "node %s is %s; this work may still run there:\n", cli.Clean(preview.GetNode()), a.State(preview.GetState()))
		for _, r := range preview.GetRanks() {
			fmt.Fprintf(a.Err, "  %s\n", cli.Clean(describeRank(r)))
		}
		if len(preview.GetRanks()) == 0 {
			fmt.Fprintln(a.Err, "  nothing")
		}
	}
	a.ShowStops(ctx, &sluicev1.PreviewStopsRequest{FenceNode: node})
	if !confirmed {
		if err := a.Confirm(ctx, fmt.Sprintf("Is %s powered off?", cli.Clean(node))); err != nil {
			return err
		}
	}
	// Naming the boot that the user saw keeps a node that has rebooted since from being fenced.
	r, err := c.FenceNode(ctx, &sluicev1.FenceNodeRequest{Node: node, Boot: preview.GetBoot()})
	if err != nil {
		return err
	}
	return output.ShowOne(&a.Printer, r, (*sluicev1.FenceNodeResponse).GetNode, func(r *sluicev1.FenceNodeResponse) {
		fmt.Fprintf(a.Out, "node %s is %s; %s ended as lost\n", r.GetNode(), r.GetState(), display.Count(countJobRanks(r.GetRanks()), "job"))
	})
}

func countJobRanks(ranks []*sluicev1.FencedRank) (n int64) {
	for _, r := range ranks {
		if r.GetJob() != "" {
			n++
		}
	}
	return n
}

func describeRank(r *sluicev1.FencedRank) string {
	if r.GetJob() == "" {
		return r.GetWhat() + " on " + strings.Join(r.GetDevices(), ", ")
	}
	return fmt.Sprintf("job %s %s, attempt %d, on %s", r.GetJob(), r.GetWhat(), r.GetAttempt(), strings.Join(r.GetDevices(), ", "))
}
