package simcmd

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
)

// DecideCommand asks the decision from files, without a cluster.
func DecideCommand(a *command.App) *cobra.Command {
	return command.Noun("decide", "Solve, prove and export allocation problems from files", decideSolveCommand(a), decideVerifyCommand(a), decideExportCommand(a), decideGenerateCommand(a))
}

// maxIssues is the largest number of a problem's defects that one message lists.
const maxIssues = 10

const fieldsPage = "scheduler/decide/FILES.md"

// problemFlag adds --in, which every verb but generate needs.
func problemFlag(cmd *cobra.Command, in *string) {
	cmd.Flags().StringVar(in, "in", "", "the problem, JSON; - for standard input")
}

// readProblem reads and validates a problem; the error names every defect up to
// maxIssues.
func readProblem(a *command.App, file string) (*decide.Problem, error) {
	p, err := readDecision(a, file, decide.ReadProblem, fieldsPage+" lists every field with its unit")
	if err != nil {
		return nil, err
	}
	issues := decide.Validate(p)
	if len(issues) == 0 {
		return p, nil
	}
	var lines []string
	for _, i := range issues[:min(len(issues), maxIssues)] {
		lines = append(lines, output.FileName(file)+": "+i.Path+": "+i.Problem)
	}
	e := workload.Errorf(workload.Invalid, "%s", strings.Join(lines, "\n"))
	if more := len(issues) - maxIssues; more > 0 {
		return nil, e.Hint("correct these and try again; %d more follow", more)
	}
	return nil, e.Hint("%s lists every field with its range", fieldsPage)
}

func readResult(a *command.App, file string) (*decide.Result, error) {
	return readDecision(a, file, decide.ReadResult, "sluice decide solve --in PROBLEM --out FILE writes a result")
}

// readDecision reads a problem or a result; next is the hint for a malformed file.
func readDecision[T any](a *command.App, file string, read func(io.Reader) (T, error), next string) (*T, error) {
	var v T
	err := cli.Stream(cli.Stdin{In: a.In, TTY: a.InTTY, Prompt: a.Err}, file, decide.MaxFile, func(r io.Reader) (err error) {
		if v, err = read(r); err != nil {
			return workload.Errorf(workload.Invalid, "%s: %w", output.FileName(file), err).Hint("%s", next)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &v, nil
}

// writeTo gives fill a buffered file, or standard output for "-". A file
// appears under its name only when it is complete.
func writeTo(a *command.App, file string, fill func(io.Writer) error) error {
	buffered := func(to io.Writer) error {
		w := bufio.NewWriter(to)
		if err := fill(w); err != nil {
			return err
		}
		return w.Flush()
	}
	if file == "-" {
		return buffered(a.Out)
	}
	prefix := "" // An error about creating the file names its path already.
	err := atomicfile.Fill(file, atomicfile.Options{Mode: 0o600}, func(f *os.File) error {
		prefix = file + ": "
		if err := buffered(f); err != nil {
			return err
		}
		return f.Chmod(0o644)
	})
	if err != nil {
		return &cli.Exit{Code: cli.ExitFailed, Err: workload.Errorf(workload.Invalid, "%s%w", prefix, err)}
	}
	return nil
}

func writeJSON(v any) func(io.Writer) error {
	return func(w io.Writer) error { return json.NewEncoder(w).Encode(v) }
}
