package clustercmd

import (
	"context"
	"fmt"
	"os/exec"
	"strings"

	"github.com/spf13/pflag"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/workload"
)

const (
	serverUnit = "sluice-server"
	agentUnit  = "sluice-agent"
)

// startSteps are the arguments of the systemctl calls that start a machine which has been set up.
type startSteps []string

func stepsFor(separateEtcd bool, units ...string) (steps startSteps) {
	if separateEtcd {
		steps = append(steps, "restart etcd")
	}
	return append(steps, "enable --now "+strings.Join(units, " "))
}

// String returns the commands, indented, one in each line.
func (steps startSteps) String() string {
	return "  systemctl " + strings.Join(steps, "\n  systemctl ") + "\n"
}

func addStartFlag(f *pflag.FlagSet, start *bool) {
	f.BoolVar(start, "start", false, "also start the service, now and at each boot")
}

// finish reports a set-up. With start it runs the steps, and otherwise prints them.
func (steps startSteps) finish(ctx context.Context, a *command.App, start bool, summary string) error {
	if !start {
		fmt.Fprintf(a.Out, "%s Start it:\n%s", summary, steps)
		return nil
	}
	for _, step := range steps {
		args := strings.Fields(step)
		cmd := exec.CommandContext(ctx, "systemctl", args...)
		cmd.Stderr = a.Err
		if err := cmd.Run(); err != nil {
			return workload.Errorf(workload.Unavailable, "the machine is set up, but systemctl %s failed: %w", step, err).
				Hint("journalctl -u %s shows why; then repeat this command", args[len(args)-1])
		}
	}
	fmt.Fprintln(a.Out, summary, "It has started.")
	return nil
}
