package runner

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/wait"
)

var (
	adoptWorkloads = flag.Int("adopt.workloads", 20, "workloads that outlive agents")
	adoptRestarts  = flag.Int("adopt.restarts", 10, "agents that they outlive")
)

// found is what an agent process says that it has adopted.
type found struct {
	Live  map[string]shim.Process
	Ended map[string]shim.Exit
	Err   string
}

func adoptAll(r *Runner) found {
	live, ended, err := r.Adopt()
	f := found{Live: map[string]shim.Process{}, Ended: map[string]shim.Exit{}}
	if err != nil {
		f.Err = err.Error()
	}
	for _, run := range live {
		f.Live[run.ID] = run.State.Work
	}
	for _, e := range ended {
		f.Ended[e.ID] = e.Exit
	}
	return f
}

// adoptingAgent takes over what is there, says so and waits to be killed.
func adoptingAgent(root string) int {
	r, err := New(Config{Root: root, Shim: []string{os.Args[0], "shim"}, Available: &shim.Available{}})
	if err != nil {
		fmt.Println(err)
		return 1
	}
	json.NewEncoder(os.Stdout).Encode(adoptAll(r))
	select {}
}

// witness appends every signal that it gets to a file, and lives on.
func witness(path string) int {
	all := make(chan os.Signal, 16)
	signal.Notify(all)
	if os.WriteFile(path, nil, 0o600) != nil {
		return 1
	}
	for s := range all {
		if s == syscall.SIGURG { // the Go runtime's own
			continue
		}
		f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return 1
		}
		fmt.Fprintln(f, s)
		f.Close()
	}
	return 0
}

// Workloads outlive their agents, which end in order or are killed; each
// agent finds every one again, no process gets a signal that is not meant for
// it, and every exit code is kept, also of those that end while no agent is
// there. Beside them lie records that name strangers by pids used again.
func TestF7EveryWorkloadIsAdoptedByEveryAgent(t *testing.T) {
	t.Parallel()
	workloads, restarts := *adoptWorkloads, *adoptRestarts
	if testing.Short() {
		workloads, restarts = min(workloads, 6), min(restarts, 4)
	}
	root, notes := filepath.Join(t.TempDir(), "runs"), t.TempDir()
	gate := filepath.Join(notes, "gate")
	r := newRunner(t, root, "")
	available := r.Available()
	want, strangers := map[string]shim.Process{}, map[string]shim.Process{}
	for i := range workloads {
		id := fmt.Sprintf("w%02d", i)
		run := start(t, r, spec(id, time.Hour, "sh", "-c", fmt.Sprintf("for s in HUP INT TERM USR1 USR2; do trap \"echo $s >> %s/$0.signals\" $s; done; while [ ! -f %s ]; do sleep 0.2; done; exit %d", notes, gate, 10+i), id))
		want[id] = run.State.Work
	}
	for i := range max(workloads/10, 2) {
		path := filepath.Join(notes, fmt.Sprintf("stranger%d.signals", i))
		cmd := exec.Command(os.Args[0], "witness", path)
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { cmd.Process.Kill(); cmd.Wait() })
		wait.Until(t, "the witness listens", func() bool { _, err := os.Stat(path); return err == nil })
		p, err := shim.Identify(cmd.Process.Pid)
		if err != nil {
			t.Fatal(err)
		}
		strangers[path] = p
	}
	r.Close()

	for n := range restarts {
		for _, p := range strangers {
			forgeRun(t, root, fmt.Sprintf("forged-%d-%d", n, p.PID), shim.Process{PID: p.PID, StartTicks: p.StartTicks - 1})
		}
		var got found
		if n%2 == 0 {
			got = killedAdopter(t, root)
		} else {
			next := newRunnerWith(t, Config{Root: root, Available: &available})
			got = adoptAll(next)
			next.Close()
		}
		if got.Err != "" || len(got.Live) != len(want) {
			t.Fatalf("agent %d adopts %d of %d, %s", n, len(got.Live), len(want), got.Err)
		}
		for id, p := range got.Live {
			if want[id] != p {
				t.Fatalf("agent %d takes %+v for %s, which is %+v", n, p, id, want[id])
			}
		}
		for _, p := range strangers {
			id := fmt.Sprintf("forged-%d-%d", n, p.PID)
			if _, ok := got.Ended[id]; !ok {
				t.Errorf("agent %d does not say that %s has ended", n, id)
			}
			os.RemoveAll(filepath.Join(root, id))
		}
	}

	// Half of them end while no agent is there.
	codes := map[string]int{}
	if err := os.WriteFile(gate, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "some have ended", func() bool {
		n := 0
		for _, p := range want {
			if !p.Alive() {
				n++
			}
		}
		return n >= len(want)/2
	})
	last := newRunnerWith(t, Config{Root: root, Available: &available})
	got := adoptAll(last)
	for id, e := range got.Ended {
		codes[id] = e.Code
		if e.Cause != shim.CauseSelf {
			t.Errorf("%s: %+v", id, e)
		}
	}
	for range got.Live {
		e := end(t, last)
		codes[e.ID] = e.Exit.Code
	}
	for i := range workloads {
		if id := fmt.Sprintf("w%02d", i); codes[id] != 10+i {
			t.Errorf("%s ended with %d, want %d", id, codes[id], 10+i)
		}
	}
	for path, p := range strangers {
		if data, err := os.ReadFile(path); !p.Alive() || err != nil || len(data) > 0 {
			t.Errorf("a stranger got signals: alive %v, %q", p.Alive(), data)
		}
	}
	if signalled, _ := filepath.Glob(filepath.Join(notes, "w*.signals")); len(signalled) > 0 {
		t.Errorf("workloads got signals: %q", signalled)
	}
	t.Logf("%d workloads x %d agents: %d of %d adoptions, %d exit codes, %d strangers untouched", workloads, restarts,
		workloads*restarts, workloads*restarts, len(codes), len(strangers))
}

// killedAdopter is an agent process that is killed once it has adopted.
func killedAdopter(t *testing.T, root string) found {
	t.Helper()
	cmd := exec.Command(os.Args[0], "adopting-agent", root)
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var f found
	err = json.NewDecoder(out).Decode(&f)
	cmd.Process.Signal(unix.SIGKILL)
	cmd.Wait()
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// forgeRun writes the record of a run whose shim and workload are another's.
func forgeRun(t *testing.T, root, id string, p shim.Process) {
	t.Helper()
	forge(t, root, func(s *shim.State) { s.Work, s.Shim = p, p })
	if err := os.Rename(filepath.Join(root, "w1"), filepath.Join(root, id)); err != nil {
		t.Fatal(err)
	}
}
