package agentcmd

import (
	"context"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/cmd/sluice/command"
)

// agentLocateCommand returns `sluice agent locate`, which switches miners' locator lights on or off.
func agentLocateCommand(a *command.App) *cobra.Command {
	var off bool
	cmd := forEachMiner(a, &cobra.Command{
		Use: "locate ADDRESS|RANGE|FILE...", Short: "Blink the locator lights of ASICs, without a server",
		Long: "Switch on the locator light of every ASIC at the given addresses, or switch it\n" +
			"off with --off. A Bitaxe identifies itself for 30 seconds.",
	}, func(ctx context.Context, m *control.Miner) error { return m.Locate(ctx, !off) })
	cmd.Flags().BoolVar(&off, "off", false, "switch the light off")
	return cmd
}

// agentRebootCommand returns the command that restarts miners.
func agentRebootCommand(a *command.App) *cobra.Command {
	return forEachMiner(a, &cobra.Command{
		Use: "reboot ADDRESS|RANGE|FILE...", Short: "Reboot ASICs on the network, without a server",
		Long: "Reboot every ASIC at the given addresses. The ASICs keep their settings. Those\n" +
			"that were mining under an agent mine again within minutes.",
	}, func(ctx context.Context, m *control.Miner) error { return m.Reboot(ctx) })
}

// forEachMiner sets cmd up to call action on every miner that its arguments name, 64 at a time.
func forEachMiner(a *command.App, cmd *cobra.Command, action func(context.Context, *control.Miner) error) *cobra.Command {
	var flags MinerFlags
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, cancel := context.WithTimeout(cmd.Context(), time.Minute)
		defer cancel()
		list, missing, err := flags.scanMiners(ctx, args)
		if err != nil {
			return err
		}
		results, slots := make([]control.Result, len(list)), make(chan struct{}, 64)
		var all sync.WaitGroup
		for i, m := range list {
			all.Go(func() {
				slots <- struct{}{}
				defer func() { <-slots }()
				results[i] = control.Result{Miner: m, Outcome: control.Outcome{Changed: true}, Err: action(ctx, m)}
			})
		}
		all.Wait()
		return showResults(a, results, missing)
	}
	flags.Add(cmd)
	return cmd
}
