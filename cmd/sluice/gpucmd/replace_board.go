package gpucmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/display"
)

func gpuReplaceBoardCommand(a *command.App) *cobra.Command {
	req := &sluicev1.ReplaceBoardRequest{}
	var yes bool
	cmd := &cobra.Command{
		Use:   "replace-board DEVICE NEW",
		Short: "Give an ASIC a new control board, and keep its name, owner and history",
		Long: "Give an ASIC a new control board, and keep its name, owner, fee and history.\n" +
			"DEVICE is the machine, which no longer answers. NEW is the device under which\n" +
			"the new board is listed, or its MAC address. Give the MAC address before you\n" +
			"connect the board, and it never counts as a machine of yours.\n\n" +
			"The new MAC address replaces the old one in the policy, and an adopted machine\n" +
			"stays adopted. The command shows what it will do, and you can repeat it.",
		Example: "  sluice device replace-board rig/3 rig/12\n  sluice device replace-board rig/3 02:00:0a:00:03:11",
		Args:    cobra.ExactArgs(2),
		RunE: a.Connected(func(cmd *cobra.Command, args []string, c *client.Client) error {
			req.Device = args[0]
			req.Board = args[1]
			return replaceBoard(cmd.Context(), a, c, req, yes)
		}),
	}
	cmd.Flags().StringVar(&req.Because, "because", "", "reason to record in the audit log")
	cmd.Flags().BoolVar(&req.DryRun, "dry-run", false, "only show what the command would do")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	return cmd
}

func replaceBoard(ctx context.Context, a *command.App, c *client.Client, req *sluicev1.ReplaceBoardRequest, confirmed bool) error {
	m, err := c.ReplaceBoard(ctx, &sluicev1.ReplaceBoardRequest{Device: req.GetDevice(), Board: req.GetBoard(), DryRun: true})
	if err != nil {
		return err
	}
	if !m.GetUnchanged() {
		showBoardPlan(a, req.GetDevice(), m)
	}
	if !m.GetUnchanged() && !req.GetDryRun() {
		if !confirmed {
			if err := a.Confirm(ctx, "Replace the control board of "+req.GetDevice()+"?"); err != nil {
				return err
			}
		}
		req.Board = m.GetMac() // The user has agreed to this board, whatever its name is by now.
		if m, err = c.ReplaceBoard(ctx, req); err != nil {
			return err
		}
	}
	return output.ShowOne(&a.Printer, m, (*sluicev1.ReplaceBoardResponse).GetDevice, func(m *sluicev1.ReplaceBoardResponse) {
		fmt.Fprintln(a.Out, boardOutcome(m, req.GetDryRun()))
	})
}

// showBoardPlan writes to standard error, like the question that follows, so that -o json stays readable.
func showBoardPlan(a *command.App, device string, m *sluicev1.ReplaceBoardResponse) {
	row := func(name, value string) {
		if value != "" {
			a.Warn("%-8s %s", name, cli.Clean(value))
		}
	}
	row("machine", device)
	row("owner", m.GetOwner())
	row("board", display.OrUnknown(m.GetFormerMac())+" -> "+m.GetMac())
	row("edits", strings.Join(m.GetEdited(), ", "))
	row("forgets", strings.Join(m.GetForgotten(), ", "))
	if m.GetNeedsApproval() {
		row("needs", "the approval of a second person")
	}
	for _, note := range m.GetNotes() {
		a.Warn("note: %s", cli.Clean(note))
	}
}

func boardOutcome(m *sluicev1.ReplaceBoardResponse, dryRun bool) string {
	switch {
	case m.GetUnchanged():
		return fmt.Sprintf("%s already has the control board %s; nothing was changed", m.GetDevice(), m.GetMac())
	case dryRun:
		return "dry run: nothing was changed"
	case m.GetProposal() != "":
		return fmt.Sprintf("not in force until another person approves it: sluice policy approve %s", m.GetProposal())
	}
	return fmt.Sprintf("%s has the control board %s", m.GetDevice(), m.GetMac())
}
