package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/place"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

func nodeDrainCommand(a *command.App) *cobra.Command {
	req := &sluicev1.DrainNodesRequest{}
	var within time.Duration
	var wait, yes bool
	var where config.Scope
	cmd := &cobra.Command{
		Use:   "drain [NODE...]",
		Short: "Drain nodes for maintenance, and optionally update and reboot them",
		Long: "Drain nodes for maintenance. They take no new jobs, and running jobs finish.\n" +
			"With --within, jobs are asked to save a checkpoint and are preempted in time,\n" +
			"which does not count as a failed attempt. The command first lists these jobs,\n" +
			"with their unsaved work. Miners stop when the last job ends, but ASICs on the\n" +
			"network keep mining. A NODE may be a list such as n[01-10].\n\n" +
			"With --update or --reboot, the empty node runs its agent's commands, tests its\n" +
			"GPUs and returns to work. If that fails, the node stays drained, and the nodes\n" +
			"that wait for their turn keep working. Without these flags, a node stays drained\n" +
			"until \"sluice node resume\".",
		Example: "  sluice node drain n07 --reason \"new PSU\"\n" +
			"  sluice node drain n07 --within 30m --wait\n" +
			"  sluice node drain --hall air --update --reboot --at-once 2",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if req.Nodes, err = selectNodes(a, cmd, args, where); err != nil {
				return err
			}
			if cmd.Flags().Changed("within") {
				req.WithinMs = new(within.Milliseconds())
			}
			return drainNodes(cmd.Context(), a, req, wait, yes)
		},
	}
	f := cmd.Flags()
	command.DurationVar(f, &within, "within", 0, "deadline for draining a node, in real time; jobs are asked to save a checkpoint, and stop before the deadline; 0s = at once")
	f.BoolVar(&req.Update, "update", false, "run the agent's --update-command on the empty node")
	f.BoolVar(&req.Reboot, "reboot", false, "run the agent's --reboot-command on the empty node, after the update")
	f.BoolVar(&req.Stay, "stay", false, "keep the node drained after its update, reboot and GPU test")
	f.BoolVar(&req.Force, "force", false, "do not wait for GPU processes that Sluice did not start; a reboot kills them")
	f.Int32Var(&req.AtOnce, "at-once", 0, "number of nodes to drain at the same time; 0 = all")
	f.StringVarP(&req.Reason, "reason", "r", "", "reason, which everybody can see")
	f.BoolVar(&wait, "wait", false, "show the progress until the end, as \"sluice node wait\" does")
	f.BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	place.AddFlags(cmd, &where, "all nodes")
	return cmd
}

// parseNodeNames parses node names, including lists in Slurm's notation.
func parseNodeNames(cmd *cobra.Command, args []string) (nodes []string, err error) {
	for _, arg := range args {
		names, err := slurm.Expand(arg)
		if err != nil || len(names) == 0 || slices.ContainsFunc(names, func(n string) bool { return !workload.ValidName(n) }) {
			return nil, cli.Usagef("%q is neither a node such as n07 nor a list such as n[01-10]", arg).Hint("sluice node list")
		}
		nodes = append(nodes, names...)
	}
	if len(nodes) == 0 {
		return nil, cli.Usagef("%s: NODE is missing", cmd.CommandPath()).Hint("%s", cmd.UseLine())
	}
	return nodes, nil
}

func drainNodes(ctx context.Context, a *command.App, req *sluicev1.DrainNodesRequest, wait, confirmed bool) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	a.ShowStops(ctx, &sluicev1.PreviewStopsRequest{Drain: req})
	warnOfResults(ctx, a, c, req.Nodes, "a drain leaves them there")
	if !confirmed && a.OutTTY && a.ErrTTY && (req.WithinMs != nil || req.Update || req.Reboot) {
		if err := a.Confirm(ctx, "Drain "+slurm.Compress(req.Nodes)+"?"); err != nil {
			return err
		}
	}
	r, err := c.DrainNodes(ctx, req)
	if err != nil {
		return err
	}
	err = output.ShowOne(&a.Printer, r, func(*sluicev1.DrainNodesResponse) string { return strings.Join(req.Nodes, "\n") }, func(r *sluicev1.DrainNodesResponse) {
		if wait {
			return
		}
		for _, m := range r.GetNodes() {
			fmt.Fprintf(a.Out, "%s %s\n", m.GetNode(), describeMaintenance(a, m))
		}
		fmt.Fprintf(a.Err, "next: sluice node wait '%s' shows the progress\n", slurm.Compress(req.Nodes))
	})
	if err != nil || !wait {
		return err
	}
	return awaitNodes(ctx, a, c, req.Nodes)
}

