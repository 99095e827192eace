package gpucmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func gpuReleaseCommand(a *command.App) *cobra.Command {
	var because string
	var yes bool
	cmd := &cobra.Command{
		Use:   "release DEVICE|NODE...",
		Short: "Return devices to work after a repair",
		Long: "Report that devices have been serviced. Naming a node releases all its devices\n" +
			"that wait for service. The node tests each device. A device that passes mines on\n" +
			"probation for half an hour, and then returns to all work. A device that fails\n" +
			"keeps waiting. An offline node gets the release when it is back.\n\n" +
			"The audit records the release, its reason and its author.",
		Args: checkDeviceOrNodeArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return releaseDevices(cmd.Context(), a, args, because, yes)
		},
	}
	cmd.Flags().StringVar(&because, "because", "", "the repair, for the record")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	return cmd
}

func releaseDevices(ctx context.Context, a *command.App, args []string, reason string, confirmed bool) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	devices := args
	if len(args) > 1 || scopeKindOf(args[0]) == "node" {
		if devices, err = listQuarantinedDevices(ctx, c, args); err != nil {
			return err
		}
	}
	if !confirmed {
		verb := "Was"
		if len(devices) > 1 {
			verb = "Were"
		}
		if err := a.Confirm(ctx, fmt.Sprintf("%s %s looked after?", verb, cli.Clean(strings.Join(devices, ", ")))); err != nil {
			return err
		}
	}
	var failed []error
	for _, device := range devices {
		r, err := c.ReleaseDevice(ctx, &sluicev1.ReleaseDeviceRequest{Device: device, Because: reason})
		if err == nil {
			err = output.ShowOne(&a.Printer, r, (*sluicev1.ReleaseDeviceResponse).GetDevice, func(r *sluicev1.ReleaseDeviceResponse) {
				fmt.Fprintf(a.Out, "%s is released; it was held for %s and is tested now\n", cli.Clean(r.GetDevice()), cli.Clean(r.GetCode()))
			})
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}

// listQuarantinedDevices returns the IDs of the quarantined devices among the devices and nodes in args. It fails
// if an argument matches no quarantined device.
func listQuarantinedDevices(ctx context.Context, c *client.Client, args []string) ([]string, error) {
	resp, err := c.ListGpus(ctx, &sluicev1.ListGpusRequest{})
	if err != nil {
		return nil, err
	}
	if _, err := selectDevices(resp.GetGpus(), args, deviceSelector{}); err != nil {
		return nil, err
	}
	held := slices.DeleteFunc(resp.GetGpus(), func(g *sluicev1.Gpu) bool { return g.GetHealth() != string(workload.InQuarantine) })
	for _, arg := range args {
		if !slices.ContainsFunc(held, func(g *sluicev1.Gpu) bool { return g.GetId() == arg || g.GetNode() == arg }) {
			return nil, workload.Errorf(workload.Conflict, "%s does not wait for service; nothing was released", arg).Hint("sluice incident list")
		}
	}
	return selectDevices(held, args, deviceSelector{})
}
