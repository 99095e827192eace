//go:build linux

package proctree

import (
	"syscall"
	"testing"
)

func TestAScriptThatIgnoresASignalProtectsItsToolsAndForks(t *testing.T) {
	script := Process{name: "bash", ignored: term}
	for name, c := range map[string]struct {
		parent, child Process
		want          bool
	}{
		"a tool":                   {script, program("sbatch", 1, term), true},
		"a fork":                   {script, script, true},
		"a fork with its own trap": {script, program("bash", 1, term), false},
		"srun":                     {script, program("srun", 1, term), false},
		"salloc":                   {script, program("salloc", 1, term), false},
		"another program":          {script, Process{name: "python", ignored: term}, false},
		"a tool of another script": {program("bash", 1, 0), program("sbatch", 1, term), false},
	} {
		if got := lineOf(c.parent, c.child).inheritsIgnoring(noPID+2, syscall.SIGTERM); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
