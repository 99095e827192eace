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

// setupQuestion is one question of `sluice cluster init`. Its name is also its flag and its key in a
// file.
type setupQuestion struct {
	name, prompt, defaultValue string
	value                      *string
	check                      func() error
}

// setupDialogue gets the answers of a set-up, from flags or from a person at a terminal.
type setupDialogue struct {
	a           *command.App
	ctx         context.Context
	in          *bufio.Reader
	interactive bool                   // A user is at the terminal.
	given       func(name string) bool // given reports whether a flag or the file has the answer.
}

// mustAsk reports whether a question must be put to the user.
func (v setupDialogue) mustAsk(name string) bool { return v.interactive && !v.given(name) }

// resolveAnswer checks the existing answer to a question, or asks the user until an answer passes the
// check.
func (v setupDialogue) resolveAnswer(q setupQuestion) error {
	if !v.mustAsk(q.name) {
		return q.verify()
	}
	for {
		typed, err := v.ask(q)
		if err != nil {
			return err
		}
		*q.value = cmp.Or(typed, q.defaultValue)
		err = q.check()
		if err == nil {
			return nil
		}
		if typed == "" && q.defaultValue != "" { // The default does not work on this machine.
			return answerError(q.name, err)
		}
		v.a.PrintError(err)
	}
}

// resolveHiddenAnswer is like resolveAnswer, but the terminal does not show the answer.
func (v setupDialogue) resolveHiddenAnswer(q setupQuestion) error {
	if f, ok := v.a.In.(*os.File); ok {
		defer disableEcho(f)()
	}
	check := q.check
	q.check = func() error {
		fmt.Fprintln(v.a.Err)
		return check()
	}
	return v.resolveAnswer(q)
}

// verify checks the current answer without prompting. Its error names the question's flag.
func (q setupQuestion) verify() error {
	if err := q.check(); err != nil {
		return answerError(q.name, err)
	}
	return nil
}

// ask asks one question and returns what was typed, which is empty if the user accepts the
// default.
func (v setupDialogue) ask(q setupQuestion) (string, error) {
	if q.defaultValue == "" {
		fmt.Fprintf(v.a.Err, "%s: ", q.prompt)
	} else {
		fmt.Fprintf(v.a.Err, "%s [%s]: ", q.prompt, q.defaultValue)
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
			return "", &cli.Exit{Code: cli.ExitFailed, Err: workload.Errorf(workload.Invalid, "nothing was changed: the input ended before the last question")}
		}
		return strings.TrimSpace(t.line), nil
	}
}

// printLine prints one line of information for the user to standard error.
func (v setupDialogue) printLine(format string, args ...any) {
	fmt.Fprintln(v.a.Err, cli.Clean(fmt.Sprintf(format, args...)))
}

// answerError turns err into a usage error that names the flag whose value caused it.
func answerError(flag string, err error) error {
	e := cli.Usagef("--%s: %v", flag, err)
	if next := workload.NextOf(err); next != "" {
		return e.Hint("%s", next)
	}
	return e
}
