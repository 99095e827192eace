package slurmcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/jobcmd"
	"github.com/sluice-project/sluice/cmd/sluice/slurmtools"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload/slurm"
)

// firstInputTimeout is how long srun waits for a pipe's first byte. The pipes of ssh and many other
// programs stay open and never deliver one.
const firstInputTimeout = 3 * time.Second

// singleStepScript is the script of a job that runs one step of srun without input.
const singleStepScript = "#!/bin/sh\nexec srun --quiet \"$@\"\n"

// waitReadable waits until f has data or has ended, and reports whether that happened within the timeout.
func waitReadable(f *os.File, timeout time.Duration) bool {
	for end := time.Now().Add(timeout); ; {
		left := time.Until(end)
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLIN}}, int(max(left, 0).Milliseconds()))
		if n > 0 || (err != nil && !errors.Is(err, unix.EINTR)) {
			return true
		}
		if left <= 0 {
			return false
		}
	}
}

// srunOutsideJob implements srun outside a job. A step that needs a terminal or input is run from
// here, in a job that waits for it. Any other step becomes a job of its own, which survives a
// server's outage and whose output is kept.
func srunOutsideJob(ctx context.Context, a *command.App, s slurm.Step) error {
	if inAllocation(a) {
		s.Job = a.Env("SLURM_JOB_ID")
		return runStepInJob(ctx, a, s)
	}
	reads, err := hasStreamedInput(a, s.Input)
	if err != nil {
		return err
	}
	if (s.PTY || reads) && !s.TestOnly {
		return runInPlaceholderJob(ctx, a, s)
	}
	return runStepAsJob(ctx, a, s)
}

// runStepAsJob submits a job that runs only this step, prints its output, and returns its exit code as an error if not
// 0.
func runStepAsJob(ctx context.Context, a *command.App, s slurm.Step) error {
	options := s.JobOptions()
	if s.TestOnly {
		options = append([]string{"--test-only"}, options...)
	}
	in, err := jobcmd.SlurmInput(a, s.Name, []byte(singleStepScript), options, s.Inner())
	if err != nil {
		return err
	}
	in.Tool = slurm.Srun
	j, err := slurm.Compile(in)
	if err != nil {
		return err
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	if j.Spec.Run.Env[slurm.VarOutput] == "" {
		j.Spec.Run.Env[slurm.VarOutput] = os.DevNull // The job's log is printed by this process, so no file is needed.
	}
	j.Spec.Run.Env[slurm.VarOutside] = "1"
	if s.TestOnly {
		return slurmtools.Test(ctx, jobcmd.SlurmWorld(a), j)
	}
	ids, err := jobcmd.SubmitSlurm(ctx, a, j)
	if err != nil {
		return err
	}
	if !s.Quiet {
		fmt.Fprintf(a.Err, "srun: job %s queued and waiting for resources\n", ids[0])
	}
	defer ForwardSignals(ctx, a, c, ids[0])()
	waits := cli.NewToolWaitReporter(a.Err, "srun", s.Quiet)
	if s.Patience > 0 {
		if _, err := awaitRunning(ctx, c, ids[0], s.Patience, waits); err != nil && ctx.Err() == nil {
			cancelJob(ctx, a, c, ids[0])
			return err
		}
	}
	var ended *sluicev1.Job
	if err = followLogs(ctx, a, c, ids[0], waits); err == nil {
		ended, err = cli.Await(ctx, c, ids[0], cli.JobGone, waits)
	}
	switch {
	case err == nil && cli.JobExitCode(ended) != 0:
		return &cli.Exit{Code: cli.JobExitCode(ended)}
	case err == nil || ctx.Err() == nil:
		return err
	}
	cancelJob(ctx, a, c, ids[0]) // Interrupting srun with Ctrl-C cancels its job.
	return ctx.Err()
}

// cancelJob cancels the job of a caller who has stopped waiting.
func cancelJob(ctx context.Context, a *command.App, c *client.Client, id string) {
	c.CancelJob(context.WithoutCancel(ctx), &sluicev1.CancelJobRequest{Id: id})
}

// followLogs waits until a job has started and shows its output until it ends. A job that ends
// before it starts has no output.
func followLogs(ctx context.Context, a *command.App, c *client.Client, id string, waits *cli.WaitReporter) error {
	j, err := cli.Await(ctx, c, id, startedOrGone, waits)
	if err != nil || !cli.JobStarted(j) {
		return err
	}
	return jobcmd.CopyLogs(ctx, a, &sluicev1.JobLogsRequest{Id: id, Follow: true})
}
