package jobproc

import (
	"slices"
	"testing"
)

func TestOnlyTheAgentsCallMakesAShim(t *testing.T) {
	for _, c := range []struct {
		args []string
		dir  string
		ok   bool
	}{
		{[]string{"/usr/bin/sluice", "shim", "/runs/m0"}, "/runs/m0", true},
		{[]string{"/usr/bin/sbatch", "shim", "/runs/m0"}, "", false},
		{[]string{"sluice", "shim"}, "", false},
		{[]string{"sluice", "agent", "shim"}, "", false},
	} {
		if dir, ok := shimOf(c.args); dir != c.dir || ok != c.ok {
			t.Errorf("%q: %q, %v", c.args, dir, ok)
		}
	}
}

func TestOnlyTheAgentsCallKeepsAScript(t *testing.T) {
	for _, c := range []struct {
		args, script []string
		ok           bool
	}{
		{[]string{"sluice", "slurm", "batch", "--", "--", "a"}, []string{"--", "a"}, true},
		{[]string{"sluice", "slurm", "batch"}, nil, true},
		{[]string{"/usr/bin/sbatch", "slurm", "batch", "a"}, nil, false},
		{[]string{"sluice", "slurm", "sbatch"}, nil, false},
	} {
		if script, ok := scriptOf(c.args); !slices.Equal(script, c.script) || ok != c.ok {
			t.Errorf("%q: %q, %v", c.args, script, ok)
		}
	}
}
