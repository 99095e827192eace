package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func waitVerb(a *app) *cobra.Command {
	var limit time.Duration
	cmd := &cobra.Command{
		Use:   "wait JOB",
		Short: "Wait until a job has ended; exits with the job's own exit code",
		Args:  arguments("JOB"),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			if limit > 0 {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, limit)
				defer cancel()
			}
			return a.wait(ctx, args[0], limit)
		},
	}
	spanVar(cmd.Flags(), &limit, "for", 0, "longest wait; 0 = as long as it takes")
	return cmd
}

// errEnough ends repeat: what was waited for is there.
var errEnough = errors.New("enough")

func (a *app) wait(ctx context.Context, id string, limit time.Duration) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	ended, err := cli.Await(ctx, c, id)
	if err != nil {
		if limit > 0 && ctx.Err() == context.DeadlineExceeded {
			return workload.Errorf(workload.Unavailable, "job %s has not ended within %s", id, limit).Hint("it keeps running; sluice job wait %s", id)
		}
		if errors.Is(err, context.Canceled) {
			fmt.Fprintf(a.err, "job %s goes on; sluice job wait %s\n", id, id)
		}
		return err
	}
	if a.forPeople() {
		fmt.Fprintf(a.err, "job %s %s, exit code %d\n", ended.GetId(), ended.GetPhase(), ended.GetExitCode())
	} else if err := showOne(a, ended, (*sluicev1.Job).GetId, nil); err != nil {
		return err
	}
	if code := cli.JobExitCode(ended); code != 0 {
		return &cli.Exit{Code: code}
	}
	return nil
}