// describeMaintenance describes the progress of a node's maintenance. The text follows the node's
// name.
func describeMaintenance(a *command.App, m *sluicev1.NodeMaintenance) string {
	if m == nil {
		return "is at work"
	}
	words := m.GetState() + ": " + cli.Clean(m.GetText())
	if m.GetState() == string(workload.StepDraining) && len(m.GetJobs()) > 0 && m.GetDeadlineMs() != 0 {
		words += ", to be gone by " + a.ShortTime(m.GetDeadlineMs(), a.Now().UnixMilli())
	}
	return words
}

func nodeWaitCommand(a *command.App) *cobra.Command {
	var where config.Scope
	cmd := &cobra.Command{
		Use:   "wait [NODE...]",
		Short: "Show the progress of a drain until its end",
		Long: "Show the progress of a drain until each node is empty, or back at work after its\n" +
			"update and reboot. The command fails as soon as the maintenance of a node fails.\n" +
			"Interrupting it does not stop the drain.",
		RunE: func(cmd *cobra.Command, args []string) error {
			nodes, err := selectNodes(a, cmd, args, where)
			if err != nil {
				return err
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			return awaitNodes(cmd.Context(), a, c, nodes)
		},
	}
	place.AddFlags(cmd, &where, "all nodes")
	return cmd
}

func awaitNodes(ctx context.Context, a *command.App, c *client.Client, names []string) error {
	errDone, lastPrinted := errors.New("over"), map[string]string{}
	progress := a.Out
	if !a.HumanReadable() {
		progress = a.Err
	}
	err := c.Repeat(ctx, func() error {
		resp, err := c.ListNodes(ctx, &sluicev1.ListNodesRequest{})
		if err != nil {
			return err
		}
		nodes := map[string]*sluicev1.Node{}
		for _, n := range resp.GetNodes() {
			nodes[n.GetId()] = n
		}
		result := errDone
		for _, name := range names {
			if nodes[name] == nil {
				return workload.Errorf(workload.NotFound, "there is no node %q", name).Hint("sluice node list")
			}
			m := nodes[name].GetMaintenance()
			if m.GetState() == string(workload.StepFailed) {
				return workload.Errorf(workload.Conflict, "the maintenance of %s failed: %s", name, cli.Clean(m.GetText())).
					Hint("repair the node, then drain it again or resume it; the waiting nodes then continue")
			}
			if text := describeMaintenance(a, m); lastPrinted[name] != text {
				lastPrinted[name] = text
				fmt.Fprintf(progress, "%s %s\n", name, text)
			}
			if m.GetBy() != "" && (m.GetState() != string(workload.StepDrained) || m.GetUpdate() || m.GetReboot()) {
				result = nil
			}
		}
		return result
	})
	if errors.Is(err, errDone) {
		return nil
	}
	if err == nil {
		return ctx.Err()
	}
	return err
}

func nodeResumeCommand(a *command.App) *cobra.Command {
	req := &sluicev1.ResumeNodesRequest{}
	var where config.Scope
	cmd := &cobra.Command{
		Use:   "resume [NODE...]",
		Short: "Return nodes to work after a drain, or after repeated job failures blocked them",
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if req.Nodes, err = selectNodes(a, cmd, args, where); err != nil {
				return err
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			r, err := c.ResumeNodes(cmd.Context(), req)
			if err != nil {
				return err
			}
			return output.ShowOne(&a.Printer, r, func(r *sluicev1.ResumeNodesResponse) string { return strings.Join(r.GetNodes(), "\n") }, func(r *sluicev1.ResumeNodesResponse) {
				fmt.Fprintf(a.Out, "resumed %s\n", slurm.Compress(r.GetNodes()))
			})
		},
	}
	cmd.Flags().StringVarP(&req.Reason, "reason", "r", "", "description of the repair, for the audit log")
	place.AddFlags(cmd, &where, "all nodes")
	return cmd
}
