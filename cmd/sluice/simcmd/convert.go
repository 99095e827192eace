package simcmd

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/scheduler/replay/conversion"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
)

const convertHelp = `Compare how much of a hall's power should go to AI. No cluster is needed.

Sluice replays today's fleet, and then the same hall with as many GPU servers as each share of the
connection feeds. The report states the net after hardware, the payback, and the occupancy and
price that break even. It repeats all with a lower hashprice, a lower GPU price and more expensive power.

--demand is what the new GPUs sell: a share of their time, or GPU-hours a day. A trace in --jobs
can take its place. The other files and prices are those of sluice sim run.`

const convertExample = `  sluice sim convert --fleet assets.csv --connection 1MW \
    --power '0.05 USD/kWh' --hashprice '45 USD/PH/day' \
    --server '8 x H100' --server-price '240000 USD' --server-power 10.2kW \
    --one-off '1500 USD/kW' --demand '60% busy at 2 USD/GPU-h'`

func convertCommand(a *command.App) *cobra.Command {
	var in inputFlags
	var offer scenario.Offer
	var folder string
	cmd := &cobra.Command{
		Use: "convert", Short: "Estimate how much of a mining hall's power to convert to AI",
		Long: convertHelp, Example: convertExample, Args: command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := checkConvertFlags(a, cmd); err != nil {
				return err
			}
			if err := in.complete(a, cmd); err != nil {
				return err
			}
			offer.Year = time.Now().Year() + 1
			study, notes, err := scenario.LoadStudy(in.Inputs, offer)
			if err != nil {
				return err
			}
			return compareAndReport(cmd.Context(), a, study, notes, folder)
		},
	}
	in.addFlags(cmd)
	f := cmd.Flags()
	f.StringVar(&in.Demand, "demand", "", "expected demand for the new GPUs, such as '60% busy at 2 USD/GPU-h' or '2300 GPU-h/day at 2 USD/GPU-h'")
	f.StringVar(&offer.Connection, "connection", "", "power of the grid connection, such as 1MW; default: the site's cap, or today's full draw")
	f.StringVar(&offer.PUE, "pue", "", "the site's draw for each watt of its machines, such as 1.2; default: that of its document, or 1")
	f.StringVar(&offer.Server, "server", "", "the GPUs of one new server, such as '8 x H100'")
	f.StringVar(&offer.ServerPrice, "server-price", "", "price of one server, such as '240000 USD'")
	f.StringVar(&offer.ServerPower, "server-power", "", "whole draw of one busy server, such as 10.2kW or '10.2kW, idle 2kW'")
	f.StringArrayVar(&offer.OneOff, "one-off", nil, "another cost of the conversion, such as '150000 USD', or '1500 USD/kW' of the servers' draw; may be repeated")
	f.StringVar(&offer.Upkeep, "upkeep", "", "yearly cost of one server beside its power, such as '6000 USD' for staff and network")
	f.StringSliceVar(&offer.Shares, "shares", nil, "shares of the grid connection to try for AI; default 10%,20%,30%,40%,50%")
	f.StringVar(&offer.Stress, "stress", "25%", "stress test: percentage by which the hashprice and GPU price fall, and the power price rises")
	f.BoolVar(&offer.RemoveASICs, "remove-asics", false, "remove the weakest ASICs to free the servers' full power; by default ASICs mine on the power that AI leaves unused")
	f.StringVar(&folder, "plots", "sim-plots", "`FOLDER` for conversion.html and conversion.csv; '' writes none")
	a.AddViewFlags(cmd)
	return cmd
}

// checkConvertFlags names all missing flags at once.
func checkConvertFlags(a *command.App, cmd *cobra.Command) error {
	if err := a.CheckView(); err != nil {
		return err
	}
	if a.View.Format == "name" {
		return cli.Usagef("-o name is supported only for lists").Hint("use -o csv or -o json")
	}
	given := func(flag string) bool { return flag != "" && cmd.Flags().Changed(flag) }
	var missing []string
	for _, need := range []struct{ flag, unless string }{
		{"fleet", ""}, {"power", "policy"}, {"hashprice", "policy"}, {"server", ""}, {"server-price", ""}, {"server-power", ""}, {"demand", "jobs"},
	} {
		if !given(need.unless) && cmd.Flags().Lookup(need.flag).Value.String() == "" {
			missing = append(missing, "--"+need.flag)
		}
	}
	if len(missing) > 0 {
		return cli.Usagef("%s needs %s", cmd.CommandPath(), strings.Join(missing, ", ")).Hint("%s --help has an example", cmd.CommandPath())
	}
	return nil
}

func compareAndReport(ctx context.Context, a *command.App, study *conversion.Study, notes []string, folder string) error {
	if err := createPlotFolder(folder); err != nil {
		return err
	}
	player := startPlayer(ctx, a, study.Today, study.Plays())
	options, err := study.Compare(player.run)
	player.Stop()
	if err != nil {
		return err
	}
	r := newConversionReport(study, options, notes)
	if err := r.writeFiles(a, folder); err != nil {
		return err
	}
	if a.View.Format == "csv" {
		return sheet.WriteCSV(a.Out, r.csvRows())
	}
	if a.HumanReadable() {
		r.show(a)
		return nil
	}
	raw, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return a.ShowJSON(raw)
}
