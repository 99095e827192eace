package batch

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload/slurm"
)

// Which task runs on which node, inside an allocation of three nodes for six tasks.
func TestTasksAreDealt(t *testing.T) {
	k := &keeper{nodes: []string{"n1", "n2", "n3"}, rooms: make([]room, 3), env: map[string]string{"SLURM_NTASKS": "6"}}
	env := func(name string) string { return map[string]string{"SLURM_DIST_PLANESIZE": "3"}[name] }
	for srun, want := range map[string]string{
		"prog":                                    "n1:0,1 n2:2,3 n3:4,5",
		"-m cyclic prog":                          "n1:0,3 n2:1,4 n3:2,5",
		"-N2 -n5 -m cyclic:block prog":            "n1:0,2,4 n2:1,3",
		"-N2 -n6 --distribution=plane=4 prog":     "n1:0,1,2,3 n2:4,5",
		"-N2 -n7 -m plane prog":                   "n1:0,1,2,6 n2:3,4,5",
		"-m arbitrary -w n3,n1,n1,n2 prog":        "n1:1,2 n2:3 n3:0",
		"-x n1 -N1 -n1 prog":                      "n2:0",
		"--exclude=n[1-2] prog":                   "n3:0,1,2,3,4,5",
		"-w n1 -x n1 prog":                        "node n1 is asked for and excluded",
		"-N3 --exclude=n2 prog":                   "the step needs 3 nodes, the job has 2",
		"-m arbitrary -w n9 prog":                 "node n9 is not in the job's allocation n[1-3]",
		"-N2 -n2 -m cyclic one : -N1 -n1 another": "n1:0 n2:1 n3:2",
	} {
		parsed, err := slurm.ParseStep(strings.Fields(srun))
		if err != nil {
			t.Fatal(err)
		}
		s := &step{req: NewLaunch(parsed, env)}
		err = k.place(s)
		var got []string
		for _, l := range k.launches(s) {
			got = append(got, l.List[l.NodeID]+":"+gtids(l))
		}
		text := strings.Join(got, " ")
		if err != nil {
			text = err.Error()
		}
		if text != want {
			t.Errorf("%s: %s, want %s", srun, text, want)
		}
	}
}

