// Package gpucmd implements `sluice gpu`, which lists and controls devices.
package gpucmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

func Command(a *command.App) *cobra.Command {
	var node string
	ls := &cobra.Command{
		Use:     "list",
		Aliases: []string{"ls"},
		Short:   "List devices with their use, income, draw and reason",
		Args:    command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			var currency string
			err = output.WatchList(cmd.Context(), &a.Printer, c, DeviceList(a, &currency), func() ([]*sluicev1.Gpu, error) {
				resp, err := c.ListGpus(cmd.Context(), &sluicev1.ListGpusRequest{Node: node})
				currency = resp.GetCurrency()
				return resp.GetGpus(), err
			})
			if err == nil {
				tellUnusable(cmd.Context(), a, c, node)
			}
			return err
		},
	}
	ls.Flags().StringVar(&node, "node", "", "only those of one node")
	a.AddListFlags(ls)
	a.AddWatchFlag(ls)
	return a.Operator(command.Noun("gpu", "See and steer devices: GPUs and ASICs", append(gpuOrders(a), ls, gpuRelease(a), gpuForget(a))...))
}

// tellUnusable names, below the list, the addresses that agents were given and cannot use. The
// list stands without them where nodes cannot be asked.
func tellUnusable(ctx context.Context, a *command.App, c *client.Client, node string) {
	if !a.ForPeople() {
		return
	}
	resp, _ := c.ListNodes(ctx, &sluicev1.ListNodesRequest{})
	for _, n := range resp.GetNodes() {
		for _, d := range n.GetDrivers() {
			if d.GetDriver() == fleet.ControlledDriver && d.GetText() != "" && (node == "" || node == n.GetId()) {
				fmt.Fprintf(a.Err, "not listed, of %s: %s\n", cli.Clean(n.GetId()), cli.Clean(d.GetText()))
			}
		}
	}
}

