package agentcmd

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/netminer/control"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/workload"
)

// agentPilotCommand returns the hidden command `sluice agent pilot`: one process that controls all
// network ASICs of an agent. The agent starts it and names the devices; see runner.Pilot.
func agentPilotCommand(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use: "pilot DIR", Short: "Control ASICs on behalf of an agent", Args: cobra.ExactArgs(1), Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			answers := os.NewFile(shim.ReadyFD, "answers")
			if _, err := answers.Stat(); err != nil {
				return cli.Usagef("%s is internal: only an agent starts it", cmd.CommandPath())
			}
			runner.Pilot(cmd.Context(), a.In, answers, controlDevice)
			return nil
		},
	}
}

// controlSemaphore is a semaphore that limits how many ASICs this process configures at once.
var controlSemaphore = make(chan struct{}, 64)

// controlDevice controls one ASIC within this process, as the `sluice agent steer` command line in spec
// would. It writes that command's messages to log and returns its exit code.
func controlDevice(processCtx, deviceCtx context.Context, spec shim.Spec, log io.Writer) int {
	a := &command.App{Printer: output.Printer{Err: log, Env: func(name string) string { return lookupEnv(spec.Env, name) }}}
	var o controlFlags
	flags := pflag.NewFlagSet("steer", pflag.ContinueOnError)
	o.addFlags(flags)
	err := flags.Parse(spec.Argv[min(3, len(spec.Argv)):]) // The flags follow "sluice agent steer".
	if err != nil {
		err = cli.Usagef("%v", err)
	} else if s, sessionErr := o.newSession(a); sessionErr != nil {
		err = sessionErr
	} else {
		s.Miner.Turns = controlSemaphore
		err = s.Within(processCtx, deviceCtx)
	}
	a.PrintError(err)
	if relief := a.Env(device.EnvRelief); relief != "" && workload.KindOf(err) == workload.Denied {
		a.PrintError(runner.WriteRefusal(filepath.Dir(relief), spec, refusalFromError(err))) // The relief file is in the run's directory.
	}
	return cli.CodeOf(err)
}

// refusalFromError converts the error of a miner that rejected a login or a command into a report for the
// agent.
func refusalFromError(err error) runner.Refusal {
	r := runner.Refusal{Refused: workload.OrderRefused}
	if control.IsLoginError(err) {
		r.Refused = workload.LoginRefused
	}
	if workload.NextOf(err) != "" { // Omit the logged hint, which is for manual runs; the leader gives a better one.
		r.Said = "error: " + err.Error()
	}
	return r
}

// lookupEnv returns the value of a variable in an environment.
func lookupEnv(env []string, name string) string {
	for _, v := range env {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value
		}
	}
	return ""
}
