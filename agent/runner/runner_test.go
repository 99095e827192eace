package runner

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/tools/mutate/mutant"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// TestMain lets the test binary become a shim or a tiny agent, so that the
// tests run real processes. Tests that write a program and start it are not
// parallel: another test's fork would hold the file open for writing (ETXTBSY).
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == "shim" {
		if run, ok := strings.CutPrefix(os.Args[2], shim.StepPrefix); ok {
			os.Exit(Step(run, nil))
		}
		os.Exit(shim.Main(os.Args[2]))
	}
	if len(os.Args) > 2 && os.Args[1] == "within" {
		code, err := shim.Within(os.Args[2:])
		if err != nil {
			fmt.Println(err)
		}
		os.Exit(code)
	}
	if len(os.Args) == 3 && os.Args[1] == "busy" {
		os.Exit(busyMain(os.Args[2]))
	}
	if len(os.Args) == 3 && os.Args[1] == "pilot" {
		os.Exit(testPilot())
	}
	if len(os.Args) == 3 && os.Args[1] == "adopting-agent" {
		os.Exit(adoptingAgent(os.Args[2]))
	}
	if len(os.Args) == 3 && os.Args[1] == "witness" {
		os.Exit(witness(os.Args[2]))
	}
	if len(os.Args) == 3 && os.Args[1] == "plain-agent" {
		os.Exit(plainAgent(os.Args[2]))
	}
	if len(os.Args) > 3 && os.Args[1] == "chat" {
		os.Exit(chat(os.Args[2:]))
	}
	if len(os.Args) > 2 && os.Args[1] == "pry" {
		os.Exit(pry(os.Args[2:]))
	}
	if len(os.Args) > 3 && os.Args[1] == "tiny-agent" {
		os.Exit(tinyAgent(os.Args[2], os.Args[3], os.Args[4:]))
	}
	os.Exit(m.Run())
}

// tinyAgent starts one workload, says so and waits to be killed.
func tinyAgent(root, lease string, argv []string) int {
	d, _ := time.ParseDuration(lease)
	r, err := New(Config{Root: root, Shim: []string{os.Args[0], "shim"}})
	if err == nil {
		<-r.Surveyed() // before the lease begins to count
		s := spec("w1", d, argv...)
		s.Grace = 15 * time.Second
		_, err = r.Start(context.Background(), s)
	}
	if err != nil {
		fmt.Println(err)
		return 1
	}
	fmt.Println("started")
	select {}
}

func boot() time.Duration { return time.Duration(shim.Boottime()) }

func spec(id string, lease time.Duration, argv ...string) Spec {
	return Spec{ID: id, Argv: argv, Devices: []workload.DeviceID{"n/0"}, Epoch: 5, Deadline: boot() + lease, Signal: unix.SIGTERM,
		Grace: 300 * time.Millisecond, Meta: json.RawMessage(`{"m":1}`)}
}

func newRunner(t *testing.T, root, contain string) *Runner {
	t.Helper()
	return newRunnerWith(t, Config{Root: root, Contain: contain})
}

// surveyed is what works here, tried out once for all tests.
var surveyed = sync.OnceValue(func() shim.Available { return shim.Survey([]string{os.Args[0], "shim"}) })

// quickExit keeps the race detector's second of patience out of every process
// that ends.
const quickExit = "GORACE=atexit_sleep_ms=0"

func newRunnerWith(t testing.TB, c Config) *Runner {
	t.Helper()
	c.Shim, c.Pilot, c.ShimEnv = []string{os.Args[0], "shim"}, []string{os.Args[0], "pilot"}, []string{quickExit}
	for _, name := range []string{mutant.ActiveVariable, mutant.TraceVariable} { // `make mutate` must reach the shims.
		c.ShimEnv = append(c.ShimEnv, name+"="+os.Getenv(name))
	}
	if c.Available == nil {
		a := surveyed()
		c.Available = &a
	}
	r, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := r.StopAll(ctx, 0); err != nil {
			t.Errorf("clearing up: %v", err)
		}
	})
	return r
}

