package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

func policyProposalsVerb(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "proposals [ID]",
		Short: "List changes that wait for another person, or preview one of them",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			if len(args) == 0 {
				m, err := c.ListProposals(cmd.Context(), &sluicev1.ListProposalsRequest{})
				if err != nil {
					return err
				}
				return a.proposalList().show(a, m.GetProposals())
			}
			p, err := a.proposal(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			return showOne(a, p, (*sluicev1.Proposal).GetId, a.showProposal)
		},
	}
	a.addListFlags(cmd)
	return cmd
}

func (a *app) proposal(ctx context.Context, c *client.Client, id string) (*sluicev1.Proposal, error) {
	m, err := c.ListProposals(ctx, &sluicev1.ListProposalsRequest{Id: id})
	if err != nil {
		return nil, err
	}
	return m.GetProposals()[0], nil
}

func (a *app) proposalList() list[*sluicev1.Proposal] {
	type proposal = *sluicev1.Proposal
	return list[proposal]{noun: "changes wait for another person", name: proposal.GetId, columns: []column[proposal]{
		{name: "id", head: "ID", cell: proposal.GetId},
		{name: "by", head: "BY", cell: proposal.GetBy},
		{name: "at", head: "AT", cell: func(p proposal) string { return a.at(p.GetAtMs()) }, raw: func(p proposal) string { return stamp(p.GetAtMs()) }},
		{name: "changes", head: "CHANGES", cell: func(p proposal) string { return strings.ReplaceAll(changedNames(p.GetChanges()), "\n", ", ") }},
		{name: "until", head: "UNTIL", cell: func(p proposal) string { return a.at(p.GetExpiresMs()) }, raw: func(p proposal) string { return stamp(p.GetExpiresMs()) }},
		{name: "state", head: "STATE", cell: func(p proposal) string {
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
		{name: "comment", head: "COMMENT", cell: func(p proposal) string { return dash(p.GetComment()) }, raw: proposal.GetComment},
		{name: "digest", head: "DIGEST", wide: true, cell: proposal.GetDigest},
	}}
}

// showProposal prints what was proposed as a plan is printed.
func (a *app) showProposal(p *sluicev1.Proposal) {
	fmt.Fprintf(a.out, "change %s by %s, %s, until %s\n", clean(p.GetId()), clean(p.GetBy()), a.at(p.GetAtMs()), a.at(p.GetExpiresMs()))
	if p.GetComment() != "" {
		fmt.Fprintf(a.out, "  %s\n", clean(p.GetComment()))
	}
	if p.GetPlan() != nil {
		a.showPlan(edit{}, p.GetPlan(), false)
	} else {
		a.showChanges(p.GetChanges())
	}
	if p.GetOutdated() != "" {
		fmt.Fprintf(a.out, "it can no longer be approved: %s\n", clean(p.GetOutdated()))
	}
}

func policyApproveVerb(a *app) *cobra.Command {
	var yes bool
	req := &sluicev1.JudgeProposalRequest{}
	cmd := &cobra.Command{
		Use:   "approve ID",
		Short: "Put another person's proposal in force; asks first on a terminal",
		Long: "Put another person's proposal in force, exactly as it was previewed. The command\n" +
			"is refused if the policy has changed since. On a terminal it shows the proposal\n" +
			"and asks first.",
		Args: arguments("ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			req.Id = args[0]
			if a.inTTY && a.errTTY {
				p, err := a.proposal(cmd.Context(), c, args[0])
				if err != nil {
					return err
				}
				out := a.out
				a.out = a.err // this is for the person; the answer for the pipe
				a.showProposal(p)
				a.out = out
				if !yes && p.GetOutdated() == "" {
					if err := a.confirm(cmd.Context(), "Approve?"); err != nil {
						return err
					}
				}
				if req.Digest == "" {
					req.Digest = p.GetDigest()
				}
			}
			return a.judge(cmd.Context(), c, req, "is in force")
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&yes, "yes", "y", false, "do not ask")
	f.StringVar(&req.Digest, "digest", "", "refuse if the change has another digest than this, as proposals -o wide showed it")
	f.StringVarP(&req.Why, "comment", "m", "", "why, for the record")
	return cmd
}

func policyRejectVerb(a *app) *cobra.Command {
	req := &sluicev1.JudgeProposalRequest{Reject: true}
	cmd := &cobra.Command{
		Use:   "reject ID",
		Short: "Reject another person's proposal, or withdraw your own",
		Args:  arguments("ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.connect()
			if err != nil {
				return err
			}
			req.Id = args[0]
			return a.judge(cmd.Context(), c, req, "is dropped")
		},
	}
	cmd.Flags().StringVarP(&req.Why, "comment", "m", "", "why, for the record")
	return cmd
}

func (a *app) judge(ctx context.Context, c *client.Client, req *sluicev1.JudgeProposalRequest, done string) error {
	m, err := c.JudgeProposal(ctx, req)
	if err != nil {
		return err
	}
	return showOne(a, m, func(*sluicev1.ApplyPolicyResponse) string { return req.GetId() }, func(m *sluicev1.ApplyPolicyResponse) {
		if len(m.GetChanges()) > 0 {
			a.showChanges(m.GetChanges())
		}
		fmt.Fprintf(a.out, "change %s %s\n", clean(req.GetId()), done)
		for _, n := range m.GetNotes() {
			fmt.Fprintf(a.out, "note: %s\n", clean(n))
		}
	})
}
