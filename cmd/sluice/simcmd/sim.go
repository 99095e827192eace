// Package simcmd implements `sluice sim` and `sluice decide`, which replay scenarios and solve
// problems without a cluster.
package simcmd

import (
	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/feedcmd"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
)

const simHelp = `Play a fleet through recorded prices and jobs, with the leader's own planner, solver and
accounts, and compare the net with that of the hall without Sluice. No cluster is needed.

--fleet is an asset list in CSV or Excel (FILE:SHEET), or the output of sluice gpu list -o csv.
It needs the column model. It may have quantity, power, hashrate, "revenue per day", speed,
"GPUs per node", kind, node, site, hall and rack. Units stand in the header or in the cells.

--jobs is the output of sacct -a -X -P -o JobID,Account,Submit,Start,Elapsed,AllocTRES, or a
table with submit_s, duration_s and gpus, and where needed bid, deadline_s and tenant.

--service adds a play with a Service, and states what it would add. --demand is its load over
time: the running and waiting requests, or the GPUs that a guest uses and waits for.

--power and --hashprice are flat prices, or series as their publishers write them. A series
that lacks the first day is played from its own start. If a file leaves something open, the
error names the flag that settles it. The report lists every assumption.`

// Command returns the command `sluice sim`.
func Command(a *command.App) *cobra.Command {
	var in scenario.Inputs
	var where []string
	var policy policycmd.FileFlags
	var report reportFlags
	run := &cobra.Command{
		Use:   "run",
		Short: "Replay a fleet on recorded prices and jobs, against the hall without Sluice",
		Long:  simHelp,
		Example: "  sluice sim run --fleet fleet.csv --power power.csv --hashprice hashprice.csv --quota 70%\n" +
			"  sluice sim run --fleet assets.xlsx --jobs sacct.txt --power '0.09 EUR/kWh' --hashprice hashprice.csv --fx 1.08\n" +
			"  sluice sim run --history /var/lib/sluice --policy new-contract.yaml",
		Args: command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if err := report.validate(a); err != nil {
				return err
			}
			if in.Fleet == "" && in.History == "" {
				return cli.Usagef("%s: --fleet is missing", cmd.CommandPath()).Hint("sluice gpu list -o csv > fleet.csv; --history DIR takes a cluster's own")
			}
			if in.Slack < 0 {
				return cli.Usagef("--slack must not be negative")
			}
			if in.Policy, err = readPolicyDocuments(a, cmd, policy); err != nil {
				return err
			}
			if in.Where, err = feedcmd.ParseWhere(where); err != nil {
				return err
			}
			in.Power, in.PowerColumn = scenario.SplitPart(in.Power)
			in.Hashprice, in.HashpriceColumn = scenario.SplitPart(in.Hashprice)
			s, err := scenario.Load(in)
			if err != nil {
				return err
			}
			return simulateAndReport(cmd.Context(), a, s, report)
		},
	}
	f := run.Flags()
	f.StringVar(&in.Fleet, "fleet", "", "`FILE` with the devices")
	f.StringVar(&in.Jobs, "jobs", "", "`FILE` with the output of sacct, or another trace of jobs")
	f.StringVar(&in.Service, "service", "", "`FILE` with a Service that serves or lends")
	f.StringVar(&in.Demand, "demand", "", "`FILE` or FILE:COLUMN with the load of --service over time")
	f.StringVar(&in.Hashprice, "hashprice", "", "`FILE` or FILE:COLUMN with the hashprice of SHA-256, or a flat price such as '50 USD/PH/day'")
	f.StringVar(&in.HashpriceUnit, "hashprice-unit", "", "unit of a hashprice that states none, such as USD/PH/day; default: for a TH/s and a day")
	f.StringVar(&in.Power, "power", "", "`FILE` or FILE:COLUMN with the price of energy, or a flat price such as '0.045 USD/kWh'")
	f.StringVar(&in.PowerUnit, "power-unit", "", "unit of a price of energy that states none, such as EUR/kWh; default: for a MWh")
	f.StringVar(&in.Region, "region", "", "column of --power or a part of its name, or the label of its rows, such as HB_WEST")
	f.StringArrayVar(&where, "where", nil, "COLUMN=VALUE: the rows of --power that count; may be repeated")
	f.StringVar(&in.FX, "fx", "", "exchange rate, such as '1 EUR = 1.08 USD', or a `FILE` of rates; a plain number is the other currency's price in USD")
	f.StringVar(&in.Currency, "currency", "", "currency of the report; default: that of --power")
	f.StringVar(&in.Dates, "dates", "", "day-first|month-first: the order in 01/02/2026, where a file leaves it open")
	f.StringVar(&in.Decimal, "decimal", "", "comma|point: the decimal mark, where a file leaves it open")
	f.StringVar(&in.Times, "times", "", "start|end: whether the times of --power begin or end their interval")
	f.StringVar(&in.Hours, "hours", "", "clock|counted: how --power numbers hours when the clocks change")
	f.BoolVar(&in.TrustPrices, "trust-prices", false, "accept prices that look implausible")
	f.StringArrayVar(&policy.Names, "policy", nil, "`FILE` or folder with documents of policy; may be repeated")
	f.StringVar(&in.History, "history", "", "data `FOLDER` of a server: its fleet, policy, prices and jobs, as far as no other flag gives them")
	f.StringVar(&in.From, "from", "", "the first day, such as 2024-01-01; default: the start of the prices")
	f.StringVar(&in.To, "to", "", "the last day; default: the end of the shortest series")
	f.StringVar(&in.Zone, "zone", "", "time zone of times that name none, and of sites that no document describes; default UTC")
	f.StringVar(&in.Quota, "quota", "", "energy a month: 70% of the fleet's full draw, or 500MWh")
	f.StringVar(&in.DemandCharge, "demand-charge", "", "price of a month's highest draw, such as '10 USD/kW'")
	f.StringVar(&in.Bid, "bid", "", "price for jobs without a bid, such as '1.20 USD/GPU-h'; default: their tenant's price, or 0.30")
	f.DurationVar(&in.Slack, "slack", 0, "how long jobs without a deadline may wait")
	f.DurationVar(&in.Step, "step", 0, "how soon a round follows a job's arrival or end; default: at once, or later for more than 25,000 jobs")
	report.addFlags(a, run)
	return command.Noun("sim", "Replay a hall on recorded prices and jobs, without a cluster", run)
}

func readPolicyDocuments(a *command.App, cmd *cobra.Command, files policycmd.FileFlags) ([]config.Document, error) {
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
