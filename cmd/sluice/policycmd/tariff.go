package policycmd

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/legacy"
)

type contractPeriod = *sluicev1.ContractPeriod

// TariffCommand returns the command `sluice tariff`.
func TariffCommand(a *command.App) *cobra.Command {
	return a.WithClientFlags(command.Noun("tariff", "List and change the sites' electricity prices by date",
		tariffListCommand(a), tariffAddCommand(a), tariffRemoveCommand(a)))
}

// fetchContracts returns the periods of a site, or of all sites for "", and the policy's revision.
func fetchContracts(ctx context.Context, a *command.App, site string) ([]contractPeriod, int64, error) {
	c, err := a.Connect()
	if err != nil {
		return nil, 0, err
	}
	m, err := c.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{Kind: string(config.KindSite), Name: site, Contracts: true})
	if err != nil {
		return nil, 0, err
	}
	if len(m.GetContracts()) == 0 && len(m.GetPolicies()) > 0 {
		return nil, 0, workload.Errorf(workload.Invalid, "this server lists no contracts").Hint("upgrade it, or use sluice policy get Tariff")
	}
	return slices.DeleteFunc(m.GetContracts(), func(p contractPeriod) bool { return site != "" && p.GetSite() != site }), m.GetRevision(), nil
}

// fetchContractOn returns a site's period on a day, and makes the edit fail if the policy changes meanwhile.
func fetchContractOn(cmd *cobra.Command, a *command.App, site, day string, o *ApplyOptions) (contractPeriod, error) {
	a.ExtendTimeout(cmd, command.SimulationTimeout) // The timeout must be set before the client first connects.
	periods, revision, err := fetchContracts(cmd.Context(), a, site)
	if err != nil {
		return nil, err
	}
	o.CheckIndex = cmp.Or(o.CheckIndex, revision)
	for _, p := range slices.Backward(periods) {
		if p.GetSite() == site && p.GetTariff() != "" && p.GetFrom() <= day {
			return p, nil
		}
	}
	return nil, workload.Errorf(workload.NotFound, "site %q has no tariff", site).Hint("apply a Tariff, and name it in the Site's key tariff")
}

// meansDocuments reports whether a verb is a synonym of `sluice policy`, as it was before it had the flag.
func meansDocuments(cmd *cobra.Command, a *command.App, flag string) (bool, error) {
	if cmd.Flags().Changed(flag) {
		return false, nil
	}
	c, err := a.Connect()
	if err != nil {
		return false, err
	}
	return cli.UseLegacy(cmd.Context(), c, legacy.TariffDocuments)
}

func checkDay(flag, day string) error {
	if _, err := time.Parse(time.DateOnly, day); err != nil {
		return cli.Usagef("%s needs a day such as 2027-03-01, not %q", flag, day)
	}
	return nil
}

func tariffListCommand(a *command.App) *cobra.Command {
	var site string
	list := output.List[contractPeriod]{Noun: "contracts", Name: contractPeriod.GetDocument, Columns: []output.Column[contractPeriod]{
		{Name: "site", Header: "SITE", Cell: contractPeriod.GetSite},
		{Name: "tariff", Header: "TARIFF", Cell: contractPeriod.GetTariff},
		{Name: "from", Header: "FROM", Cell: func(p contractPeriod) string { return cmp.Or(p.GetFrom(), "-") }, Raw: contractPeriod.GetFrom},
		{Name: "until", Header: "UNTIL", Cell: func(p contractPeriod) string { return cmp.Or(p.GetUntil(), "-") }, Raw: contractPeriod.GetUntil},
		{Name: "state", Header: "STATE", Cell: contractPeriod.GetState},
		{Name: "price", Header: "PRICE", Cell: func(p contractPeriod) string { return cmp.Or(p.GetPrice(), "no price") }, Raw: contractPeriod.GetPrice},
		{Name: "document", Header: "DOCUMENT", Wide: true, Cell: contractPeriod.GetDocument},
	}}
	cmd := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List each site's electricity contracts by date",
		Args:    command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			documents, err := meansDocuments(cmd, a, "site")
			if err != nil {
				return err
			}
			if documents {
				return showPolicies(cmd.Context(), a, string(config.KindTariff), cmd.Flags().Changed("output"))
			}
			periods, _, err := fetchContracts(cmd.Context(), a, site)
			if err != nil {
				return err
			}
			return list.Show(&a.Printer, periods)
		},
	}
	cmd.Flags().StringVar(&site, "site", "", "only this site")
	a.AddListFlags(cmd)
	return cmd
}

