package main

import (
	"context"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent/device/netminer"
)

// agentLocate has miners show where they stand.
func agentLocate(a *app) *cobra.Command {
	var off bool
	cmd := a.byHand(&cobra.Command{
		Use: "locate ADDRESS|RANGE|FILE...", Short: "Blink the lights of miners, to find them",
		Long: "Switch on the light of every miner at the addresses given, or off with --off. A\n" +
			"Bitaxe shows itself for 30 seconds.",
	}, func(ctx context.Context, m *netminer.Miner) error { return m.Locate(ctx, !off) })
	cmd.Flags().BoolVar(&off, "off", false, "switch the light off")
	return cmd
}

// agentReboot restarts miners.
func agentReboot(a *app) *cobra.Command {
	return a.byHand(&cobra.Command{
		Use: "reboot ADDRESS|RANGE|FILE...", Short: "Restart miners on the network",
		Long: "Restart every miner at the given addresses. The miners keep their settings. Those\n" +
			"that an agent steers mine again within minutes.",
	}, func(ctx context.Context, m *netminer.Miner) error { return m.Reboot(ctx) })
}

// byHand completes a command that does one thing to many miners, 64 at a time.
func (a *app) byHand(cmd *cobra.Command, do func(context.Context, *netminer.Miner) error) *cobra.Command {
	var flags minerFlags
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, cancel := context.WithTimeout(cmd.Context(), time.Minute)
		defer cancel()
		list, missing, err := flags.scanned(ctx, args)
		if err != nil {
			return err
		}
		results, places := make([]netminer.Result, len(list)), make(chan struct{}, 64)
		var all sync.WaitGroup
		for i, m := range list {
			all.Go(func() {
				places <- struct{}{}
				defer func() { <-places }()
				results[i] = netminer.Result{Miner: m, Outcome: netminer.Outcome{Changed: true}, Err: do(ctx, m)}
			})
		}
		all.Wait()
		return a.showResults(results, missing)
	}
	flags.add(cmd)
	return cmd
}
