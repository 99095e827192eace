package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
)

func logsVerb(a *app) *cobra.Command {
	req := &sluicev1.JobLogsRequest{}
	cmd := &cobra.Command{
		Use:   "logs JOB",
		Short: "Print a job's output",
		Args:  arguments("JOB"),
		RunE: func(cmd *cobra.Command, args []string) error {
			req.Id = args[0]
			return a.logs(cmd.Context(), req)
		},
	}
	cmd.Flags().BoolVarP(&req.Follow, "follow", "f", false, "follow the log until the job ends")
	cmd.Flags().Int64Var(&req.Offset, "offset", 0, "start at this byte")
	cmd.Flags().Int32Var(&req.Attempt, "attempt", 0, "attempt number; 0 = the newest")
	cmd.Flags().BoolVar(&req.Progress, "progress", false, "the job's reported steps, losses and checkpoints, thinned out")
	return cmd
}

// logs copies the stream to standard output: to a file or pipe as it is, to a
// terminal without control characters. With -f it goes on at the same byte when
// a server fails.
func (a *app) logs(ctx context.Context, req *sluicev1.JobLogsRequest) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	if !req.GetFollow() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, a.remote.Timeout)
		defer cancel()
	}
	var out io.Writer = a.out
	if a.outTTY {
		out = &neutral{w: a.out}
	}
	return c.ReadLog(ctx, req, func(chunk *sluicev1.JobLogsResponse) (err error) {
		if !a.forPeople() {
			_, err = a.out.Write(append(wire.JSON(chunk), '\n'))
			return err
		}
		if left := chunk.GetOffset() - req.GetOffset(); left > 0 && len(chunk.GetData()) > 0 {
			fmt.Fprintf(a.err, "[%d bytes of the log were not kept]\n", left)
		}
		_, err = out.Write(chunk.GetData())
		return err
	})
}
