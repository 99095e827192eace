package agent

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

// The example files of examples/checkpoint show users the whole
// contract. Each is run as it lies there, preempted, and run again.
func TestExampleJobsKeepTheContract(t *testing.T) {
	t.Parallel()
	examples, err := filepath.Abs("../examples/checkpoint")
	if err != nil {
		t.Fatal(err)
	}
	// Go keeps a test's result while the files that the test itself has read stay the same.
	for _, name := range []string{"job.sh", "sluice_job.py", "go/main.go"} {
		if _, err := os.ReadFile(filepath.Join(examples, name)); err != nil {
			t.Fatal(err)
		}
	}
	l := newLeader(t)
	c := config(t.TempDir(), l.address)
	c.Heartbeat = 4 * time.Second
	run(t, c)
	l.connected(1)
	f := &preemptField{t: t, l: l, dir: t.TempDir(), orders: map[workload.DeviceID]workload.Assignment{}}
	for i, kind := range []string{"sh", "python", "go"} {
		t.Run(kind, func(t *testing.T) {
			var command []string
			switch kind {
			case "sh":
				command = []string{"sh", filepath.Join(examples, "job.sh")}
			case "python":
				python, err := exec.LookPath("python3")
				if err != nil {
					t.Skip("python3 is not installed")
				}
				command = []string{python, filepath.Join(examples, "sluice_job.py")}
			case "go":
				program := filepath.Join(t.TempDir(), "job")
				if out, err := exec.Command("go", "build", "-buildvcs=false", "-o", program, "../examples/checkpoint/go").CombinedOutput(); err != nil {
					t.Fatalf("%v\n%s", err, out)
				}
				command = []string{program}
			}
			device := workload.NewDeviceID("n1", i)
			attempt := func(n int, goal string) workload.Epoch {
				return f.order(workload.Assignment{Device: device, Use: workload.Use{Kind: workload.Training, Job: workload.JobID(i + 1)}, Lease: time.Minute, StopGrace: time.Minute,
					Train: &workload.TrainOrder{Job: workload.JobID(i + 1), Attempt: n, World: 1, Devices: []workload.DeviceID{device}, Master: "127.0.0.1",
						Spec: workload.Spec{Name: "j", Run: workload.Run{Command: command, Env: map[string]string{"COUNT_TO": goal, "PATH": os.Getenv("PATH"), "HOME": os.Getenv("HOME")}},
							Checkpoint: workload.Checkpoint{Signal: "SIGTERM", Dir: filepath.Join(f.dir, "ckpt-{job}")}}}})
			}
			epoch := attempt(1, "100000")
			l.await("started", device, epoch)
			wait.Until(t, "the leader hears of its steps", func() bool {
				l.mu.Lock()
				defer l.mu.Unlock()
				p := l.progress[uint64(i+1)]
				return p.GetStep() > 2 && p.GetSteps() == 100_000 && (kind == "sh" || p.GetLoss() > 0)
			})
			f.order(workload.Assignment{Device: device, Use: workload.Use{Kind: workload.Parked}})
			r := l.await("stopped", device, epoch)
			p := r.Progress
			if r.ExitCode != 75 || p == nil || p.Saved == nil || p.Saved.Proof != checkpoint.ByDigest || !p.Answered || p.LostMs != 0 || p.Saved.Step < p.Step {
				t.Fatalf("stopped %+v %+v\n%s", r, p, f.log(c.DataDir, i+1, 1))
			}
			again := attempt(2, fmt.Sprint(p.Saved.Step+3))
			r = l.await("exited", device, again)
			log := f.log(c.DataDir, i+1, 2)
			if want := fmt.Sprintf("starts at step %d\nsaved step %d: True\n", p.Saved.Step, p.Saved.Step+3); r.ExitCode != 0 || log != want {
				t.Errorf("exited %d:\n%s\nwant\n%s", r.ExitCode, log, want)
			}
		})
	}
}

// log is what an attempt of a job has written.
func (f *preemptField) log(data string, job, attempt int) string {
	dirs, _ := filepath.Glob(filepath.Join(data, "runs", fmt.Sprintf("j%d-a%d-*", job, attempt)))
	var all strings.Builder
	for _, dir := range dirs {
		buf := make([]byte, 1<<16)
		n, _, _ := shim.ReadLog(dir, 0, buf)
		all.Write(buf[:n])
	}
	return all.String()
}
