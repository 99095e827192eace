package slurmcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/jobcmd"
	"github.com/sluice-project/sluice/proto/client"
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// AllocationVar names the environment variable in which salloc gives its command the id of the allocated job.
const AllocationVar = "SLUICE_ALLOCATION"

// salloc waits for an allocation, runs a command on this machine whose srun steps use it, and
// releases it.
func salloc(ctx context.Context, a *command.App, args []string) error {
	var noShell bool
	args = slices.DeleteFunc(slices.Clone(args), func(arg string) bool {
		noShell = noShell || arg == "--no-shell"
		kill := arg == "-K" || strings.HasPrefix(arg, "--kill-command")
		if kill {
			fmt.Fprintf(a.Err, "salloc: warning: %s: the command is not ended with its allocation\n", arg)
		}
		return kill || arg == "--no-shell" || arg == "--bell" || arg == "--no-bell"
	})
	shell := []string{"--", cmp.Or(a.Env("SHELL"), "/bin/sh")}
	s, err := slurm.ParseStep(append(args, shell...))
	if err != nil {
		return relabelAsSallocError(err)
	}
	if n := len(s.Argv) - len(shell); n > 0 { // The user gave a command, and the default shell follows it.
		s.Argv = s.Argv[:n]
	}
	c, err := a.Connect()
	if err != nil {
		return err
	}
	id, err := submitPlaceholder(ctx, a, slurm.Salloc, "interactive", s.JobOptions())
	if err != nil {
		return err
	}
	printStatus := func(format string, args ...any) {
		if !s.Quiet {
			fmt.Fprintf(a.Err, "salloc: "+format+"\n", args...)
		}
	}
	printStatus("Pending job allocation %s", id)
	printStatus("job %s queued and waiting for resources", id)
	j, err := awaitRunning(ctx, c, id, s.Patience, cli.NewToolWaitReporter(a.Err, "salloc", s.Quiet))
	if err != nil {
		cancelJob(ctx, a, c, id)
		printStatus("Job allocation %s has been revoked.", id)
		return err
	}
	printStatus("job %s has been allocated resources", id)
	printStatus("Granted job allocation %s", id)
	if noShell {
		return nil
	}
	defer func() {
		printStatus("Relinquishing job allocation %s", id)
		releaseAllocation(context.WithoutCancel(ctx), a, c, id)
	}()
	return runLocally(a, s.Argv, allocationEnv(j))
}

// relabelAsSallocError puts salloc's name into errors about the options that it shares with srun.
func relabelAsSallocError(err error) error {
	if e, ok := errors.AsType[*workload.Error](err); ok {
		e.Text = strings.Replace(e.Text, "srun: ", "salloc: ", 1)
	}
	return err
}

// releaseAllocation asks the placeholder job of salloc to exit with code 0, and cancels the job if that fails.
func releaseAllocation(ctx context.Context, a *command.App, c *client.Client, id string) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	quiet := *a
	quiet.In, quiet.InTTY = strings.NewReader(""), false
	code, err := jobcmd.Exec(ctx, &quiet, &sluicev1.JobCommand{Id: id, Argv: []string{"sh", "-c", `echo 0 > "$SLURM_TMPDIR/place"`}}, false)
	if err != nil || code != 0 {
		c.CancelJob(ctx, &sluicev1.CancelJobRequest{Id: id})
	}
}

// allocationEnv returns the variables that describe the job to a command under salloc.
func allocationEnv(j *sluicev1.Job) []string {
	var nodes []string
	gpus := map[string]int{}
	for _, d := range j.GetAttempts()[len(j.GetAttempts())-1].GetDevices() {
		node := string(workload.DeviceID(d).Node())
		gpus[node]++
		if gpus[node] == 1 {
			nodes = append(nodes, node)
		}
	}
	vars := map[string]string{"SLURM_CLUSTER_NAME": "sluice", "SLURM_JOB_PARTITION": "sluice"}
	spec, err := config.ParseJob("job", []byte(j.GetSpecYaml()))
	for name, v := range spec.Run.Env { // The order of variables does not matter.
		if strings.HasPrefix(name, "SLURM_") {
			vars[name] = v
		}
	}
	maps.Copy(vars, slurm.NodeVars(nodes))
	if err == nil {
		if parts, err := slurm.Parts(spec.Run.Env[slurm.VarParts], len(nodes), spec.Gang.PerNode); err == nil && len(parts) > 0 {
			maps.Copy(vars, slurm.PartNodes(parts, j.GetId(), nodes))
		}
	}
	vars["SLURM_JOB_ID"], vars["SLURM_JOBID"] = j.GetId(), j.GetId()
	env := []string{AllocationVar + "=" + j.GetId()}
	for name, v := range vars {
		env = append(env, name+"="+v) // The order of variables does not matter.
	}
	return env
}

// runLocally runs a command on this machine with its terminal until it ends. Ctrl-C goes to the
// command. A hang-up ends the command, and the allocation is still released.
func runLocally(a *command.App, argv, env []string) error {
	ignored := make(chan os.Signal, 4)
	signal.Notify(ignored, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGTERM, syscall.SIGHUP)
	defer signal.Stop(ignored)
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = a.In, cli.Unguarded(a.Out), cli.Unguarded(a.Err)
	cmd.Env = append(os.Environ(), env...)
	if err := cmd.Start(); err != nil {
		return workload.Errorf(workload.Invalid, "Unable to exec command %q: %w", argv[0], err)
	}
	ended := make(chan struct{})
	defer close(ended)
	go func() {
		for {
			select {
			case s := <-ignored:
				if s == syscall.SIGTERM || s == syscall.SIGHUP {
					cmd.Process.Signal(s)
				}
			case <-ended:
				return
			}
		}
	}()
	err := cmd.Wait()
	if s := cmd.ProcessState; s != nil && !s.Success() {
		code := s.ExitCode()
		if ws, ok := s.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
			code = 128 + int(ws.Signal())
		}
		return &cli.Exit{Code: code}
	}
	return err
}
