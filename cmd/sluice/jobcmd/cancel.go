package jobcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

func cancelCommand(a *command.App) *cobra.Command {
	var yes bool
	cmd := &cobra.Command{
		Use:     "cancel JOB...",
		Aliases: []string{"rm"},
		Short:   "Cancel jobs; asks before it cancels several",
		Args: func(cmd *cobra.Command, args []string) error {
			return command.Arguments("JOB")(cmd, args[:min(len(args), 1)])
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 && !yes {
				if err := a.Confirm(cmd.Context(), fmt.Sprintf("Cancel %d jobs?", len(args))); err != nil {
					return err
				}
			}
			return cancel(cmd.Context(), a, args)
		},
	}
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask")
	return cmd
}

func cancel(ctx context.Context, a *command.App, ids []string) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	for _, id := range ids {
		j, err := c.CancelJob(ctx, &sluicev1.CancelJobRequest{Id: id})
		if err != nil {
			return err
		}
		if err := output.ShowOne(&a.Printer, j, (*sluicev1.Job).GetId, func(j *sluicev1.Job) {
			if phase := workload.Phase(j.GetPhase()); phase.Final() {
				fmt.Fprintf(a.Out, "job %s %s\n", j.GetId(), phase)
			} else {
				fmt.Fprintf(a.Out, "job %s is stopping\n", j.GetId())
			}
		}); err != nil {
			return err
		}
	}
	return nil
}