// What ends a task is told in Slurm's words, and counts as there.
func TestEndsAreToldAsUnderSlurm(t *testing.T) {
	env, dir, end := lone(t, "#!/bin/sh\nwhile [ ! -e \"$SLUICE_BATCH_DIR/over\" ]; do sleep 0.02; done\n", 50*time.Millisecond)
	file := filepath.Join(t.TempDir(), "plain")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	third := 2
	sh := func(script string) []string { return []string{"sh", "-c", "ulimit -c 0; " + script} }
	for i, tt := range []struct {
		name string
		step Launch
		code int
		says string // of output and srun together
	}{
		{"a fault", Launch{Argv: sh("kill -SEGV $$")}, 139, "srun: error: n1: task 0: Segmentation fault\n"},
		{"what a shell says of one", Launch{Argv: sh("exit 139")}, 139, "srun: error: n1: task 0: Exited with exit code 139\n"},
		{"no such program", Launch{Argv: []string{"/no/such"}}, 126, "slurmstepd: error: execve(): /no/such: No such file or directory\nsrun: error: n1: task 0: Exited with exit code 126\n"},
		{"none on PATH", Launch{Argv: []string{"no-such"}}, 127, "slurmstepd: error: execve(): no-such: No such file or directory\nsrun: error: n1: task 0: Exited with exit code 127\n"},
		{"no program", Launch{Argv: []string{file}}, 126, "slurmstepd: error: execve(): " + file + ": Permission denied\nsrun: error: n1: task 0: Exited with exit code 126\n"},
		{"--verbose", Launch{Argv: sh("exit 3"), Tasks: 1, Verbose: true}, 3, "srun: launching StepId=7.STEP on host n1, 1 tasks: 0\nsrun: error: n1: task 0: Exited with exit code 3\n"},
		{"a umask", Launch{Argv: sh("umask"), Umask: "0027"}, 0, "0027\n"},
		{"limits of the script", Launch{Argv: []string{"sh", "-c", "ulimit -s; ulimit -n"}, Ulimits: []Ulimit{{unix.RLIMIT_STACK, 5021 << 10, 5021 << 10}, {unix.RLIMIT_NOFILE, 99, 100}}}, 0, "5021\n99\n"},
		{"limits, and no program", Launch{Argv: []string{"./such"}, Ulimits: []Ulimit{{unix.RLIMIT_STACK, 5021 << 10, 5021 << 10}}}, 126, "slurmstepd: error: execve(): ./such: No such file or directory\nsrun: error: n1: task 0: Exited with exit code 126\n"},
		{"standard input for one", Launch{Argv: sh("sed s/^/$SLURM_PROCID/"), Tasks: 3, Reader: &third, Input: []byte("x\n")}, 0, "2x\n"},
		{"too long", Launch{Argv: sh("exec sleep 60"), Limit: 20 * time.Millisecond}, 143, "slurmstepd: error: *** STEP 7.STEP ON n1 CANCELLED AT TIME DUE TO TIME LIMIT ***\nsrun: error: n1: task 0: Terminated\n"},
	} {
		tt.step.Env, tt.step.Dir, tt.step.Tasks = []string{"PATH=" + os.Getenv("PATH")}, "/", max(tt.step.Tasks, 1)
		var out bytes.Buffer
		code, err := Step(env, tt.step, false, streams(&out, &out), &out, nil)
		said := out.String()
		if before, after, ok := strings.Cut(said, " AT "); ok {
			if _, err := time.Parse("2006-01-02T15:04:05", after[:19]); err != nil {
				t.Error(err)
			}
			said = before + " AT TIME" + after[19:]
		}
		tt.says = strings.Replace(tt.says, ".STEP", "."+strconv.Itoa(i), 1)
		if code != tt.code || err != nil || said != tt.says {
			t.Errorf("%s: ends with %d, %v and says %q, want %d and %q", tt.name, code, err, said, tt.code, tt.says)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "over"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	<-end
}

// A step that was not to wait for others is refused.
func TestStepThatDoesNotWait(t *testing.T) {
	env, dir, end := lone(t, "#!/bin/sh\nwhile [ ! -e \"$SLUICE_BATCH_DIR/over\" ]; do sleep 0.02; done\n", 50*time.Millisecond)
	up := filepath.Join(t.TempDir(), "up")
	run := func(l Launch, script string) (int, error) {
		l.Argv, l.Env, l.Dir, l.Tasks, l.Alone = []string{"sh", "-c", script}, []string{"PATH=" + os.Getenv("PATH")}, "/", 1, true
		var out bytes.Buffer
		return Step(env, l, false, streams(&out, &out), &out, nil)
	}
	first := make(chan string)
	go func() {
		code, err := run(Launch{}, ": > "+up+"; while [ -e "+up+" ]; do sleep 0.02; done")
		first <- fmt.Sprint(code, err)
	}()
	wait.Until(t, "the first step begins", func() error {
		_, err := os.Stat(up)
		return err
	}, wait.Within(soon))
	if code, err := run(Launch{Patience: 20 * time.Millisecond}, "echo never"); code != 1 || err == nil || err.Error() != "Unable to create step for job 7: Requested nodes are busy" {
		t.Errorf("%d, %v", code, err)
	}
	if err := os.Remove(up); err != nil {
		t.Fatal(err)
	}
	if got := <-first; got != "0 <nil>" {
		t.Error(got)
	}
	if err := os.WriteFile(filepath.Join(dir, "over"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	<-end
}

// What keeps a script from running stands in its output, and its input is a file that it may
// name.
func TestScriptTellsWhyItDoesNotRun(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "in.7"), []byte("hello\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, tt := range []struct {
		script, input string
		code          int
		out           string
	}{
		{"#!/bin/sh\ncat; exit 4\n", dir + "/in.%j", 4, "hello\n"},
		{"#!/bin/sh\ntrue\n", dir + "/none", 1, "slurmstepd: error: Could not open stdin file: open " + dir + "/none: no such file or directory\n"},
		{"#!/bin/none\ntrue\n", "", 1, "slurmstepd: error: execve(): /bin/none: No such file or directory\n"},
	} {
		out := filepath.Join(dir, strconv.Itoa(i))
		env := append([]string{"SLURM_JOB_NODELIST=n1", slurm.VarOutput + "=" + out, slurm.VarInput + "=" + tt.input}, environment(t, 0, "23991", "", tt.script)...)
		code, err := Run(t.Context(), Config{Env: env, Self: "/bin/true", Out: &buffer{}})
		text, _ := os.ReadFile(out)
		if code != tt.code || err != nil || string(text) != tt.out {
			t.Errorf("%q: %d, %v, %q; want %d and %q", tt.script, code, err, text, tt.code, tt.out)
		}
	}
}