func start(t testing.TB, r *Runner, s Spec) Run {
	t.Helper()
	run, err := r.Start(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func end(t *testing.T, r *Runner) Ended {
	t.Helper()
	select {
	case e := <-r.Ends():
		return e
	case <-time.After(3 * time.Minute):
		t.Fatal("no end is reported")
		return Ended{}
	}
}

func logOf(t *testing.T, r *Runner, id string) string {
	t.Helper()
	buf := make([]byte, 1<<16)
	n, _, err := shim.ReadLog(r.Dir(id), 0, buf)
	if err != nil {
		t.Fatal(err)
	}
	return string(buf[:n])
}

func TestExitCodeAndLog(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	start(t, r, spec("w1", time.Hour, "sh", "-c", "echo out; echo err >&2; exit 7"))
	e := end(t, r)
	if e.Exit.Code != 7 || e.Exit.Cause != shim.CauseSelf || string(e.Meta) != `{"m":1}` {
		t.Errorf("end %+v", e)
	}
	if got := logOf(t, r, "w1"); got != "out\nerr\n" {
		t.Errorf("log %q", got)
	}
}

func TestWorkloadBegins(t *testing.T) {
	r := newRunner(t, t.TempDir(), "")
	s := spec("w1", time.Hour, "sh", "-c", `env; grep NoNewPrivs /proc/self/status; for f in /proc/self/fd/*; do echo "fd ${f##*/}"; done; [ $(cut -d' ' -f6 /proc/$$/stat) = $$ ] && echo leads its session`)
	s.Env = []string{"ONLY=this"}
	t.Setenv("LEAK", "secret")
	start(t, r, s)
	end(t, r)
	got := logOf(t, r, "w1")
	for _, want := range []string{"ONLY=this\n", "PATH=" + defaultPath + "\n", "HOME=", "NoNewPrivs:\t1\n", "leads its session\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("a workload does not begin with %q:\n%s", want, got)
		}
	}
	if strings.Contains(got, "LEAK") {
		t.Error("the agent's environment reaches the workload")
	}
	// 0, 1, 2 and perhaps the one with which the shell lists the directory.
	for line := range strings.Lines(got) {
		if fd, ok := strings.CutPrefix(strings.TrimSpace(line), "fd "); ok {
			if n, _ := strconv.Atoi(fd); n > 3 {
				t.Errorf("descriptor %d is open in a workload", n)
			}
		}
	}
}

func TestStartFailureLeavesNothing(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	for _, argv := range [][]string{{"/no/such/program"}, {"no-such-program"}, {"/etc/passwd"}} {
		_, err := r.Start(t.Context(), spec("w1", time.Hour, argv...))
		if err == nil {
			t.Fatalf("%q starts", argv)
		}
		if _, err := os.Stat(r.Dir("w1")); !os.IsNotExist(err) {
			t.Errorf("%q leaves its directory: %v", argv, err)
		}
	}
	if _, err := r.Start(t.Context(), spec("../w", time.Hour, "true")); workload.KindOf(err) != workload.Unavailable && workload.KindOf(err) != workload.Invalid || err == nil {
		t.Errorf("a run id that leaves the root: %v", err)
	}
}

func TestRootIsNeverGivenOnRequest(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	s := spec("w1", time.Hour, "true")
	s.User = "root"
	if _, err := r.Start(t.Context(), s); err == nil || !strings.Contains(err.Error(), "root") {
		t.Errorf("run as root: %v", err)
	}
}

func TestRunsAsAnotherAccount(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	r := newRunner(t, t.TempDir(), "")
	s := spec("w1", time.Hour, "sh", "-c", "id -u; id -G")
	s.User = "nobody"
	// The directories above belong to the test alone; the shell needs none.
	s.Dir = "/"
	start(t, r, s)
	end(t, r)
	if got := strings.Fields(logOf(t, r, "w1")); len(got) != 2 || got[0] == "0" || got[1] == "0" {
		t.Errorf("ids %q", got)
	}
}

func TestC5IgnoresTermKilledAfterGrace(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	start(t, r, spec("w1", time.Hour, "sh", "-c", "trap '' TERM; echo ready; while :; do sleep 1; done"))
	wait.Until(t, "the trap is set", func() bool { return logOf(t, r, "w1") != "" })
	began := time.Now()
	if err := r.Stop("w1", 0, -1); err != nil {
		t.Fatal(err)
	}
	e := end(t, r)
	if e.Exit.Code != 137 || !e.Exit.Killed || e.Exit.Cause != shim.CauseOrder {
		t.Errorf("end %+v", e.Exit)
	}
	if took := time.Since(began); took < 300*time.Millisecond {
		t.Errorf("killed after %v, before its grace of 300 ms", took)
	}
}

func TestStopLetsTheWorkloadSave(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	s := spec("w1", time.Hour, "sh", "-c", "trap 'echo saved; exit 3' USR1; echo ready; while :; do sleep 0.01; done")
	s.Signal, s.Grace = unix.SIGUSR1, 10*time.Second
	start(t, r, s)
	wait.Until(t, "the trap is set", func() bool { return logOf(t, r, "w1") != "" })
	if err := r.Stop("w1", 0, -1); err != nil {
		t.Fatal(err)
	}
	e := end(t, r)
	if e.Exit.Code != 3 || e.Exit.Killed || e.Exit.Cause != shim.CauseOrder || !strings.Contains(logOf(t, r, "w1"), "saved") {
		t.Errorf("end %+v", e.Exit)
	}
}

func TestJobThatSavesAndGoesOnIsEndedOnceItHasSaved(t *testing.T) {
	t.Parallel()
	for _, tells := range []bool{true, false} {
		r := newRunner(t, t.TempDir(), "")
		progress := filepath.Join(t.TempDir(), "progress")
		line := ":"
		if tells {
			line = `echo "{\"step\":2,\"checkpoint\": true}" >> ` + progress
		}
		s := spec("w1", time.Hour, "sh", "-c", `echo '{"step":1,"checkpoint":true}' > `+progress+`
			trap '`+line+`; echo saved' USR1; trap 'exit 75' TERM; echo ready; while :; do sleep 0.01; done`)
		s.Signal, s.Grace, s.Progress = unix.SIGUSR1, 8*time.Second, progress
		if tells {
			s.Grace = 5 * time.Minute
		}
		start(t, r, s)
		wait.Until(t, "the traps are set", func() bool { return logOf(t, r, "w1") != "" })
		began := time.Now()
		if err := r.Stop("w1", 0, -1); err != nil {
			t.Fatal(err)
		}
		e := end(t, r)
		took := time.Since(began)
		if e.Exit.Code != 75 || e.Exit.Killed || !strings.Contains(logOf(t, r, "w1"), "saved") {
			t.Errorf("end %+v", e.Exit)
		}
		if tells && took > s.Grace/4 || !tells && took < s.Grace*3/4-100*time.Millisecond {
			t.Errorf("told %v: ended after %v of %v", tells, took, s.Grace)
		}
	}
}

// A scheduled save that was under way when the order came is acknowledged, and
// the job is still not told to end before its answer is.
func TestReleaseDoesNotOvertakeTheAnswer(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	dir := t.TempDir()
	s := spec("w1", time.Hour, "sh", "-c", `trap 'asked=1' USR1
		trap 'grep -q "acknowledged.*291" orders && echo kept || echo broken; exit 75' TERM
		cd `+dir+`; echo ready
		until [ "$asked" ]; do sleep 0.01; done
		echo '{"step":280,"checkpoint":true,"answer":false}' >> progress
		until grep -q "acknowledged.*280" orders; do sleep 0.01; done
		sleep 1.5
		echo '{"step":291,"checkpoint":true,"answer":true}' >> progress
		while :; do sleep 0.01; done`)
	s.Signal, s.Grace, s.Progress, s.Orders = unix.SIGUSR1, time.Minute, filepath.Join(dir, "progress"), filepath.Join(dir, "orders")
	start(t, r, s)
	wait.Until(t, "the traps are set", func() bool { return logOf(t, r, "w1") != "" })
	if err := r.Stop("w1", 0, -1); err != nil {
		t.Fatal(err)
	}
	e := end(t, r)
	if log := logOf(t, r, "w1"); e.Exit.Code != 75 || e.Exit.Killed || !strings.Contains(log, "kept") {
		t.Errorf("end %+v\n%s", e.Exit, log)
	}
}

// A launcher that has no handler for the signal lives on until its workers, which have
// sessions of their own, have saved.
func TestLauncherOutlivesTheQuestion(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	const worker = `trap "echo saved; exit 3" USR1; echo ready; while :; do sleep 0.01; done`
	s := spec("w1", time.Hour, "sh", "-c", "setsid sh -c '"+worker+"' & wait $!; echo launcher ends with $?; exit 4")
	s.Signal, s.Grace = unix.SIGUSR1, 10*time.Second
	start(t, r, s)
	wait.Until(t, "the trap is set", func() bool { return logOf(t, r, "w1") != "" })
	if err := r.Stop("w1", 0, -1); err != nil {
		t.Fatal(err)
	}
	if e := end(t, r); e.Exit.Code != 4 || e.Exit.Killed || logOf(t, r, "w1") != "ready\nsaved\nlauncher ends with 3\n" {
		t.Errorf("end %+v\n%s", e.Exit, logOf(t, r, "w1"))
	}
}

// A job whose checkpoint is complete needs nothing more of a process here, even if that tells of its steps.
func TestDismissalEndsAStoppingWorkload(t *testing.T) {
	t.Parallel()
	for _, tells := range []bool{false, true} {
		r := newRunner(t, t.TempDir(), "")
		progress := filepath.Join(t.TempDir(), "progress")
		s := spec("w1", time.Hour, "sh", "-c", `trap : USR1; trap 'exit 75' TERM; echo ready; while :; do sleep 0.01; done`)
		s.Signal, s.Grace, s.Progress = unix.SIGUSR1, time.Hour, progress
		start(t, r, s)
		wait.Until(t, "the traps are set", func() bool { return logOf(t, r, "w1") != "" })
		if tells {
			os.WriteFile(progress, []byte("{\"step\":1}\n"), 0o644)
			wait.Until(t, "its shim has read it", func() bool { state, err := r.Status("w1"); return err == nil && state.Progress != nil })
		}
		if err := r.Dismiss("w1"); err != nil { // not before it is being stopped
			t.Fatal(err)
		}
		if err := r.Stop("w1", 0, -1); err != nil {
			t.Fatal(err)
		}
		if err := r.Dismiss("w1"); err != nil {
			t.Fatal(err)
		}
		if e := end(t, r); e.Exit.Code != 75 || e.Exit.Cause != shim.CauseOrder {
			t.Errorf("end %+v", e.Exit)
		}
	}
}

func TestC4EscapeeIsKilled(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{shim.ContainCgroup2, shim.ContainFreezer, shim.ContainGroup} {
		for _, way := range []string{"after its own end", "by order"} {
			t.Run(kind+" "+way, func(t *testing.T) {
				r := newRunner(t, t.TempDir(), kind)
				pidFile := filepath.Join(t.TempDir(), "pid")
				script := `(setsid sh -c 'trap "" TERM; echo $$ > ` + pidFile + `.t && mv ` + pidFile + `.t ` + pidFile + `; while :; do sleep 1; done' >/dev/null 2>&1 &)
					while [ ! -f ` + pidFile + ` ]; do sleep 0.01; done; echo ready; `
				if way == "by order" {
					script += "while :; do sleep 0.01; done"
				}
				run := start(t, r, spec("w1", time.Hour, "sh", "-c", script))
				if run.State.Contain != kind {
					t.Skipf("%s does not work here, %s does", kind, run.State.Contain)
				}
				wait.Until(t, "the escapee runs", func() bool { _, err := os.Stat(pidFile); return err == nil })
				escapee := processNamed(pidFile + ".t")
				if way == "by order" {
					if !escapee.Alive() {
						t.Fatal("the escapee is not there to be killed")
					}
					r.Stop("w1", 0, -1)
				}
				e := end(t, r)
				if escapee.Alive() {
					t.Errorf("escapee %d lives on after %+v", escapee.PID, e.Exit)
				}
				if run.State.Cgroup != "" {
					if _, err := os.Stat(run.State.Cgroup); !os.IsNotExist(err) {
						t.Errorf("cgroup %s is left: %v", run.State.Cgroup, err)
					}
				}
			})
		}
	}
}

// processNamed finds a process by a part of its command line: it has another
// pid inside its namespace than here.
func processNamed(part string) shim.Process {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid == os.Getpid() {
			continue
		}
		if line, err := os.ReadFile(filepath.Join("/proc", e.Name(), "cmdline")); err == nil && strings.HasPrefix(string(line), "sh\x00-c\x00trap") && strings.Contains(string(line), part) {
			p, _ := shim.Identify(pid)
			return p
		}
	}
	return shim.Process{}
}

