package simcmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/decision/decide/solve"
	"github.com/sluice-project/sluice/scheduler/decision/decide/verify"
	"github.com/sluice-project/sluice/workload"
)

func decideSolveCommand(a *command.App) *cobra.Command {
	var in, out string
	var budget int64
	cmd := &cobra.Command{
		Use: "solve --in PROBLEM [--out RESULT]", Short: "Solve an allocation problem, and prove how close the plan is to the optimum", Args: command.Arguments(),
		Example: "  sluice decide solve --in problem.json --out result.json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := command.RequireFlag(cmd, "in", in); err != nil {
				return err
			}
			if budget < 0 {
				return cli.Usagef("--budget must be 0 (default) or more units of work, got %d", budget)
			}
			p, err := readProblem(a, in)
			if err != nil {
				return err
			}
			r, _ := solve.Solve(p, nil, solve.BudgetOf(budget))
			r.Work = decide.Budget{}
			if err := writeFileOrStdout(a, out, writeJSON(r)); err != nil {
				return err
			}
			if out != "-" {
				fmt.Fprintln(a.Out, summarizeResult(&r))
			}
			return nil
		},
	}
	addProblemFlag(cmd, &in)
	cmd.Flags().StringVar(&out, "out", "-", "file to write the result to")
	cmd.Flags().Int64Var(&budget, "budget", 0, "maximum solver effort, in units of work; 0 = the default")
	return cmd
}

func decideVerifyCommand(a *command.App) *cobra.Command {
	var in, result string
	cmd := &cobra.Command{
		Use: "verify --in PROBLEM --result RESULT", Short: "Check a solver's result against its problem, independently of the solver", Args: command.Arguments(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := command.RequireFlag(cmd, "in", in); err != nil {
				return err
			}
			if err := command.RequireFlag(cmd, "result", result); err != nil {
				return err
			}
			if in == "-" && result == "-" {
				return cli.Usagef("only one of --in and --result can be standard input")
			}
			p, err := readProblem(a, in)
			if err != nil {
				return err
			}
			r, err := readResult(a, result)
			if err != nil {
				return err
			}
			if err := verify.Verify(p, r); err != nil {
				return workload.Errorf(workload.Invalid, "%s: refused: %w", output.FileName(result), err).Hint("do not use this plan; sluice decide solve --in %s makes a valid one", in)
			}
			fmt.Fprintln(a.Out, "holds: "+summarizeResult(r))
			return nil
		},
	}
	addProblemFlag(cmd, &in)
	cmd.Flags().StringVar(&result, "result", "", "the output of solve; - for standard input")
	return cmd
}

// summarizeResult describes a result in one line.
func summarizeResult(r *decide.Result) string {
	return fmt.Sprintf("%s, objective %d micro/h, bound %d micro/h, gap %.4f %%, %d moves, %d preemptions", r.Stage,
		r.ObjectiveMicroPerHour, r.BoundMicroPerHour, float64(r.GapPPM)/10_000, r.Moves, r.Preemptions)
}
