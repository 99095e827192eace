// Package command holds what all commands of sluice share: streams, connection, common flags and
// confirmation.
package command

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/client"
)

// App is what every verb may use of the world around it, so that tests can run
// verbs in process.
type App struct {
	output.Printer
	In    io.Reader
	InTTY bool
	Now   func() time.Time

	Remote cli.Remote
	client *client.Client // nil until Connect
}

// End closes the connections, says what went wrong and returns the exit code.
func (a *App) End(ctx context.Context, err error) int {
	if a.client != nil {
		a.client.Close()
		a.client = nil
	}
	if err != nil && cobraUsage(err) {
		err = cli.Usagef("%v", err).Hint("sluice --help")
	}
	if _, chosen := errors.AsType[*cli.Exit](err); err != nil && ctx.Err() != nil && !chosen {
		err = &cli.Exit{Code: cli.ExitInterrupted, Err: err}
	}
	a.Report(err)
	return cli.CodeOf(err)
}

// cobraUsage recognises the usage errors of cobra itself, which have no type;
// its completion command makes them.
func cobraUsage(err error) bool {
	if _, ours := errors.AsType[*cli.Exit](err); ours {
		return false
	}
	for _, start := range []string{"unknown command ", "accepts ", "requires at ", "invalid argument ", "required flag"} {
		if strings.HasPrefix(err.Error(), start) {
			return true
		}
	}
	return false
}

// Operator makes a verb one that talks to a server and shows what it says.
func (a *App) Operator(cmd *cobra.Command) *cobra.Command {
	a.AddRemoteFlags(cmd)
	a.AddViewFlags(cmd)
	cmd.PersistentPreRunE = func(*cobra.Command, []string) error { return a.CheckView() }
	return cmd
}