// killedAgent starts a workload from an agent that is then killed.
func killedAgent(t *testing.T, root string, lease time.Duration, argv ...string) shim.State {
	t.Helper()
	cmd := exec.Command(os.Args[0], append([]string{"tiny-agent", root, lease.String()}, argv...)...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	buf := make([]byte, 100)
	n, _ := out.Read(buf)
	if got := string(buf[:n]); got != "started\n" {
		t.Fatalf("agent says %q", got)
	}
	cmd.Process.Kill()
	cmd.Wait()
	var s shim.State
	if err := shim.ReadJSON(filepath.Join(root, "w1"), shim.StateFile, &s); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestC1AgentKilledSameProcessAdopted(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	before := killedAgent(t, root, time.Hour, "sleep", "300")
	r := newRunner(t, root, "")
	live, ended, err := r.Adopt()
	if err != nil || len(live) != 1 || len(ended) != 0 {
		t.Fatalf("adopted %v, ended %v, %v", live, ended, err)
	}
	if live[0].State.Work != before.Work || !before.Work.Alive() || string(live[0].Meta) != `{"m":1}` {
		t.Errorf("adopted %+v, began as %+v", live[0].State, before)
	}
	if err := r.Stop("w1", 0, -1); err != nil {
		t.Fatal(err)
	}
	if e := end(t, r); e.Exit.Code != 143 || e.Exit.Cause != shim.CauseOrder {
		t.Errorf("end %+v", e.Exit)
	}
	if before.Work.Alive() {
		t.Error("it lives on")
	}
}

func TestC12AgentDeadShimEndsWorkAtItsLease(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	before := killedAgent(t, root, 10*time.Second, "sh", "-c", "trap 'echo checkpoint; exit 0' TERM; while :; do sleep 0.01; done")
	if !before.Work.Alive() {
		t.Fatal("the workload is gone before its lease")
	}
	wait.Until(t, "the lease ends it", func() bool { return !before.Work.Alive() && !before.Shim.Alive() })
	if now := boot(); now < time.Duration(before.Deadline) {
		t.Errorf("ended %v before the deadline", time.Duration(before.Deadline)-now)
	}
	r := newRunner(t, root, "")
	_, ended, _ := r.Adopt()
	if len(ended) != 1 || ended[0].Exit.Cause != shim.CauseLease || ended[0].Exit.Code != 0 {
		t.Errorf("ended %+v", ended)
	}
	if !strings.Contains(logOf(t, r, "w1"), "checkpoint") {
		t.Error("the job was not asked to save")
	}
}

func TestExitIsKeptWhileTheAgentIsDown(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	gate := filepath.Join(t.TempDir(), "gate")
	before := killedAgent(t, root, time.Hour, "sh", "-c", "while [ ! -f "+gate+" ]; do sleep 0.01; done; exit 42")
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the shim has left", func() bool { return !before.Shim.Alive() })
	r := newRunner(t, root, "")
	live, ended, _ := r.Adopt()
	if len(live) != 0 || len(ended) != 1 || ended[0].Exit.Code != 42 || ended[0].Exit.Cause != shim.CauseSelf {
		t.Errorf("live %v, ended %+v", live, ended)
	}
	r.Release("w1", true)
	if _, again, _ := r.Adopt(); len(again) != 0 {
		t.Error("a released end is reported again")
	}
}

// stranger starts a process that is none of ours. lives asks it for an answer:
// one that a signal has reached no longer gives any, though it may still be
// listed.
func stranger(t *testing.T) (p shim.Process, lives func() bool) {
	t.Helper()
	cmd := exec.Command("cat")
	cmd.SysProcAttr = &unix.SysProcAttr{Setsid: true}
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Process.Kill(); cmd.Wait() })
	if p, err = shim.Identify(cmd.Process.Pid); err != nil {
		t.Fatal(err)
	}
	return p, func() bool {
		if _, err := in.Write([]byte("?")); err != nil {
			return false
		}
		n, err := out.Read(make([]byte, 1))
		return n == 1 && err == nil
	}
}

