// Package simcmd implements `sluice sim` and `sluice decide`, which replay scenarios and solve
// problems without a cluster.
package simcmd

import (
	"cmp"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
)

const simHelp = `Play a fleet through recorded prices and jobs, with the leader's own planner, solver and
accounts, and compare the net with that of simpler rules. No cluster is needed.

--fleet is the output of sluice gpu list -o csv, or a CSV file with the columns model and
count. Its other columns are node, kind, site, hall, rack, hashrate (100TH/s) and power
(3050W). --jobs is a CSV file with submit_s, duration_s and gpus, and where needed bid,
deadline_s and tenant. --power and --hashprice are series in any form that a Feed reads.
A series that lacks the first day is played from its own start. The report lists
every assumption.`

// Command returns the command `sluice sim`.
func Command(a *command.App) *cobra.Command {
	var in scenario.Inputs
	var policy policycmd.FileFlags
	var report reportFlags
	run := &cobra.Command{
		Use:   "run",
		Short: "Replay a fleet on recorded prices and jobs, against simpler rules",
		Long:  simHelp,
		Example: "  sluice sim run --fleet fleet.csv --power power.csv --hashprice hashprice.csv --quota 70%\n" +
			"  sluice sim run --history /var/lib/sluice --policy new-contract.yaml",
		Args: command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if err := report.check(a); err != nil {
				return err
			}
			if in.Fleet == "" && in.History == "" {
				return cli.Usagef("%s: --fleet is missing", cmd.CommandPath()).Hint("sluice gpu list -o csv > fleet.csv; --history DIR takes a cluster's own")
			}
			if in.Slack < 0 {
				return cli.Usagef("--slack must not be negative")
			}
			if in.Policy, err = simPolicy(a, cmd, policy); err != nil {
				return err
			}
			in.Power, in.PowerColumn = splitColumn(in.Power, in.PowerColumn)
			in.Hashprice, in.HashpriceColumn = splitColumn(in.Hashprice, "")
			s, err := scenario.Load(in)
			if err != nil {
				return err
			}
			return simRun(cmd.Context(), a, s, report)
		},
	}
	f := run.Flags()
	f.StringVar(&in.Fleet, "fleet", "", "`FILE` with the devices")
	f.StringVar(&in.Jobs, "jobs", "", "`FILE` with a trace of jobs")
	f.StringVar(&in.Hashprice, "hashprice", "", "`FILE` or FILE:COLUMN with the hashprice of SHA-256; for a TH/s and a day unless it says its unit")
	f.StringVar(&in.Power, "power", "", "`FILE` or FILE:COLUMN with the price of energy; for a MWh unless it says its unit")
	f.StringVar(&in.PowerColumn, "region", "", "column of --power, or a part of its name")
	f.StringArrayVar(&policy.Names, "policy", nil, "`FILE` or folder with documents of policy; may be repeated")
	f.StringVar(&in.History, "history", "", "data `FOLDER` of a server: its fleet, policy, prices and jobs, as far as no other flag gives them")
	f.StringVar(&in.From, "from", "", "the first day, such as 2024-01-01; default: the start of the prices")
	f.StringVar(&in.To, "to", "", "the last day; default: the end of the shortest series")
	f.StringVar(&in.Zone, "zone", "", "time zone of sites that no document describes; default UTC")
	f.StringVar(&in.Quota, "quota", "", "energy a month: 70% of the fleet's full draw, or 500MWh")
	f.StringVar(&in.DemandCharge, "demand-charge", "", "price of a month's highest draw, such as '10 USD/kW'")
	f.StringVar(&in.Bid, "bid", "", "price for jobs without a bid, such as '1.20 USD/GPU-h'; default: their tenant's price, or 0.30")
	f.DurationVar(&in.Slack, "slack", 0, "how long jobs without a deadline may wait")
	f.DurationVar(&in.Step, "step", 0, "how soon a round follows a job's arrival or end; default 1h")
	report.add(a, run)
	return command.Noun("sim", "Replay a hall on recorded prices and jobs, without a cluster", run)
}

// splitColumn splits FILE:COLUMN, unless a file has that whole name.
func splitColumn(text, column string) (string, string) {
	i := strings.LastIndexByte(text, ':')
	if _, err := os.Stat(text); err == nil || i < 0 {
		return text, column
	}
	return text[:i], cmp.Or(column, text[i+1:])
}

func simPolicy(a *command.App, cmd *cobra.Command, files policycmd.FileFlags) ([]config.Document, error) {
	if len(files.Names) == 0 {
		return nil, nil
	}
	e, err := policycmd.ReadEdit(a, cmd, files)
	if err != nil {
		return nil, err
	}
	docs, err := config.Parse(e.File, []byte(e.Document))
	return docs, e.Relocate(err)
}
