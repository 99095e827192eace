package main

import (
	"context"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/accesscmd"
	"github.com/sluice-project/sluice/cmd/sluice/agentcmd"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/clustercmd"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/demo"
	"github.com/sluice-project/sluice/cmd/sluice/doctorcmd"
	"github.com/sluice-project/sluice/cmd/sluice/feedcmd"
	"github.com/sluice-project/sluice/cmd/sluice/gpucmd"
	"github.com/sluice-project/sluice/cmd/sluice/jobcmd"
	"github.com/sluice-project/sluice/cmd/sluice/minercmd"
	"github.com/sluice-project/sluice/cmd/sluice/nodecmd"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/cmd/sluice/policycmd"
	"github.com/sluice-project/sluice/cmd/sluice/release"
	"github.com/sluice-project/sluice/cmd/sluice/reportcmd"
	"github.com/sluice-project/sluice/cmd/sluice/servercmd"
	"github.com/sluice-project/sluice/cmd/sluice/servicecmd"
	"github.com/sluice-project/sluice/cmd/sluice/simcmd"
	"github.com/sluice-project/sluice/cmd/sluice/sitecmd"
	"github.com/sluice-project/sluice/cmd/sluice/slurmcmd"
	"github.com/sluice-project/sluice/cmd/sluice/statuscmd"
)

const exitHelp = `Exit codes: 0 ok, 1 failed, 2 usage, 3 not found, 4 conflict, 5 not allowed,
6 unreachable, no leader or timeout, 7 invalid, 8 accepted but not placeable now,
9 changes found (with --exit-code), 130 interrupted. "job wait" gives the job's own.`

// verbs lists what `sluice` can do, in the order in which help shows it. A new
// noun needs its package and one line here.
var verbs = []func(*command.App) *cobra.Command{
	statuscmd.Command,
	jobcmd.RunCommand,
	jobcmd.Command,
	servicecmd.Command,
	slurmcmd.Command,
	gpucmd.Command,
	sitecmd.Command,
	nodecmd.Command,
	statuscmd.IncidentCommand,
	statuscmd.ExplainCommand,
	policycmd.Command,
	policycmd.PlanCommand,
	policycmd.TargetCommand,
	reportcmd.Command,
	reportcmd.PaymentCommand,
	reportcmd.WalletCommand,
	reportcmd.LedgerCommand,
	reportcmd.AuditCommand,
	feedcmd.Command,
	accesscmd.LoginCommand,
	accesscmd.LogoutCommand,
	accesscmd.TokenCommand,
	accesscmd.SecretCommand,
	clustercmd.Command,
	doctorcmd.Command,
	demo.Command,
	policycmd.ExampleCommand,
	servercmd.Command,
	servercmd.NotifyCommand,
	agentcmd.Command,
	simcmd.Command,
	simcmd.DecideCommand,
	minercmd.Command,
	minercmd.PoolCommand,
	minercmd.PracticeCommand,
	versionVerb,
}

func run(args []string, in io.Reader, out, errOut io.Writer) int {
	if len(args) > 1 && slurmcmd.ToolName(args[0]) == "" {
		if f, ok := early[args[1]]; ok {
			return f(args[2:])
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	a := &command.App{In: in, Now: time.Now, Printer: output.Printer{Out: out, Err: errOut, Env: os.Getenv}}
	a.InTTY, a.OutTTY, a.ErrTTY = cli.IsTerminal(in), cli.IsTerminal(out), cli.IsTerminal(errOut)
	// Scripts call these thousands of times, so they do not wait for the other verbs.
	if name := slurmcmd.ToolName(args[0]); slurmcmd.StandIns[name] != nil {
		return a.Finish(ctx, slurmcmd.StandIns[name](ctx, a, args[1:]))
	} else if name != "" {
		return a.Finish(ctx, slurmcmd.RunTool(ctx, a, name, args[1:]))
	}
	return execute(ctx, a, args[1:])
}

// execute runs one command line and returns its exit code.
func execute(ctx context.Context, a *command.App, args []string) int {
	root := newRoot(a)
	root.SetArgs(args)
	return a.Finish(ctx, root.ExecuteContext(ctx))
}

func newRoot(a *command.App) *cobra.Command {
	root := &cobra.Command{
		Use:   "sluice",
		Short: "Give every GPU and ASIC the use that pays best: mining, training or rest",
		Long: "Sluice directs the power and silicon of a data centre to whatever pays best,\n" +
			"minute by minute, between cryptocurrency mining and AI training.\n\n" +
			"Servers are found by --addr, SLUICE_ADDR, the context file\n" +
			"$XDG_CONFIG_HOME/sluice/config.yaml, or 127.0.0.1:7070, in this order;\n" +
			"SLUICE_CACERT names the file with the servers' CA, SLUICE_TOKEN or\n" +
			"SLUICE_TOKEN_FILE the token.\n\n" + exitHelp,
		Version:       release.Version(),
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return command.UnknownVerb(cmd, args[0])
			}
			return cmd.Help()
		},
	}
	root.SetIn(a.In)
	root.SetOut(a.Out)
	root.SetErr(a.Err)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return command.FlagError(cmd, err) })
	root.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveNoFileComp)
	for _, verb := range verbs {
		root.AddCommand(verb(a))
	}
	return root
}
