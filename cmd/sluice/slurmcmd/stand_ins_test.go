package slurmcmd

import (
	"maps"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/workload/slurm"
)

// What a job finds last on its PATH is what the program answers to.
func TestStandInsAreAnswered(t *testing.T) {
	if names := slices.Sorted(maps.Keys(StandIns)); !slices.Equal(names, slurm.StandIns) {
		t.Errorf("%q are answered, and %q stand in", names, slurm.StandIns)
	}
}
