package slurmcmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/agent/device/nvml"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/jobcmd"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// RunStep implements `sluice shim` for a step that runs in a container, and returns its exit code. The other uses
// of `sluice shim` are in package jobproc, which cannot call an image registry.
func RunStep(args []string) int {
	if len(args) == 1 {
		if dir, ok := strings.CutPrefix(args[0], shim.StepPrefix); ok {
			return runner.Step(dir, nvml.Host{}.Files)
		}
	}
	fmt.Fprintln(os.Stderr, "error: sluice shim is called by agents")
	return cli.ExitUsage
}

// resolveStepContainer returns the container in which a step runs, either one of the job's or its own.
func resolveStepContainer(ctx context.Context, a *command.App, s slurm.Step, workDir string) (slurm.Container, error) {
	box, err := slurm.ContainerOf(a.Env)
	name, _, _ := strings.Cut(box.Image, "@")
	jobImage := box.Image
	if a.Env(slurm.VarWithin) != "" {
		box.Dir = workDir // The step runs in the same image.
	}
	if err != nil || len(s.Container) == 0 {
		return box, err
	}
	box, notes, err := box.With(s.Container, workDir)
	if err != nil {
		return box, err
	}
	for _, note := range notes {
		fmt.Fprintf(a.Err, "srun: warning: %s\n", note)
	}
	// Later steps can refer to a container by the name that an earlier step gave it. Only its image
	// is remembered, not the files that a step has written in it.
	imageFile := filepath.Join(a.Env("SLUICE_BATCH_DIR"), "container."+box.Name)
	if box.Name != "" && box.Image == "" {
		image, err := os.ReadFile(imageFile)
		if err != nil {
			return box, workload.Errorf(workload.NotFound, "srun: --container-name: no step of this job has started a container named %q", box.Name).Hint("name its image too: --container-image")
		}
		box.Image = string(image)
		return box, nil
	}
	if box.Image == "" {
		return box, nil
	}
	if box.Image == name {
		box.Image = jobImage // Its digest was resolved when the job was submitted.
	} else if pinned, err := jobcmd.PinContainer(ctx, a, box.Image); err == nil {
		box.Image = pinned
	} else if kind := workload.KindOf(err); kind != workload.Denied && kind != workload.Unavailable {
		return box, err
	} // Otherwise the nodes resolve it, as a job may have neither credentials nor a network.
	if box.Name != "" {
		err = os.WriteFile(imageFile, []byte(box.Image), 0o600)
	}
	return box, err
}
