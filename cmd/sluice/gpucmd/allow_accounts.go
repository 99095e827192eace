package gpucmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/display"
)

func allowAccountsCommand(a *command.App) *cobra.Command {
	req := &sluicev1.AllowAccountsRequest{}
	var yes bool
	cmd := &cobra.Command{
		Use:   "allow-accounts [ACCOUNT...]",
		Short: "Add pool accounts to those that your ASICs, or a customer's, may pay",
		Long: "Add pool accounts to those that your ASICs, or a customer's, may pay. Sluice\n" +
			"reports a machine that has any other account. It never writes an account into a\n" +
			"machine because it is allowed.\n\n" +
			"Without ACCOUNT, the command shows the accounts that the owner's machines have\n" +
			"now, and adds them. It skips those of other owners, and those that somebody has\n" +
			"entered since the machines arrived. Name such an account to allow it.\n\n" +
			"The list is the key accounts of the customer's Tenant, or of the Cluster. To\n" +
			"remove an account, change that key with sluice policy set.",
		Example: "  sluice device allow-accounts --tenant acme\n  sluice device allow-accounts my-second-account",
		Args:    cobra.ArbitraryArgs,
		RunE: a.Connected(func(cmd *cobra.Command, args []string, c *client.Client) error {
			req.Accounts = args
			return allowAccounts(cmd.Context(), a, c, req, yes)
		}),
	}
	cmd.Flags().StringVar(&req.Tenant, "tenant", "", "the customer who owns the machines; default: you")
	cmd.Flags().BoolVar(&req.DryRun, "dry-run", false, "only show what would be added")
	cmd.Flags().StringVarP(&req.Comment, "comment", "m", "", "reason to record in the audit log")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "skip the confirmation prompt")
	return cmd
}

func allowAccounts(ctx context.Context, a *command.App, c *client.Client, req *sluicev1.AllowAccountsRequest, confirmed bool) error {
	m, err := c.AllowAccounts(ctx, &sluicev1.AllowAccountsRequest{Tenant: req.GetTenant(), Accounts: req.GetAccounts(), DryRun: true})
	if err != nil {
		return err
	}
	if a.HumanReadable() {
		showFoundAccounts(a, m)
	}
	owner := "your machines"
	if req.GetTenant() != "" {
		owner = "the machines of " + req.GetTenant()
	}
	added := cli.Clean(display.FirstFew(m.GetAdded())) + " for " + owner
	if len(m.GetAdded()) > 0 && !req.GetDryRun() {
		if !confirmed {
			if err := a.Confirm(ctx, "Allow "+added+"?"); err != nil {
				return err
			}
		}
		req.Accounts = m.GetAdded() // The machines may have changed since the list was shown.
		if m, err = c.AllowAccounts(ctx, req); err != nil {
			return err
		}
	}
	names := func(m *sluicev1.AllowAccountsResponse) string { return strings.Join(m.GetAdded(), "\n") }
	return output.ShowOne(&a.Printer, m, names, func(m *sluicev1.AllowAccountsResponse) {
		switch applied := m.GetApplied(); {
		case len(m.GetAdded()) == 0:
			fmt.Fprintf(a.Out, "no account was added for %s; to allow another, name it\n", owner)
		case applied == nil:
			fmt.Fprintf(a.Out, "would allow %s\n", added)
		case applied.GetProposal() != nil:
			fmt.Fprintf(a.Out, "proposed as change %s\n", cli.Clean(applied.GetProposal().GetId()))
		default:
			fmt.Fprintf(a.Out, "allowed %s\n", added)
		}
		a.ShowNotes(m.GetApplied().GetNotes())
	})
}

func showFoundAccounts(a *command.App, m *sluicev1.AllowAccountsResponse) {
	rows := [][]output.Cell{{{Text: "ACCOUNT"}, {Text: "MACHINES", Right: true}, {Text: "ACTION"}, {Text: "NOTE"}}}
	for _, found := range m.GetFound() {
		action := "skip"
		if slices.ContainsFunc(m.GetAdded(), func(account string) bool { return strings.EqualFold(account, found.GetAccount()) }) {
			action = "add"
		} else if found.GetStanding() == "allowed" {
			action = "keep"
		}
		rows = append(rows, []output.Cell{{Text: cli.Clean(found.GetAccount())}, {Text: fmt.Sprint(found.GetMachines()), Right: true}, {Text: action},
			{Text: display.OrUnknown(found.GetNote())}})
	}
	if len(rows) > 1 {
		a.Table(rows)
	}
}
