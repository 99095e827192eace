//go:build linux

package proctree

import (
	"errors"
	"fmt"
	"os/exec"
	"syscall"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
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

func TestASignalToAGroupReachesItsLeaderUnlessThatIgnoresIt(t *testing.T) {
	// The child takes the signal although its parent ignores it, and the parent then ends by itself.
	const protective = `trap "" TERM; (trap - TERM; exec sh -c 'echo; exec sleep 600'); exit 7`
	for script, want := range map[string]string{"echo; exec sleep 600": "signal: terminated", protective: "exit status 7"} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		out, err := cmd.StdoutPipe()
		expect.NoError(t, errors.Join(err, cmd.Start()))
		_, err = out.Read(make([]byte, 1))
		expect.NoError(t, err)
		Read().SignalGroup(cmd.Process.Pid, syscall.SIGTERM)
		expect.Equal(t, "the end of "+script, fmt.Sprint(cmd.Wait()), want)
	}
}
