package jobcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/output"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
)

func logsCommand(a *command.App) *cobra.Command {
	req := &sluicev1.JobLogsRequest{}
	cmd := &cobra.Command{
		Use:   "logs JOB",
		Short: "Print a job's output",
		Args:  command.Arguments("JOB"),
		RunE: func(cmd *cobra.Command, args []string) error {
			req.Id = args[0]
			return CopyLogs(cmd.Context(), a, req)
		},
	}
	cmd.Flags().BoolVarP(&req.Follow, "follow", "f", false, "follow the log until the job ends")
	cmd.Flags().Int64Var(&req.Offset, "offset", 0, "start at this byte")
	cmd.Flags().Int32Var(&req.Attempt, "attempt", 0, "attempt number; 0 = the newest")
	cmd.Flags().BoolVar(&req.Progress, "progress", false, "the job's reported steps, losses and checkpoints, thinned out")
	return cmd
}

// CopyLogs copies a job's log to standard output. On a terminal it removes control characters.
// With -f it resumes at the same byte when a server fails.
func CopyLogs(ctx context.Context, a *command.App, req *sluicev1.JobLogsRequest) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	if !req.GetFollow() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, a.Remote.Timeout)
		defer cancel()
	}
	var out io.Writer = a.Out
	if a.OutTTY {
		out = &output.SafeWriter{W: a.Out}
	}
	return c.ReadLog(ctx, req, func(chunk *sluicev1.JobLogsResponse) (err error) {
		if !a.HumanReadable() {
			_, err = a.Out.Write(append(wire.JSON(chunk), '\n'))
			return err
		}
		if left := chunk.GetOffset() - req.GetOffset(); left > 0 && len(chunk.GetData()) > 0 {
			fmt.Fprintf(a.Err, "[%d bytes of the log were not kept]\n", left)
		}
		_, err = out.Write(chunk.GetData())
		return err
	})
}
