package batch

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-project/sluice/test/wait"
)

// A signal from outside goes to the steps, to one of them, to the script or to all, once to
// each, and its sender hears how many it has reached.
func TestSignalFromOutside(t *testing.T) {
	env, dir, end := lone(t, "#!/bin/sh\ntrap 'echo script >> \"$SLUICE_BATCH_DIR/heard\"' USR1\n: > \"$SLUICE_BATCH_DIR/ready\"\nwhile [ ! -e \"$SLUICE_BATCH_DIR/over\" ]; do sleep 0.02; done\n", soon)
	heard := filepath.Join(dir, "heard")
	file := func(name string) string { return filepath.Join(dir, name) }
	exists := func(name string) bool { _, err := os.Stat(file(name)); return err == nil }
	until := func(what string, ok func() bool) {
		t.Helper()
		wait.Until(t, what, func() (bool, string) {
			text, _ := os.ReadFile(heard)
			return ok(), "heard\n" + string(text)
		}, wait.Within(soon))
	}
	steps := make(chan int, 2)
	for _, name := range []string{"a", "b"} {
		go func() {
			step := Launch{Argv: []string{"sh", "-c", "trap 'echo " + name + " >> " + heard + "' USR1; : > " + file(name) + "$SLURM_PROCID; while [ ! -e " + file("over") + " ]; do sleep 0.02; done"},
				Env: []string{"PATH=" + os.Getenv("PATH")}, Dir: "/", Tasks: 2}
			var out, tell bytes.Buffer
			code, _ := Step(env, step, false, streams(&out, &out), &tell, nil)
			steps <- code
		}()
		until("step "+name+" is up", func() bool { return exists(name+"0") && exists(name+"1") })
	}
	until("the script is up", func() bool { return exists("ready") })
	caller := func(name string) string {
		return map[string]string{"SLURM_NODEID": "0", "SLUICE_PROGRESS": file("progress")}[name]
	}
	for _, tt := range []struct {
		scope   string
		step    int
		reached int
		heard   string // sorted by who
	}{
		{ToSteps, -1, 4, "aabb"}, {ToSteps, 1, 2, "bb"}, {ToScript, -1, 1, "s"}, {ToAll, -1, 5, "aabbs"},
	} {
		os.Remove(heard)
		reached, err := Signal(caller, tt.scope, tt.step, syscall.SIGUSR1)
		if err != nil || reached != tt.reached {
			t.Errorf("%s %d: reached %d, %v, want %d", tt.scope, tt.step, reached, err, tt.reached)
		}
		until(tt.scope+" was heard", func() bool {
			said, _ := os.ReadFile(heard)
			return len(strings.Fields(string(said))) >= len(tt.heard)
		})
		said, _ := os.ReadFile(heard)
		got := ""
		for _, who := range []string{"a", "b", "script"} {
			for _, word := range strings.Fields(string(said)) {
				if word == who {
					got += who[:1]
				}
			}
		}
		if got != tt.heard {
			t.Errorf("%s %d: heard by %q, want %q", tt.scope, tt.step, got, tt.heard)
		}
	}
	if _, err := Signal(caller, ToSteps, 7, syscall.SIGUSR1); err == nil || !strings.Contains(err.Error(), "no step 7") {
		t.Errorf("a step that is not there: %v", err)
	}
	if n, err := Signal(func(string) string { return "1" }, ToSteps, -1, syscall.SIGUSR1); n != 0 || err != nil {
		t.Errorf("another node: %d, %v", n, err)
	}
	// Without a signal a step is asked to end.
	if n, err := Signal(caller, ToSteps, 0, 0); n != 2 || err != nil {
		t.Errorf("the end of a step: %d, %v", n, err)
	}
	if code := <-steps; code != 128+int(syscall.SIGTERM) {
		t.Errorf("the step ends with %d", code)
	}
	if err := os.WriteFile(file("over"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	<-steps
	if code := <-end; code != 0 {
		t.Errorf("the job ends with %d", code)
	}
}

func TestOrderIsReadAsItIsCalled(t *testing.T) {
	if scope, step, sig, err := ParseSignalArgs([]string{"steps", "-1", "10"}); scope != "steps" || step != -1 || sig != syscall.SIGUSR1 || err != nil {
		t.Errorf("%s %d %d %v", scope, step, sig, err)
	}
	for _, bad := range [][]string{nil, {"steps", "x", "10"}, {"steps", "1", "USR1"}} {
		if _, _, _, err := ParseSignalArgs(bad); err == nil {
			t.Errorf("%q is an order", bad)
		}
	}
}
