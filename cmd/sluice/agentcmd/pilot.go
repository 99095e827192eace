package agentcmd

import (
	"context"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
)

// agentPilot does what "sluice agent steer" does, for all ASICs of an agent in one
// process. The agent starts it and says which; see runner.Pilot.
func agentPilot(a *command.App) *cobra.Command {
	return &cobra.Command{
		Use: "pilot DIR", Short: "Steer the ASICs that an agent names", Args: cobra.ExactArgs(1), Hidden: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			answers := os.NewFile(shim.ReadyFD, "answers")
			if _, err := answers.Stat(); err != nil {
				return cli.Usagef("%s is started by agents alone", cmd.CommandPath())
			}
			runner.Pilot(cmd.Context(), a.In, answers, steerOne)
			return nil
		},
	}
}

// steeredAtOnce bounds the devices that the pilot brings to their settings at once.
var steeredAtOnce = make(chan struct{}, 64)

// steerOne is one device's part of the pilot: the command line of its run, carried out
// here. It tells its end in the words and by the code of that command.
func steerOne(life, asked context.Context, spec shim.Spec, log io.Writer) int {
	a := &command.App{Printer: output.Printer{Err: log, Env: func(name string) string { return valueIn(spec.Env, name) }}}
	var o steerFlags
	flags := pflag.NewFlagSet("steer", pflag.ContinueOnError)
	o.add(flags)
	err := flags.Parse(spec.Argv[min(3, len(spec.Argv)):]) // after "sluice agent steer"
	if err != nil {
		err = cli.Usagef("%v", err)
	} else if s, wrong := o.steer(a); wrong != nil {
		err = wrong
	} else {
		s.Miner.Turns = steeredAtOnce
		err = s.Within(life, asked)
	}
	a.Report(err)
	return cli.CodeOf(err)
}

// valueIn is what an environment says of a variable.
func valueIn(env []string, name string) string {
	for _, v := range env {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value
		}
	}
	return ""
}