// DeviceList shows devices.
func DeviceList(a *command.App, currency *string) output.List[*sluicev1.Gpu] {
	type gpu = *sluicev1.Gpu
	byLoss := slices.ContainsFunc(a.View.Sort, func(name string) bool {
		return strings.HasPrefix(strings.TrimPrefix(strings.ToLower(name), "-"), "loss")
	})
	return output.List[gpu]{
		Noun:     "devices",
		Currency: currency,
		Name:     func(g gpu) string { return g.GetId() },
		Columns: []output.Column[gpu]{
			{Name: "id", Head: "ID", Cell: gpu.GetId},
			{Name: "model", Head: "MODEL", Cell: gpu.GetModel},
			{Name: "use", Head: "USE", Cell: output.UseCell, Raw: gpu.GetUse, Colour: func(g gpu) output.Colour { return output.UseColour(g.GetUse()) }},
			{Name: "coin", Head: "COIN", Cell: func(g gpu) string { return display.Dash(g.GetCoin()) }, Raw: gpu.GetCoin},
			{Name: "job", Head: "JOB", Cell: func(g gpu) string { return display.Dash(g.GetJob()) }, Raw: gpu.GetJob},
			{Name: "reason", Head: "REASON", Cell: gpu.GetReason},
			{Name: "watts", Head: "POWER W", Num: gpu.GetWatts, Cell: func(g gpu) string { return display.Drawn(g.GetWatts(), g.GetWattsEstimated()) }},
			{Name: "net", Head: "NET CUR/h", CSV: "net_micro_per_hour", Num: func(g gpu) int64 { return g.GetMoneyPerHour().GetNet() }, Cell: func(g gpu) string {
				if g.GetMoneyPerHour() == nil {
					return display.Unknown
				}
				return workload.Decimal(g.GetMoneyPerHour().GetNet(), 4)
			}},
			{Name: "sim", Head: "SIM", Cell: func(g gpu) string { return output.SimMark(g.GetSim()) }, Raw: func(g gpu) string { return strconv.FormatBool(g.GetSim()) }},

			{Name: "node", Head: "NODE", Wide: true, Cell: gpu.GetNode},
			{Name: "kind", Head: "KIND", Wide: true, Cell: gpu.GetKind},
			{Name: "site", Head: "SITE", Wide: true, Cell: gpu.GetSite},
			{Name: "hall", Head: "HALL", Wide: true, Cell: gpu.GetHall},
			{Name: "rack", Head: "RACK", Wide: true, Cell: gpu.GetRack},
			{Name: "health", Head: "HEALTH", Wide: true, Cell: gpu.GetHealth, Colour: func(g gpu) output.Colour { return output.UseColour(g.GetHealth()) }},
			{Name: "fault", Head: "FAULT", Wide: true, Cell: func(g gpu) string { return display.Dash(g.GetHealthCode()) }, Raw: gpu.GetHealthCode},
			{Name: "foreign", Head: "FOREIGN", Wide: true, Cell: func(g gpu) string { return display.Dash(g.GetForeign()) }, Raw: gpu.GetForeign},
			{Name: "assigned", Head: "ASSIGNED", Wide: true, Cell: gpu.GetAssigned},
			{Name: "option", Head: "OPTION", Wide: true, Cell: func(g gpu) string { return display.Dash(g.GetOption()) }, Raw: gpu.GetOption},
			{Name: "since", Head: "SINCE", Wide: true, Cell: func(g gpu) string { return a.At(g.GetSinceMs()) }, Raw: func(g gpu) string { return display.Stamp(g.GetSinceMs()) }},
			{Name: "hashrate", Head: "HASHRATE", CSV: "hashrate_milli_per_s", Wide: true, Num: gpu.GetHashrate, Cell: func(g gpu) string {
				if g.GetHashrate() <= 0 {
					return display.Unknown
				}
				return workload.FormatHashrate(g.GetHashrate())
			}},
			{Name: "temperature", Head: "TEMP C", CSV: "temperature_milli_c", Wide: true, Num: gpu.GetTemperatureMilliC, Cell: func(g gpu) string {
				if g.GetTemperatureMilliC() < 0 {
					return display.Unknown
				}
				return workload.Decimal(g.GetTemperatureMilliC()*1000, 1)
			}},
			{Name: "memory", Head: "MEMORY GiB", CSV: "memory_bytes", Wide: true, Num: gpu.GetMemory, Cell: func(g gpu) string { return strconv.FormatInt(g.GetMemory()>>30, 10) }},
			{Name: "accepted", Head: "SHARES", Wide: true, Num: gpu.GetSharesAccepted, Cell: func(g gpu) string { return display.Known(g.GetSharesAccepted()) }},
			{Name: "rejected", Head: "REJECTED", Wide: true, Num: gpu.GetSharesRejected, Cell: func(g gpu) string { return display.Known(g.GetSharesRejected()) }},
			{Name: "epoch", Head: "EPOCH", Wide: true, Num: func(g gpu) int64 { return int64(g.GetEpoch()) }},
			{Name: "uuid", Head: "UUID", Wide: true, Cell: gpu.GetUuid},
			{Name: "why", Head: "WHY", Wide: true, Cell: func(g gpu) string {
				text := output.Sentence(&sluicev1.Reason{Code: g.GetReason(), Text: g.GetReasonText(), Figures: g.GetReasonFigures()}, *currency)
				if g.GetNote() != "" {
					text += "; " + g.GetNote()
				}
				return text
			}},
			{Name: "seen", Head: "SEEN", Wide: true, Cell: func(g gpu) string { return display.Dash(g.GetSeen()) }, Raw: gpu.GetSeen},
			{Name: "defies", Head: "DEFIES", Wide: true, Cell: func(g gpu) string { return display.Dash(g.GetDefies().GetCause()) }, Raw: func(g gpu) string { return g.GetDefies().GetCause() }},
			{Name: "watts_estimated", Head: "ESTIMATED", Wide: true, Cell: func(g gpu) string { return display.Dash(output.EstimatedMark(g.GetWattsEstimated())) }, Raw: func(g gpu) string { return strconv.FormatBool(g.GetWattsEstimated()) }},
			{Name: "address", Head: "ADDRESS", Wide: true, Cell: func(g gpu) string { return display.Dash(g.GetAddress()) }, Raw: gpu.GetAddress},
			{Name: "mac", Head: "MAC", Wide: true, Cell: func(g gpu) string { return display.Dash(g.GetMac()) }, Raw: gpu.GetMac},
			{Name: "place", Head: "PLACE", Wide: true, Cell: func(g gpu) string { return display.Dash(g.GetPlace()) }, Raw: gpu.GetPlace},
			{Name: "pool", Head: "POOL", Wide: true, Cell: func(g gpu) string { return display.Dash(g.GetPool()) }, Raw: gpu.GetPool},
			{Name: "loss", Head: "LOSS CUR/h", CSV: "loss_micro_per_hour", Wide: !byLoss, Down: true, Num: gpu.GetLossPerHour, Cell: func(g gpu) string {
				if g.GetLossPerHour() == 0 {
					return display.Unknown
				}
				return workload.Decimal(g.GetLossPerHour(), 4)
			}},
			{Name: "low", Head: "BELOW ITS USUAL RATE", CSV: "low_since", Wide: !byLoss, Raw: func(g gpu) string { return display.Stamp(g.GetLowSinceMs()) }, Cell: func(g gpu) string {
				if g.GetUsualHashrate() == 0 {
					return display.Unknown
				}
				return workload.FormatHashrate(g.GetUsualHashrate()) + ", since " + a.At(g.GetLowSinceMs())
			}},
		},
	}
}