func forge(t *testing.T, root string, edit func(*shim.State)) {
	t.Helper()
	dir := filepath.Join(root, "w1")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	id, err := shim.BootID()
	if err != nil {
		t.Fatal(err)
	}
	s := shim.State{BootID: id, Shim: shim.Process{PID: 1 << 22, StartTicks: 1}, Contain: shim.ContainGroup}
	edit(&s)
	if err := shim.WriteJSON(dir, shim.SpecFile, shim.Spec{ID: "w1"}, false); err != nil {
		t.Fatal(err)
	}
	if err := shim.WriteJSON(dir, shim.StateFile, s, false); err != nil {
		t.Fatal(err)
	}
}

func TestC2StrangerUnderOurPidIsNeverSignalled(t *testing.T) {
	t.Parallel()
	p, lives := stranger(t)
	root := t.TempDir()
	forge(t, root, func(s *shim.State) {
		s.Work = shim.Process{PID: p.PID, StartTicks: p.StartTicks - 1}
		s.Shim = s.Work
	})
	_, ended, err := newRunner(t, root, "").Adopt()
	if err != nil || len(ended) != 1 {
		t.Errorf("ended %+v, %v", ended, err)
	}
	if !lives() {
		t.Error("a stranger was killed for having the pid")
	}
}

