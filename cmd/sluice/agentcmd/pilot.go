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

// agentPilotCommand returns the command that does the work of `sluice agent steer` for all ASICs
// of an agent in one process. The agent starts it and names the devices; see runner.Pilot.
func agentPilotCommand(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use: "pilot DIR", Short: "Steer the ASICs that an agent names", Args: cobra.ExactArgs(1), Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			answers := os.NewFile(shim.ReadyFD, "answers")
			if _, err := answers.Stat(); err != nil {
				return cli.Usagef("%s is started by agents alone", cmd.CommandPath())
			}
			runner.Pilot(cmd.Context(), a.In, answers, controlDevice)
			return nil
		},
	}
}

// maxConcurrentControl limits how many devices the pilot configures at the same time.
var maxConcurrentControl = make(chan struct{}, 64)

// controlDevice runs one device's `sluice agent steer` command line inside the pilot. It reports
// the outcome with that command's messages and exit code.
func controlDevice(life, asked context.Context, spec shim.Spec, log io.Writer) int {
	a := &command.App{Printer: output.Printer{Err: log, Env: func(name string) string { return lookupEnv(spec.Env, name) }}}
	var o controlFlags
	flags := pflag.NewFlagSet("steer", pflag.ContinueOnError)
	o.add(flags)
	err := flags.Parse(spec.Argv[min(3, len(spec.Argv)):]) // The flags follow "sluice agent steer".
	if err != nil {
		err = cli.Usagef("%v", err)
	} else if s, wrong := o.session(a); wrong != nil {
		err = wrong
	} else {
		s.Miner.Turns = maxConcurrentControl
		err = s.Within(life, asked)
	}
	a.PrintError(err)
	if relief := a.Env(device.EnvRelief); relief != "" && workload.KindOf(err) == workload.Denied {
		a.PrintError(runner.WriteRefusal(filepath.Dir(relief), spec, refusalOf(err))) // That file lies in the run's directory.
	}
	return cli.CodeOf(err)
}

// refusalOf describes a device's refusal for the agent.
func refusalOf(err error) runner.Refusal {
	r := runner.Refusal{Refused: workload.OrderRefused}
	if control.IsLoginError(err) {
		r.Refused = workload.LoginRefused
	}
	if workload.NextOf(err) != "" { // The log ends with a hint for manual runs. The leader gives a better one.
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
