package command

import (
	"errors"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/workload"
)

// Report prints an error in the house form: one "error:" for each line of it,
// and what to do next on a line of its own.
func (a *App) Report(err error) {
	if err == nil {
		return
	}
	if e, ok := errors.AsType[*cli.Exit](err); ok && (e.Err == nil || e.Code == cli.ExitInterrupted) {
		return
	}
	p := a.Painter(a.ErrTTY)
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimRight(line, "\n")
		if strings.HasPrefix(line, " ") || line == "" { // a quoted line of the document
			fmt.Fprintln(a.Err, cli.Clean(line))
			continue
		}
		fmt.Fprintf(a.Err, "%s %s\n", p.Paint(output.Red, "error:"), cli.Clean(line))
	}
	if next := workload.NextOf(err); next != "" {
		fmt.Fprintf(a.Err, "  next: %s\n", cli.Clean(next))
	}
}

// AsUsage makes a refusal of a package an error of usage, where flags gave the values that it refuses.
func AsUsage(err error) error {
	if workload.KindOf(err) == workload.Invalid {
		return &cli.Exit{Code: cli.ExitUsage, Err: err}
	}
	return err
}
