package policycmd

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

func policyProposalsCommand(a *command.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "proposals [ID]",
		Short: "List the policy changes that await approval, or preview one",
		Args:  cobra.MaximumNArgs(1),
		RunE: a.Connected(func(cmd *cobra.Command, args []string, c *client.Client) error {
			if len(args) == 0 {
				m, err := c.ListProposals(cmd.Context(), &sluicev1.ListProposalsRequest{})
				if err != nil {
					return err
				}
				return proposalList(a).Show(&a.Printer, m.GetProposals())
			}
			p, err := fetchProposal(cmd.Context(), a, c, args[0])
			if err != nil {
				return err
			}
			return output.ShowOne(&a.Printer, p, (*sluicev1.Proposal).GetId, func(p *sluicev1.Proposal) { showProposal(a, p) })
		}),
	}
	a.AddListFlags(cmd)
	return cmd
}

func fetchProposal(ctx context.Context, a *command.App, c *client.Client, id string) (*sluicev1.Proposal, error) {
	m, err := c.ListProposals(ctx, &sluicev1.ListProposalsRequest{Id: id})
	if err != nil {
		return nil, err
	}
	return m.GetProposals()[0], nil
}

func proposalList(a *command.App) output.List[*sluicev1.Proposal] {
	type proposal = *sluicev1.Proposal
	return output.List[proposal]{Noun: "changes wait for another person", Name: proposal.GetId, Columns: []output.Column[proposal]{
		{Name: "id", Header: "ID", Cell: proposal.GetId},
		{Name: "by", Header: "BY", Cell: proposal.GetBy},
		{Name: "at", Header: "AT", Cell: func(p proposal) string { return a.Time(p.GetAtMs()) }, Raw: func(p proposal) string { return display.Timestamp(p.GetAtMs()) }},
		{Name: "changes", Header: "CHANGES", Cell: func(p proposal) string {
			return strings.ReplaceAll(joinChangedDocumentNames(p.GetChanges()), "\n", ", ")
		}},
		{Name: "until", Header: "UNTIL", Cell: func(p proposal) string { return a.Time(p.GetExpiresMs()) }, Raw: func(p proposal) string { return display.Timestamp(p.GetExpiresMs()) }},
		{Name: "state", Header: "STATE", Cell: func(p proposal) string {
			switch {
			case p.GetOutdated() != "":
				return "outdated"
			case p.GetApprovedBy() != "":
				return "approved, not stored"
			case p.GetMayApprove():
				return "waits for you"
			}
			return "waits"
		}},
		{Name: "comment", Header: "COMMENT", Cell: func(p proposal) string { return display.OrUnknown(p.GetComment()) }, Raw: proposal.GetComment},
		{Name: "digest", Header: "DIGEST", Wide: true, Cell: proposal.GetDigest},
	}}
}

// showProposal prints a proposal in the same form as a plan.
func showProposal(a *command.App, p *sluicev1.Proposal) {
	fmt.Fprintf(a.Out, "change %s by %s, %s, until %s\n", cli.Clean(p.GetId()), cli.Clean(p.GetBy()), a.Time(p.GetAtMs()), a.Time(p.GetExpiresMs()))
	if p.GetComment() != "" {
		fmt.Fprintf(a.Out, "  %s\n", cli.Clean(p.GetComment()))
	}
	if p.GetPlan() != nil {
		showPlan(a, Edit{}, p.GetPlan(), false)
	} else {
		showChanges(a, p.GetChanges())
	}
	if p.GetOutdated() != "" {
		fmt.Fprintf(a.Out, "it can no longer be approved: %s\n", cli.Clean(p.GetOutdated()))
	}
}

func policyApproveCommand(a *command.App) *cobra.Command {
	var yes bool
	req := &sluicev1.JudgeProposalRequest{}
	cmd := &cobra.Command{
		Use:   "approve ID",
		Short: "Approve and apply another user's policy change",
		Long: "Apply the policy change that another user has proposed, exactly as it was\n" +
			"previewed. The command is refused if its documents have changed since. On a\n" +
			"terminal it shows the proposal and asks first.",
		Args: command.Arguments("ID"),
		RunE: a.Connected(func(cmd *cobra.Command, args []string, c *client.Client) error {
			req.Id = args[0]
			if a.InTTY && a.ErrTTY {
				p, err := fetchProposal(cmd.Context(), a, c, args[0])
				if err != nil {
					return err
				}
				out := a.Out
				a.Out = a.Err // The preview goes to standard error, so that standard output has only the result.
				showProposal(a, p)
				a.Out = out
				if !yes && p.GetOutdated() == "" {
					if err := a.Confirm(cmd.Context(), "Approve?"); err != nil {
						return err
					}
				}
				if req.Digest == "" {
					req.Digest = p.GetDigest()
				}
			}
			return sendProposalDecision(cmd.Context(), a, c, req, "is in force")
		}),
	}
	f := cmd.Flags()
	f.BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	f.StringVar(&req.Digest, "digest", "", `approve only if the change has this digest, from "sluice policy proposals -o wide"`)
	f.StringVarP(&req.Why, "comment", "m", "", "reason to record in the audit log")
	return cmd
}

func policyRejectCommand(a *command.App) *cobra.Command {
	req := &sluicev1.JudgeProposalRequest{Reject: true}
	cmd := &cobra.Command{
		Use:   "reject ID",
		Short: "Reject another user's proposed policy change, or withdraw your own",
		Args:  command.Arguments("ID"),
		RunE: a.Connected(func(cmd *cobra.Command, args []string, c *client.Client) error {
			req.Id = args[0]
			return sendProposalDecision(cmd.Context(), a, c, req, "is dropped")
		}),
	}
	cmd.Flags().StringVarP(&req.Why, "comment", "m", "", "reason to record in the audit log")
	return cmd
}

// sendProposalDecision approves or rejects a proposal, and prints the outcome, such as "is in force", after its ID.
func sendProposalDecision(ctx context.Context, a *command.App, c *client.Client, req *sluicev1.JudgeProposalRequest, outcome string) error {
	m, err := c.JudgeProposal(ctx, req)
	if err != nil {
		return err
	}
	return output.ShowOne(&a.Printer, m, func(*sluicev1.ApplyPolicyResponse) string { return req.GetId() }, func(m *sluicev1.ApplyPolicyResponse) {
		if len(m.GetChanges()) > 0 {
			showChanges(a, m.GetChanges())
		}
		fmt.Fprintf(a.Out, "change %s %s\n", cli.Clean(req.GetId()), outcome)
		for _, n := range m.GetNotes() {
			fmt.Fprintf(a.Out, "note: %s\n", cli.Clean(n))
		}
	})
}
