package simcmd

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/decision/decide/verify"
	"github.com/sluice-project/sluice/workload"
)

// maxGeneratedDevices limits the size of a generated problem, because a larger file could not be read
// back.
const maxGeneratedDevices = 1_000_000

func decideGenerateCommand(a *command.App) *cobra.Command {
	var devices, jobs int
	var seed uint64
	var shape string
	cmd := &cobra.Command{
		Use: "generate", Short: "Generate a reproducible allocation problem for testing the solver", Args: command.Arguments(),
		Example: "  sluice decide generate --devices 10000 --seed 1 --jobs 1000 --shape default > problem.json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if devices < 1 || devices > maxGeneratedDevices {
				return cli.Usagef("--devices must be 1 to %d, got %d", maxGeneratedDevices, devices)
			}
			if jobs < 0 || jobs > maxGeneratedDevices/10 {
				return cli.Usagef("--jobs must be 0 to %d, got %d", maxGeneratedDevices/10, jobs)
			}
			if !slices.Contains(solve.Shapes, shape) {
				e := cli.Usagef("--shape %q is not one of %s", shape, strings.Join(solve.Shapes, ", "))
				if near := workload.Nearest(shape, solve.Shapes); near != "" {
					return e.Hint("did you mean --shape %s?", near)
				}
				return e
			}
			p := solve.Generate(devices, jobs, shape, seed)
			return writeFileOrStdout(a, "-", func(w io.Writer) error { return decide.WriteProblem(w, &p) })
		},
	}
	f := cmd.Flags()
	f.IntVar(&devices, "devices", 10_000, "approximate number of devices")
	f.IntVar(&jobs, "jobs", 1000, "number of jobs")
	f.Uint64Var(&seed, "seed", 1, "seed of all random values")
	f.StringVar(&shape, "shape", solve.ShapeDefault, strings.Join(solve.Shapes, ", "))
	return cmd
}

func decideExportCommand(a *command.App) *cobra.Command {
	var in, format, result string
	cmd := &cobra.Command{
		Use: "export --in PROBLEM --format mps|lp", Short: "Write the linear relaxation for clp, cbc, glpk and others", Args: command.Arguments(),
		Long: "Write the linear relaxation, with its integer variables marked. The relaxation may\n" +
			"miss an unreachable target by as much as the plan does. The command therefore\n" +
			"solves the problem first, unless you give --result.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := command.RequireFlag(cmd, "in", in); err != nil {
				return err
			}
			write := map[string]func(*verify.Program, io.Writer) error{"mps": (*verify.Program).WriteMPS, "lp": (*verify.Program).WriteLP}[format]
			if write == nil {
				return cli.Usagef("--format %q is neither mps nor lp", format).Hint("sluice decide export --in %s --format mps", in)
			}
			if in == "-" && result == "-" {
				return cli.Usagef("only one of --in and --result can be standard input")
			}
			p, err := readProblem(a, in)
			if err != nil {
				return err
			}
			var r *decide.Result
			if result == "" {
				solved, _ := solve.Solve(p, nil, decide.Budget{})
				r = &solved
			} else if r, err = readResult(a, result); err != nil {
				return err
			}
			prog, err := verify.Export(p, r)
			if err != nil {
				return workload.Errorf(workload.Invalid, "%s: %w", output.FileName(cmp.Or(result, in)), err).Hint("sluice decide verify says whether the result belongs to the problem")
			}
			return writeFileOrStdout(a, "-", func(w io.Writer) error { return write(prog, w) })
		},
	}
	addProblemFlag(cmd, &in)
	cmd.Flags().StringVar(&format, "format", "mps", "mps or lp")
	cmd.Flags().StringVar(&result, "result", "", `output of "sluice decide solve" for this problem, to avoid solving it again`)
	return cmd
}
