package command

import (
	"errors"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/workload"
)

// PrintError prints each line of an error with the prefix "error:", and then the error's suggested next step.
func (a *App) PrintError(err error) {
	if err == nil {
		return
	}
	if e, ok := errors.AsType[*cli.Exit](err); ok && (e.Err == nil || e.Code == cli.ExitInterrupted) {
		return
	}
	p := a.Painter(a.ErrTTY)
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimRight(line, "\n")
		if strings.HasPrefix(line, " ") || line == "" { // An indented line quotes the faulty document, and gets no prefix.
			fmt.Fprintln(a.Err, cli.Clean(line))
			continue
		}
		a.Warn("%s %s", p.Paint(output.Red, "error:"), cli.Clean(line))
	}
	if next := workload.NextOf(err); next != "" {
		a.Warn("  next: %s", cli.Clean(next))
	}
}

// AsUsageError turns an error of kind Invalid into a usage error. It is for values that came from
// flags.
func AsUsageError(err error) error {
	if workload.KindOf(err) == workload.Invalid {
		return &cli.Exit{Code: cli.ExitUsage, Err: err}
	}
	return err
}
