package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/sluice-project/sluice/cmd/sluice/cli"
	"github.com/sluice-project/sluice/cmd/sluice/slurmtools"
	"github.com/sluice-project/sluice/workload/slurm"
)

// interactiveTools are those of Slurm's commands that need more than package slurmtools has.
// The others are there, where they start quickly.
var interactiveTools = map[string]func(*app, context.Context, []string) error{"srun": (*app).srun, "salloc": (*app).salloc}

// slurmTool is the tool as which this program was called, or "".
func slurmTool(argv0 string) string {
	if name := filepath.Base(argv0); slurmtools.Has(name) || interactiveTools[name] != nil || slurmMissing[name] != nil {
		return name
	}
	return ""
}

func slurmVerb(a *app) *cobra.Command {
	cmd := noun("slurm", "Slurm's commands: "+strings.Join(slurm.Tools, ", "))
	cmd.Long = "Slurm's commands, for scripts and habits: sluice slurm sbatch job.sh. A symbolic\n" +
		"link of the command's name to this program does the same. Servers are found by\n" +
		"SLUICE_ADDR, SLUICE_CACERT and SLUICE_TOKEN or the context file."
	for _, name := range slurm.Tools {
		cmd.AddCommand(&cobra.Command{Use: name, Short: "As Slurm's " + name, DisableFlagParsing: true,
			RunE: func(cmd *cobra.Command, args []string) error { return a.slurm(cmd.Context(), name, args) }})
	}
	cmd.AddCommand(&cobra.Command{Use: "image IMAGE", Hidden: true, Args: arguments("IMAGE"), RunE: func(cmd *cobra.Command, args []string) error { // for sluice-slurm
		pinned, err := a.pinContainer(cmd.Context(), args[0])
		if err == nil {
			fmt.Fprintln(a.out, pinned)
		}
		return err
	}})
	for _, name := range slices.Sorted(maps.Keys(slurmMissing)) {
		cmd.AddCommand(&cobra.Command{Use: name, Hidden: true, DisableFlagParsing: true,
			RunE: func(cmd *cobra.Command, args []string) error { return slurmMissing[name](a, cmd.Context(), args) }})
	}
	return cmd
}

// slurm runs one tool.
func (a *app) slurm(ctx context.Context, name string, args []string) error {
	a.remote.Timeout = cli.DefaultTimeout
	a.view.format, a.view.color = "table", "auto"
	w := a.world()
	if run := interactiveTools[name]; run != nil {
		w.Other = func(ctx context.Context, args []string) error { return run(a, ctx, args) }
	}
	if code := slurmtools.Run(ctx, w, name, args); code != 0 {
		return &cli.Exit{Code: code}
	}
	return nil
}

// world is what package slurmtools sees of ours.
func (a *app) world() slurmtools.World {
	return slurmtools.World{In: a.in, Out: a.out, Err: a.err, InTTY: a.inTTY, Env: a.env, Now: a.now, Version: buildVersion(), Connect: a.connect, Pin: a.pinContainer}
}

func (a *app) slurmInput(file string, script []byte, options, args []string) (slurm.Input, error) {
	return slurmtools.Input(a.world(), file, script, options, args)
}

// submitSlurm hands a compiled script in and returns the ids: one, or one for each index of
// its array.
func (a *app) submitSlurm(ctx context.Context, j slurm.Job) ([]string, error) {
	return slurmtools.Submit(ctx, a.world(), j)
}

func cmpOr(a, b string) string { return cmp.Or(a, b) }