func tariffAddCommand(a *command.App) *cobra.Command {
	var o ApplyOptions
	var price, charge, from, until string
	cmd := &cobra.Command{
		Use:   "add SITE",
		Short: "Set a new electricity price from a date; other days keep their price",
		Long: "Set a new electricity price from a date. The command adds a contract to the\n" +
			"site's tariff, which affects all sites that share this tariff. The new contract\n" +
			"is a copy of the one that applies on the day of --from, including fees and\n" +
			"demand charges, with the new price per kWh. For past days, also run sluice\n" +
			"report reprice.",
		Example: "  sluice tariff add north --price '0.08 USD/kWh' --from YYYY-MM-DD",
		Args:    command.Arguments("SITE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cmp.Or(checkDay("--from", from), checkDay("--until", cmp.Or(until, from))); err != nil {
				return err
			}
			if until != "" && until < from {
				return cli.Usagef("--until %s is before --from %s", until, from)
			}
			flat, err := parseFlatTariff(price)
			if err != nil {
				return err
			}
			p, err := fetchContractOn(cmd, a, args[0], from, &o)
			if err != nil {
				return err
			}
			t, err := withEnergyPrice(p, flat, charge)
			if err != nil {
				return err
			}
			t.From, t.Until = config.Date(from), config.Date(until)
			d := config.Document{Kind: config.KindTariff, Name: p.GetTariff(), Tariff: t}
			return Apply(cmd.Context(), a, Edit{File: d.Key().String(), Document: string(config.Render(d))}, o, "Add the contract?")
		},
	}
	cmd.Flags().StringVar(&price, "price", "", "the electricity price, such as '0.08 USD/kWh'")
	cmd.Flags().StringVar(&charge, "charge", "", "name of the tariff's charge that gets the price; default: the energy charge")
	cmd.Flags().StringVar(&from, "from", "", "the first day, in the site's time zone")
	cmd.Flags().StringVar(&until, "until", "", "the last day; default: until the next contract begins")
	o.AddFlags(cmd)
	return cmd
}

func tariffRemoveCommand(a *command.App) *cobra.Command {
	var o ApplyOptions
	var day string
	cmd := &cobra.Command{
		Use:     "remove SITE",
		Short:   "Remove an electricity contract; the previous contract then covers its days",
		Example: "  sluice tariff remove north --on YYYY-MM-DD",
		Args:    command.Arguments("SITE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			a.ExtendTimeout(cmd, command.SimulationTimeout)              // The timeout must be set before the client first connects.
			if documents, _ := meansDocuments(cmd, a, "on"); documents { // If the call fails, the missing flag says more.
				return Apply(cmd.Context(), a, Edit{delete: []string{"Tariff/" + args[0]}}, o, "Delete?")
			}
			if err := checkDay("--on", day); err != nil {
				return err
			}
			p, err := fetchContractOn(cmd, a, args[0], day, &o)
			if err != nil {
				return err
			}
			if p.GetKey() == "" {
				return workload.Errorf(workload.Invalid, "Tariff/%s has no contract of its own on %s, or no other one", p.GetTariff(), day).
					Hint("sluice tariff list --site %s -o wide", args[0])
			}
			return Apply(cmd.Context(), a, Edit{delete: []string{p.GetKey()}}, o, "Remove the contract?")
		},
	}
	cmd.Flags().StringVar(&day, "on", "", "a day on which the contract applies")
	o.AddFlags(cmd)
	return cmd
}
