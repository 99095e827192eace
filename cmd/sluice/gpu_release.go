package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
)

func gpuRelease(a *app) *cobra.Command {
	var because string
	var yes bool
	cmd := &cobra.Command{
		Use:   "release DEVICE",
		Short: "Say that a device which waits for service was looked after",
		Long: "Say that a device which waits for service was looked after. Its node tests it; one\n" +
			"that passes mines on probation for half an hour and then returns to all work. One\n" +
			"that fails waits on. A node that is away hears of it when it is back.\n\n" +
			"The word, its reason and who gave it stay in the record.",
		Args: arguments("DEVICE"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return a.releaseDevice(cmd.Context(), args[0], because, yes)
		},
	}
	cmd.Flags().StringVar(&because, "because", "", "what was done, for the record")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	return cmd
}

func (a *app) releaseDevice(ctx context.Context, device, because string, yes bool) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	if !yes {
		if err := a.confirm(ctx, fmt.Sprintf("Was %s looked after?", clean(device))); err != nil {
			return err
		}
	}
	r, err := c.ReleaseDevice(ctx, &sluicev1.ReleaseDeviceRequest{Device: device, Because: because})
	if err != nil {
		return err
	}
	return showOne(a, r, (*sluicev1.ReleaseDeviceResponse).GetDevice, func(r *sluicev1.ReleaseDeviceResponse) {
		fmt.Fprintf(a.out, "%s is released; it was held for %s and is tested now\n", clean(r.GetDevice()), clean(r.GetCode()))
	})
}
