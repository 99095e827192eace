package jobcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func waitCommand(a *command.App) *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "wait JOB",
		Short: "Wait until a job has ended; exits with the job's own exit code",
		Args:  command.Arguments("JOB"),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			if limit > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, limit)
				defer cancel()
			}
			return wait(ctx, a, args[0], limit)
		},
	}
	command.DurationVar(cmd.Flags(), &limit, "for", 0, "longest wait; 0 = as long as it takes")
	return cmd
}

func wait(ctx context.Context, a *command.App, id string, limit time.Duration) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	ended, err := cli.Await(ctx, c, id)
	if err != nil {
		if limit > 0 && ctx.Err() == context.DeadlineExceeded {
			return workload.Errorf(workload.Unavailable, "job %s has not ended within %s", id, limit).Hint("it keeps running; sluice job wait %s", id)
		}
		if errors.Is(err, context.Canceled) {
			fmt.Fprintf(a.Err, "job %s goes on; sluice job wait %s\n", id, id)
		}
		return err
	}
	if a.HumanReadable() {
		fmt.Fprintf(a.Err, "job %s %s, exit code %d\n", ended.GetId(), ended.GetPhase(), ended.GetExitCode())
	} else if err := output.ShowOne(&a.Printer, ended, (*sluicev1.Job).GetId, nil); err != nil {
		return err
	}
	if code := cli.JobExitCode(ended); code != 0 {
		return &cli.Exit{Code: code}
	}
	return nil
}