func TestC3NothingOfAnotherBootIsSignalled(t *testing.T) {
	t.Parallel()
	p, lives := stranger(t)
	root := t.TempDir()
	forge(t, root, func(s *shim.State) { s.BootID, s.Work, s.Shim = "another", p, p })
	_, ended, _ := newRunner(t, root, "").Adopt()
	if len(ended) != 1 || ended[0].Exit.Cause != shim.CauseReboot {
		t.Errorf("ended %+v", ended)
	}
	if !lives() {
		t.Error("a process was killed for a record of another boot")
	}
}

func TestShimKilledEndsItsWorkload(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"", shim.ContainGroup} {
		r := newRunner(t, t.TempDir(), kind)
		run := start(t, r, spec("w1", time.Hour, "sleep", "300"))
		if err := run.State.Shim.Signal(unix.SIGKILL); err != nil {
			t.Fatal(err)
		}
		e := end(t, r)
		if e.Exit.Code != 137 || e.Exit.Note == "" {
			t.Errorf("end %+v", e.Exit)
		}
		wait.Until(t, "the workload is gone", func() bool { return !run.State.Work.Alive() })
	}
}

func TestLeaseMovesOnlyAsTold(t *testing.T) {
	t.Parallel()
	r := newRunner(t, t.TempDir(), "")
	run := start(t, r, spec("w1", time.Hour, "sleep", "300"))
	first := time.Duration(run.State.Deadline)
	if err := r.Extend("w1", first-time.Minute, 5, false); err != nil {
		t.Fatal(err)
	}
	if s, _ := r.Status("w1"); time.Duration(s.Deadline) != first {
		t.Error("the same epoch shortens a lease")
	}
	if err := r.Extend("w1", first+time.Minute, 4, false); err == nil {
		t.Error("a lower epoch extends a lease")
	}
	if err := r.Extend("w1", first+time.Minute, 5, false); err != nil {
		t.Fatal(err)
	}
	if s, _ := r.Status("w1"); time.Duration(s.Deadline) != first+time.Minute {
		t.Error("the lease is not extended")
	}
	if err := r.Extend("w1", first-time.Minute, 5, true); err != nil {
		t.Fatal(err)
	}
	if s, _ := r.Status("w1"); time.Duration(s.Deadline) != first-time.Minute {
		t.Error("the lease is not cut short where that is asked for")
	}
	// A newer grant sets its own lease, also a shorter one, and it is enforced.
	if err := r.Extend("w1", boot()+50*time.Millisecond, 6, false); err != nil {
		t.Fatal(err)
	}
	if e := end(t, r); e.Exit.Cause != shim.CauseLease {
		t.Errorf("end %+v", e.Exit)
	}
}

