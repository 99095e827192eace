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
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/atomicfile"
)

// DecideCommand returns the command `sluice decide`, which solves allocation problems from files.
func DecideCommand(a *command.App) *cobra.Command {
	return command.Noun("decide", "Solve, prove and export allocation problems from files", decideSolveCommand(a), decideVerifyCommand(a), decideExportCommand(a), decideGenerateCommand(a))
}

// maxIssues is the largest number of validation errors that one message lists for a problem file.
const maxIssues = 10

const fileFormatDocPath = "scheduler/decision/decide/FILES.md"

// addProblemFlag registers --in, the problem file that every `sluice decide` command except generate reads.
func addProblemFlag(cmd *cobra.Command, in *string) {
	cmd.Flags().StringVar(in, "in", "", "JSON file with the allocation problem; - for standard input")
}

// readProblem reads and validates a problem; the error names every defect up to
// maxIssues.
func readProblem(a *command.App, file string) (*decide.Problem, error) {
	p, err := readSolverFile(a, file, decide.ReadProblem, fileFormatDocPath+" lists every field with its unit")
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
	return nil, e.Hint("%s lists every field with its range", fileFormatDocPath)
}

func readResult(a *command.App, file string) (*decide.Result, error) {
	return readSolverFile(a, file, decide.ReadResult, "sluice decide solve --in PROBLEM --out FILE writes a result")
}

// readSolverFile decodes an allocation problem or its result from a file, or from standard input for "-".
func readSolverFile[T any](a *command.App, file string, decode func(io.Reader) (T, error), malformedHint string) (*T, error) {
	var v T
	err := cli.Stream(cli.Stdin{In: a.In, TTY: a.InTTY, Prompt: a.Err}, file, decide.MaxFile, func(r io.Reader) (err error) {
		if v, err = decode(r); err != nil {
			return workload.Errorf(workload.Invalid, "%s: %w", output.FileName(file), err).Hint("%s", malformedHint)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &v, nil
}

// writeFileOrStdout calls write with a buffered writer for the file, or for standard output if file is "-". The
// file appears under its name only when it is complete.
func writeFileOrStdout(a *command.App, file string, write func(io.Writer) error) error {
	buffered := func(to io.Writer) error {
		w := bufio.NewWriter(to)
		if err := write(w); err != nil {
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
