package slurmcmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/jobcmd"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// RunStep is the shim for a step in a container. All other shims are in package jobproc, which
// cannot call a registry.
func RunStep(args []string) int {
	if len(args) == 1 {
		if dir, ok := strings.CutPrefix(args[0], shim.StepPrefix); ok {
			return runner.Step(dir)
		}
	}
	fmt.Fprintln(os.Stderr, "error: sluice shim is called by agents")
	return cli.ExitUsage
}

// stepContainer returns the container in which a step runs, either one of the job's or its own.
func stepContainer(ctx context.Context, a *command.App, s slurm.Step, here string) (slurm.Container, error) {
	box, err := slurm.ContainerOf(a.Env)
	name, _, _ := strings.Cut(box.Image, "@")
	ofJob := box.Image
	if a.Env(slurm.VarWithin) != "" {
		box.Dir = here // The step runs in the same image.
	}
	if err != nil || len(s.Container) == 0 {
		return box, err
	}
	box, notes, err := box.With(s.Container, here)
	if err != nil {
		return box, err
	}
	for _, note := range notes {
		fmt.Fprintf(a.Err, "srun: warning: %s\n", note)
	}
	// A container with a name is begun by one step and used by later ones. Its image is
	// remembered; what a step has written into it is not.
	named := filepath.Join(a.Env("SLUICE_BATCH_DIR"), "container."+box.Name)
	if box.Name != "" && box.Image == "" {
		image, err := os.ReadFile(named)
		if err != nil {
			return box, workload.Errorf(workload.NotFound, "srun: --container-name: no step of this job has begun a container %q", box.Name).Hint("name its image too: --container-image")
		}
		box.Image = string(image)
		return box, nil
	}
	if box.Image == "" {
		return box, nil
	}
	if box.Image == name {
		box.Image = ofJob // Its digest was resolved when the job was submitted.
	} else if pinned, err := jobcmd.PinContainer(ctx, a, box.Image); err == nil {
		box.Image = pinned
	} else if kind := workload.KindOf(err); kind != workload.Denied && kind != workload.Unavailable {
		return box, err
	} // Otherwise the nodes resolve it, as a job may have neither credentials nor a network.
	if box.Name != "" {
		err = os.WriteFile(named, []byte(box.Image), 0o600)
	}
	return box, err
}