func TestSocketUnderALongPath(t *testing.T) {
	t.Parallel()
	root := filepath.Join(t.TempDir(), strings.Repeat("long/", 30))
	r := newRunner(t, root, "")
	start(t, r, spec("w1", time.Hour, "sleep", "300"))
	if _, err := r.Status("w1"); err != nil {
		t.Error(err)
	}
}

func TestStopAllIsQuickAndLeavesNothing(t *testing.T) {
	t.Parallel()
	root := filepath.Join(t.TempDir(), "runs")
	r := newRunner(t, root, "")
	// Each takes its time to end, far less than it is given. Compared are the times
	// that they would take one after another, and a grace that is waited out.
	const n, each, grace = 32, 2 * time.Second, 2 * time.Minute
	var runs []Run
	for i := range n {
		runs = append(runs, start(t, r, spec(fmt.Sprintf("w%d", i), time.Hour, "sh", "-c", "trap 'sleep 2; exit 0' TERM; echo ready; sleep 300 & wait")))
	}
	for _, run := range runs {
		wait.Until(t, "the trap is set", func() bool { return logOf(t, r, run.ID) != "" })
	}
	began := time.Now()
	if err := r.StopAll(t.Context(), grace); err != nil {
		t.Fatal(err)
	}
	took := time.Since(began)
	t.Logf("%d workloads stopped in %v", n, took)
	if limit := n * each / 2; took > limit {
		t.Errorf("stopping %d workloads took %v, more than %v", n, took, limit)
	}
	for _, run := range runs {
		if run.State.Work.Alive() {
			t.Errorf("%s lives on", run.ID)
		}
		wait.Until(t, "shims are gone", func() bool { return !run.State.Shim.Alive() })
	}
	if _, err := os.Stat(root); !os.IsNotExist(err) {
		t.Errorf("run directories are left: %v", err)
	}
}

