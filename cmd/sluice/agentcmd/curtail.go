package agentcmd

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/device/netminer/fleet"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/workload"
)

// agentCurtailCommand returns the command that sends one order to many miners at once.
func agentCurtailCommand(a *command.App) *cobra.Command {
	var to string
	var dir string
	var flags waitFlags
	cmd := &cobra.Command{
		Use: "curtail ADDRESS|RANGE|FILE... --to sleep|wake|WATTSW", Short: "Put miners to sleep, wake them or limit their power, at once",
		Long: "Give one order to every miner at the given addresses, and wait until its hashrate\n" +
			"or draw shows the effect. If an agent controls a miner, that agent undoes the\n" +
			"order.",
		RunE: func(cmd *cobra.Command, args []string) error {
			order, err := curtailment(to)
			if err != nil {
				return err
			}
			return orderMiners(cmd.Context(), a, args, flags, manualMemory(a, dir), func(ctx context.Context, list []*control.Miner, watch control.Watch) ([]control.Result, error) {
				return control.Curtail(ctx, list, order, watch, flags.parallel), nil
			})
		},
	}
	f := cmd.Flags()
	f.StringVar(&to, "to", "", "sleep, wake, or a power target such as 2500W for each")
	f.StringVar(&dir, "data-dir", "", "directory that stores the modes of sleeping miners; default the agent's, else ~/.local/state/sluice")
	flags.add(cmd, time.Minute)
	return cmd
}

func curtailment(to string) (control.Order, error) {
	switch to {
	case "sleep":
		return control.Sleep(), nil
	case "wake":
		return control.Wake(), nil
	}
	var watts int64
	if n, err := fmt.Sscanf(to, "%dW", &watts); n != 1 || err != nil || watts <= 0 || to != fmt.Sprintf("%dW", watts) {
		return control.Order{}, cli.Usagef("--to %q is not sleep, wake or watts such as 2500W", to)
	}
	return control.Order{Power: watts}, nil
}

// minerMemory returns the store in which an agent keeps the miner settings that its orders
// overwrite. The agent's pilot works in another directory.
func minerMemory(dataDir string) control.Memory {
	if whole, err := filepath.Abs(dataDir); err == nil {
		dataDir = whole
	}
	return control.MemoryIn(dataDir)
}

// manualMemory returns the store of overwritten settings for commands that may run without an
// agent.
func manualMemory(a *command.App, dir string) control.Memory {
	switch home := a.Env("HOME"); {
	case dir != "":
	case unix.Access(string(minerMemory(defaultAgentDir)), unix.W_OK) == nil:
		dir = defaultAgentDir
	case a.Env("XDG_STATE_HOME") != "":
		dir = filepath.Join(a.Env("XDG_STATE_HOME"), "sluice")
	case home != "":
		dir = filepath.Join(home, ".local", "state", "sluice")
	default:
		return ""
	}
	return minerMemory(dir)
}

// waitFlags are the flags of a manual order that waits for its effect.
type waitFlags struct {
	MinerFlags
	within, apart time.Duration
	parallel      int
}

func (o *waitFlags) add(cmd *cobra.Command, within time.Duration) {
	f := cmd.Flags()
	f.DurationVar(&o.within, "within", within, "deadline for all miners, not counting the pauses of --apart")
	f.DurationVar(&o.apart, "apart", 0, "pause between two miners, so that a hall wakes in steps")
	f.IntVar(&o.parallel, "parallel", 64, "miners at once")
	o.MinerFlags.Add(cmd)
}

// scanMiners returns the miners at the given addresses, and the addresses where an expected miner
// is missing.
func (m *MinerFlags) scanMiners(ctx context.Context, args []string) (list []*control.Miner, missing []fleet.Found, err error) {
	named, err := readMiners(args)
	if err != nil {
		return nil, nil, err
	}
	if len(named.all) == 0 {
		return nil, nil, cli.Usagef("no miner is named").Hint("give an address, a range or a CSV file")
	}
	ports, logins, err := m.Parse()
	if err != nil {
		return nil, nil, err
	}
	found, err := named.scan(ctx, ports)
	for _, f := range found {
		if f.Err == nil {
			list = append(list, control.NewMiner(f.Addr.String(), ports, f.Identity, logins.For(f.Addr, f.Family)))
		} else if named.expects(f.Addr) {
			missing = append(missing, f)
		}
	}
	if err == nil && len(list)+len(missing) == 0 {
		err = workload.Errorf(workload.Unavailable, "no miner answers at %s", strings.Join(args, ", "))
	}
	return list, missing, err
}

func orderMiners(ctx context.Context, a *command.App, args []string, flags waitFlags, memory control.Memory,
	order func(context.Context, []*control.Miner, control.Watch) ([]control.Result, error)) error {
	began := time.Now()
	scanning, cancel := context.WithTimeout(ctx, flags.within)
	defer cancel()
	list, missing, err := flags.scanMiners(scanning, args)
	if err != nil {
		return err
	}
	log, err := command.Logger(a.Err, "warn")
	if err != nil {
		return err
	}
	for _, m := range list {
		m.Memory, m.Log = memory, log
	}
	ctx, cancel = context.WithDeadline(ctx, began.Add(flags.within+time.Duration(len(list))*flags.apart))
	defer cancel()
	results, err := order(ctx, list, control.Watch{Within: flags.within, Apart: flags.apart})
	if err != nil {
		return err
	}
	return showResults(a, results, missing)
}

// showResults prints a line for each addressed miner, and fails unless all of them obeyed.
func showResults(a *command.App, results []control.Result, missing []fleet.Found) error {
	failed := len(missing)
	for _, r := range results {
		what := "as ordered already"
		switch {
		case r.Err != nil:
			what = r.Err.Error()
			failed++
		case r.Changed:
			what = "done"
		}
		if r.Warning != "" {
			what += "; " + r.Warning
		}
		fmt.Fprintf(a.Out, "%s  %s  %s\n", r.Miner.Host, r.Miner.Identity.Family, what)
	}
	for _, f := range missing {
		fmt.Fprintf(a.Out, "%s: %s\n", f.Addr, strings.TrimPrefix(f.Err.Error(), f.Addr.String()+" "))
	}
	if failed > 0 {
		return workload.Errorf(workload.Unavailable, "%d of %d miners did not do it", failed, len(results)+len(missing))
	}
	return nil
}
