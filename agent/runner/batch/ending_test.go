package batch

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// soon is below what every task here would last by itself.
const soon = 30 * time.Second

// lone runs a script as a job of one node. Its steps are called with env.
func lone(t *testing.T, script string, killWait time.Duration) (env func(string) string, dir string, end <-chan int) {
	t.Helper()
	vars := append([]string{"SLURM_JOB_NODELIST=n1"}, environment(t, 0, "23988", "", script)...)
	for _, kv := range vars {
		if file, ok := strings.CutPrefix(kv, "SLUICE_PROGRESS="); ok {
			dir = filepath.Dir(file)
		}
	}
	ended := make(chan int, 1)
	go func() {
		code, err := Run(t.Context(), Config{Env: vars, Self: "/bin/true", Out: &buffer{}, KillWait: killWait})
		if err != nil {
			t.Error(err)
		}
		ended <- code
	}()
	await(t, dir)
	return func(name string) string { return map[string]string{dirVar: dir}[name] }, dir, ended
}

// await returns once the keeper of a run's directory answers.
func await(t *testing.T, dir string) {
	t.Helper()
	wait.Until(t, "the keeper answers", func() error {
		l, err := dialSocket(dir)
		if err == nil {
			l.conn.Close()
		}
		return err
	}, wait.Within(soon))
}

// A step whose task has gone ends as srun was told, and not with the slowest task.
func TestStepEndsWithItsTask(t *testing.T) {
	env, dir, end := lone(t, "#!/bin/sh\nwhile [ ! -e \"$SLUICE_BATCH_DIR/over\" ]; do sleep 0.02; done\n", 50*time.Millisecond)
	for _, tt := range []struct {
		name, ends, others string
		step               Launch
		code               int
		says               string
	}{
		{"-K, a failure", "exit 9", "READY; exec sleep 60", Launch{KillBad: true}, 143, "Terminating StepId=7."},
		{"-K, deaf to SIGTERM", "exit 9", "trap '' TERM; READY; sleep 60 & wait; wait", Launch{KillBad: true}, 137, "Terminating StepId=7."},
		{"--wait, an end", "exit 0", "READY; exec sleep 60", Launch{Wait: 50 * time.Millisecond}, 137, "First task exited 0s ago"},
		{"-K, no failure", "exit 0", "READY; sleep 0.1", Launch{KillBad: true}, 0, ""},
		{"--wait, all in time", "exit 3", "READY; sleep 0.1", Launch{Wait: time.Minute}, 3, "srun: error: n1: task 1: Exited with exit code 3\n"},
		{"neither", "exit 3", "READY; sleep 0.1", Launch{}, 3, "srun: error: n1: task 1: Exited with exit code 3\n"},
	} {
		// The one that ends waits until the other is there and can hear.
		up := filepath.Join(t.TempDir(), "up")
		tt.step.Argv = []string{"sh", "-c", "if [ $SLURM_PROCID = 0 ]; then " + strings.ReplaceAll(tt.others, "READY", ": > "+up) + "; else while [ ! -e " + up + " ]; do sleep 0.01; done; " + tt.ends + "; fi"}
		tt.step.Env, tt.step.Dir, tt.step.Tasks = []string{"PATH=" + os.Getenv("PATH")}, "/", 2
		var out, tell bytes.Buffer
		began := time.Now()
		code, err := Step(env, tt.step, false, streams(&out, &out), &tell, nil)
		if code != tt.code || err != nil || time.Since(began) > soon || !strings.Contains(tell.String(), tt.says) {
			t.Errorf("%s: ends with %d, %v after %s and says %q, want %d and %q", tt.name, code, err, time.Since(began).Round(time.Millisecond), tell.String(), tt.code, tt.says)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "over"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	<-end
}

// What a script leaves in the background is told to end, and may save first.
func TestBackgroundStepIsToldToEnd(t *testing.T) {
	env, dir, end := lone(t, "#!/bin/sh\nwhile [ ! -e \"$SLUICE_BATCH_DIR/up\" ]; do sleep 0.02; done\nexit 5\n", soon)
	step := Launch{Argv: []string{"sh", "-c", "trap 'sleep 0.2; echo saved; exit 0' TERM; : > " + dir + "/up; while :; do sleep 0.01; done"}, Env: []string{"PATH=" + os.Getenv("PATH")}, Dir: "/", Tasks: 1}
	var out, tell bytes.Buffer
	code, err := Step(env, step, false, streams(&out, &out), &tell, nil)
	if err := os.WriteFile(filepath.Join(dir, "up"), nil, 0o600); err != nil { // whatever has become of the step
		t.Fatal(err)
	}
	if code != 0 || err != nil || !strings.HasSuffix(out.String(), "saved\n") {
		t.Errorf("the step ends with %d, %v and has written %q", code, err, out.String())
	}
	if code := <-end; code != 5 {
		t.Errorf("the job ends with %d", code)
	}
}

// Tasks that are deaf to the end of their job are killed early enough for all that they
// wrote to arrive, as the keeper is killed when the time is over.
func TestDeafTasksAreKilledInTime(t *testing.T) { synctest.Test(t, deafTasks) }

func deafTasks(t *testing.T) {
	dir := t.TempDir()
	orders := filepath.Join(dir, "orders")
	until := time.Now().Add(8 * time.Second).Truncate(time.Millisecond) // as orders have it
	if err := os.WriteFile(orders, checkpoint.Order{Order: checkpoint.Prepare, UntilMs: until.UnixMilli()}.Encode(), 0o600); err != nil {
		t.Fatal(err)
	}
	k := &keeper{env: map[string]string{"SLUICE_ORDERS": orders}}
	rest := make(chan time.Duration, 2)
	for range 2 { // a job may be asked by several signals
		k.killBeforeDeadline(func(d time.Duration) { rest <- d })
	}
	if d := <-rest; d < time.Second || d > flushReserve || time.Until(until) > d {
		t.Errorf("killed %s before the end, with %s for the output", time.Until(until), d)
	}
	k = &keeper{env: map[string]string{"SLUICE_ORDERS": orders + ".none"}}
	k.killBeforeDeadline(func(time.Duration) { t.Error("killed without an order") })
	time.Sleep(time.Minute)
	if len(rest) != 0 {
		t.Error("killed twice")
	}
}