func TestOldLogsArePruned(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	r := newRunner(t, root, "")
	for i := range 4 {
		id := fmt.Sprintf("w%d", i)
		start(t, r, spec(id, time.Hour, "true"))
		end(t, r)
		r.Release(id, true)
		ended := time.Now().Add(-DefaultKeepEnded + time.Duration(2*i-3)*time.Hour)
		if err := os.Chtimes(filepath.Join(r.Dir(id), doneFile), ended, ended); err != nil {
			t.Fatal(err)
		}
	}
	r.Prune(time.Now())
	entries, _ := os.ReadDir(root)
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	if !slices.Equal(names, []string{"w2", "w3"}) {
		t.Errorf("%q are kept, want the newest two", names)
	}
}

// A flood of output neither blocks the job nor fills the disk, and what the
// reader gets is what was written.
func TestC8FloodDoesNotBlockTheJob(t *testing.T) {
	t.Parallel()
	r := newRunnerWith(t, Config{Root: t.TempDir(), Logs: shim.LogLimits{Cap: 1 << 20, Rate: 1 << 20, Floor: 1}})
	const flood = 64 << 20
	start(t, r, spec("w1", time.Hour, "sh", "-c", fmt.Sprintf("head -c %d /dev/zero; echo done >&2", flood)))
	if e := end(t, r); e.Exit.Code != 0 {
		t.Fatalf("end %+v", e.Exit)
	}
	parts, err := shim.LogParts(r.Dir("w1"))
	if err != nil {
		t.Fatal(err)
	}
	kept := int64(0)
	for _, p := range parts {
		info, err := os.Stat(p.Path)
		if err != nil {
			t.Fatal(err)
		}
		kept += info.Size()
	}
	if kept > 1<<20+64<<10 || kept < 1<<19 {
		t.Errorf("%d bytes are kept of a cap of %d", kept, 1<<20)
	}
}

func TestCgroupsOfKilledShimsAreRemoved(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	r := newRunner(t, root, "")
	run := start(t, r, spec("w1", time.Hour, "sleep", "300"))
	if run.State.Cgroup == "" {
		t.Skipf("no cgroup here: %s", run.State.Contain)
	}
	// As a shim leaves one that is killed between its cgroup and its record.
	left := filepath.Join(filepath.Dir(run.State.Cgroup), strings.TrimSuffix(filepath.Base(run.State.Cgroup), "w1")+"w0")
	if err := os.Mkdir(left, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.Remove(left) })
	r.Close()
	r = newRunner(t, root, "")
	if live, _, err := r.Adopt(); err != nil || len(live) != 1 {
		t.Fatalf("adopted %v, %v", live, err)
	}
	if _, err := os.Stat(left); !os.IsNotExist(err) {
		t.Errorf("an empty cgroup is left: %v", err)
	}
	if _, err := os.Stat(run.State.Cgroup); err != nil || !run.State.Work.Alive() {
		t.Errorf("the cgroup of a live workload: %v", err)
	}
}
