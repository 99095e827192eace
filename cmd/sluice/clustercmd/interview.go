package clustercmd

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/workload"
)

// question is one of `sluice cluster init`. Its name is that of its flag and of its key in
// a file.
type question struct {
	name, ask, usual string
	value            *string
	check            func() error
}

// interview gets the answers of a set-up, from flags or from a person at a terminal.
type interview struct {
	a     *command.App
	ctx   context.Context
	in    *bufio.Reader
	asks  bool                   // a person is there
	given func(name string) bool // a flag or the file has answered
}

// open reports whether a question goes to the person.
func (v interview) open(name string) bool { return v.asks && !v.given(name) }

// settle asks a question, if it is open, until the answer passes its check.
func (v interview) settle(q question) error {
	if !v.open(q.name) {
		return q.verify()
	}
	for {
		typed, err := v.ask(q)
		if err != nil {
			return err
		}
		*q.value = cmp.Or(typed, q.usual)
		err = q.check()
		if err == nil {
			return nil
		}
		if typed == "" && q.usual != "" { // The default does not work on this machine.
			return ofAnswer(q.name, err)
		}
		v.a.Report(err)
	}
}

// settleHidden is settle for a password, which the terminal does not show.
func (v interview) settleHidden(q question) error {
	if f, ok := v.a.In.(*os.File); ok {
		defer command.Hush(f)()
	}
	check := q.check
	q.check = func() error {
		fmt.Fprintln(v.a.Err)
		return check()
	}
	return v.settle(q)
}

// verify checks the answer that a question has already.
func (q question) verify() error {
	if err := q.check(); err != nil {
		return ofAnswer(q.name, err)
	}
	return nil
}

// ask puts one question and returns what was typed, nothing for the answer that was offered.
func (v interview) ask(q question) (string, error) {
	if q.usual == "" {
		fmt.Fprintf(v.a.Err, "%s: ", q.ask)
	} else {
		fmt.Fprintf(v.a.Err, "%s [%s]: ", q.ask, q.usual)
	}
	type typed struct {
		line string
		err  error
	}
	got := make(chan typed, 1)
	go func() { line, err := v.in.ReadString('\n'); got <- typed{line, err} }()
	select {
	case <-v.ctx.Done():
		return "", v.ctx.Err()
	case t := <-got:
		if t.err != nil && t.line == "" {
			return "", &cli.Exit{Code: cli.ExitFailed, Err: workload.Errorf(workload.Invalid, "nothing was changed: the questions were not answered to their end")}
		}
		return strings.TrimSpace(t.line), nil
	}
}

// say prints a finding between the questions.
func (v interview) say(format string, args ...any) {
	fmt.Fprintln(v.a.Err, cli.Clean(fmt.Sprintf(format, args...)))
}

// ofAnswer says which answer an error is about.
func ofAnswer(name string, err error) error {
	e := cli.Usagef("--%s: %v", name, err)
	if next := workload.NextOf(err); next != "" {
		return e.Hint("%s", next)
	}
	return e
}
