package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/workload"
)

const exitHelp = `Exit codes: 0 ok, 1 failed, 2 usage, 3 not found, 4 conflict, 5 not allowed,
6 unreachable, no leader or timeout, 7 invalid, 8 accepted but not placeable now,
9 changes found (with --exit-code), 130 interrupted. "job wait" gives the job's own.`

// report prints an error in the house form: one "error:" for each line of it,
// and what to do next on a line of its own.
func (a *app) report(err error) {
	if err == nil {
		return
	}
	if e, ok := errors.AsType[*cli.Exit](err); ok && (e.Err == nil || e.Code == cli.ExitInterrupted) {
		return
	}
	p := a.painter(a.errTTY)
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimRight(line, "\n")
		if strings.HasPrefix(line, " ") || line == "" { // a quoted line of the document
			fmt.Fprintln(a.err, clean(line))
			continue
		}
		fmt.Fprintf(a.err, "%s %s\n", p.paint(red, "error:"), clean(line))
	}
	if next := workload.NextOf(err); next != "" {
		fmt.Fprintf(a.err, "  next: %s\n", clean(next))
	}
}

// asUsage makes a refusal of a package an error of usage, where flags gave the values that it refuses.
func asUsage(err error) error {
	if workload.KindOf(err) == workload.Invalid {
		return &cli.Exit{Code: cli.ExitUsage, Err: err}
	}
	return err
}
