package slurmcmd

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
)

// forwardedSignals maps the signals that an srun outside a job forwards to their names.
var forwardedSignals = map[os.Signal]string{syscall.SIGUSR1: "USR1", syscall.SIGUSR2: "USR2"}

// ForwardSignals forwards this process's signals to the tasks of a job until stop is called.
func ForwardSignals(ctx context.Context, a *command.App, c *client.Client, id string) (stop func()) {
	got := make(chan os.Signal, 8)
	signal.Notify(got, syscall.SIGUSR1, syscall.SIGUSR2)
	go func() {
		for s := range got {
			resp, err := c.SignalJob(ctx, &sluicev1.SignalJobRequest{Id: id, Signal: forwardedSignals[s]})
			if err == nil && resp.GetReached() == 0 {
				err = fmt.Errorf("no task of job %s runs", id)
			}
			if err != nil && ctx.Err() == nil {
				fmt.Fprintf(a.Err, "srun: warning: SIG%s has reached nobody: %v\n", forwardedSignals[s], err)
			}
		}
	}()
	return func() { signal.Stop(got); close(got) }
}
