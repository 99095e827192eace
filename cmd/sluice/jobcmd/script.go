package jobcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"github.com/sluice-project/sluice/agent/runner/oci"
	"github.com/sluice-project/sluice/cmd/sluice/command"
	"github.com/sluice-project/sluice/cmd/sluice/release"
	"github.com/sluice-project/sluice/cmd/sluice/slurmtools"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/slurm"
)

// submitScript is sluice job submit with a batch script.
func submitScript(ctx context.Context, a *command.App, file string, script []byte, args []string, o submitOptions) error {
	in, err := SlurmInput(a, file, script, nil, args)
	if err != nil {
		return err
	}
	in.Command = slurmtools.Path(World(a), file)
	j, err := slurm.Compile(in)
	if err != nil {
		return err
	}
	if o.dryRun {
		if a.ForPeople() {
			slurmtools.Warn(World(a), j)
		}
		raw, err := json.Marshal(j)
		if err != nil {
			return err
		}
		return a.ShowJSON(raw)
	}
	ids, err := SubmitSlurm(ctx, a, j)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if a.ForPeople() {
			fmt.Fprintln(a.Out, id)
		} else if err := a.ShowJSON(fmt.Appendf(nil, `{"id":%q}`, id)); err != nil {
			return err
		}
	}
	if len(ids) == 1 && (o.waitPlaced || a.ForPeople() && a.OutTTY && a.ErrTTY && !o.detach) {
		c, err := a.Connect()
		if err != nil {
			return err
		}
		return followPlacement(ctx, a, c, ids[0], o.waitPlaced)
	}
	return nil
}

// World is what package slurmtools sees of ours.
func World(a *command.App) slurmtools.World {
	return slurmtools.World{In: a.In, Out: a.Out, Err: a.Err, InTTY: a.InTTY, Env: a.Env, Now: a.Now, Version: release.Version(), Connect: a.Connect, Pin: func(ctx context.Context, image string) (string, error) { return PinContainer(ctx, a, image) }}
}

func SlurmInput(a *command.App, file string, script []byte, options, args []string) (slurm.Input, error) {
	return slurmtools.Input(World(a), file, script, options, args)
}

// SubmitSlurm hands a compiled script in and returns the ids: one, or one for each index of
// its array.
func SubmitSlurm(ctx context.Context, a *command.App, j slurm.Job) ([]string, error) {
	return slurmtools.Submit(ctx, World(a), j)
}

// PinContainer finds what the tag of --container-image names now: all of a job's tasks are to
// run the same.
func PinContainer(ctx context.Context, a *command.App, image string) (string, error) {
	pinned, err := oci.Login{}.Resolve(ctx, image)
	if err != nil {
		return "", workload.Errorf(workload.KindOf(err), "--container-image: %w", err).Hint("%s", cmp.Or(workload.NextOf(err), "or name the digest, NAME@sha256:..."))
	}
	return pinned, nil
}
