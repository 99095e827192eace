package slurmtools

import (
	"fmt"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// slurmUnreachable holds each tool's exact prefix for the error that no server answers. Clients look
// for it to tell an outage from a job that is gone.
var slurmUnreachable = map[string]string{
	"squeue": "slurm_load_jobs error: ", "scontrol": "slurm_load_jobs error: ", "sinfo": "slurm_load_partitions: ", "sbatch": "sbatch: error: Batch job submission failed: ",
	"scancel": "scancel: error: ", "sacct": "sacct: error: ", "sacctmgr": "sacctmgr: error: ",
}

// printError prints an error as Slurm's tools do, with the tool's name once at the start of each line.
func (a *app) printError(tool string, err error) {
	kind := workload.KindOf(err)
	if head := slurmUnreachable[tool]; head != "" && (kind == workload.Unavailable || kind == workload.NotLeader) {
		fmt.Fprintf(a.err, "%sUnable to contact slurm controller (connect failure)\n", head)
	}
	for line := range strings.Lines(err.Error()) {
		line = strings.TrimRight(line, "\n")
		switch {
		case strings.HasPrefix(line, " "), line == "", strings.HasPrefix(line, "slurm_"): // Quoted lines and Slurm's own stay as they are.
		default:
			line = tool + ": error: " + strings.TrimPrefix(line, tool+": ")
		}
		fmt.Fprintln(a.err, clean(line))
	}
	if next := workload.NextOf(err); next != "" {
		fmt.Fprintf(a.err, "  next: %s\n", clean(next))
	}
}
