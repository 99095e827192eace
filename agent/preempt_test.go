package agent

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/checkpoint"
)

var preemptions = flag.Int("preemptions", 40, "seeded preemptions of TestPreemptionLosesNothingAcknowledged")

// willing are the jobs that save when told; all others lose what they did
// since their last checkpoint, and no more.
var willing = map[string]bool{"good": true, "on": true, "says": true, "polls": true, "slow": true, "twice": true, "early": true, "retry": true}

var saverModes = []string{"good", "on", "says", "polls", "slow", "twice", "early", "retry", "ignore", "late", "torn", "dies", "astray"}

// field gives four devices of one agent to four lines of jobs, each preempted
// again and again, and compares what the leader is told with what the jobs
// wrote down themselves.
type preemptField struct {
	t   *testing.T
	l   *leader
	dir string

	mu     sync.Mutex
	orders map[workload.DeviceID]workload.Assignment
	epoch  workload.Epoch
	seen   map[string]int           // by mode
	newest map[workload.JobID]int64 // acknowledged step
}

func (f *preemptField) order(as workload.Assignment) workload.Epoch {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.epoch++
	as.Epoch = f.epoch
	f.orders[as.Device] = as
	f.l.send(private, nil, slices.Collect(maps.Values(f.orders))...)
	return as.Epoch
}

// F: whatever a job does when it is told to save, nothing is lost beyond its
// last acknowledged checkpoint, what is acknowledged can be resumed from, and
// what is lost is said.
func TestPreemptionLosesNothingAcknowledged(t *testing.T) {
	t.Parallel()
	l := newLeader(t)
	c := config(t.TempDir(), l.address)
	c.Heartbeat = 4 * time.Second // a busy machine must not end the session
	run(t, c)
	l.connected(1)
	f := &preemptField{t: t, l: l, dir: t.TempDir(), orders: map[workload.DeviceID]workload.Assignment{}, seen: map[string]int{}, newest: map[workload.JobID]int64{}}
	rounds := *preemptions
	if testing.Short() {
		rounds = min(rounds, len(saverModes))
	}
	began := time.Now()
	var wg sync.WaitGroup
	for slot := range 4 {
		wg.Go(func() {
			for n := slot; n < rounds && !t.Failed(); n += 4 {
				// Three preemptions of one job make a chain of resumes.
				f.preempt(workload.NewDeviceID("n1", slot), n/12*4+slot, n/4%3+1, saverModes[n%len(saverModes)], rand.New(rand.NewPCG(uint64(n), 6)))
			}
		})
	}
	wg.Wait()
	for _, mode := range saverModes {
		if f.seen[mode] == 0 && rounds >= len(saverModes) {
			t.Errorf("no job of mode %q was preempted", mode)
		}
	}
	t.Logf("figure: %d preemptions in %.1f s: %v", rounds, time.Since(began).Seconds(), f.seen)
}

// preempt runs one attempt of a job and takes its device away.
func (f *preemptField) preempt(device workload.DeviceID, job, attempt int, mode string, rng *rand.Rand) {
	id := workload.JobID(job + 1)
	truth := filepath.Join(f.dir, fmt.Sprintf("truth-%d", id))
	grace := 20 * time.Second
	if !willing[mode] {
		grace = 400 * time.Millisecond
	}
	spec := workload.Spec{Name: "j", Run: workload.Run{Command: []string{"sluice", "saver", mode}, Env: map[string]string{"TRUTH": truth}},
		Checkpoint: workload.Checkpoint{Signal: "SIGUSR1", Dir: filepath.Join(f.dir, "ckpt-{job}")}}
	epoch := f.order(workload.Assignment{Device: device, Use: workload.Use{Kind: workload.Training, Job: id}, Lease: time.Minute, StopGrace: grace,
		Train: &workload.TrainOrder{Job: id, Attempt: attempt, World: 1, Devices: []workload.DeviceID{device}, Master: "127.0.0.1", Spec: spec}})
	f.l.await("started", device, epoch)
	wait.Until(f.t, "the job steps", func() bool { return strings.Contains(f.read(truth), fmt.Sprintf("%d resumed ", attempt)) })
	time.Sleep(time.Duration(rng.IntN(120)) * time.Millisecond) // any moment, in the middle of a save or not
	f.order(workload.Assignment{Device: device, Use: workload.Use{Kind: workload.Parked}})
	var r reconcile.Report
	wait.Until(f.t, fmt.Sprintf("job %d in mode %s ends", id, mode), func() bool {
		var ok bool
		if r, ok = f.l.told("stopped", device, epoch); !ok {
			r, ok = f.l.told("exited", device, epoch)
		}
		return ok
	})
	f.mu.Lock()
	f.seen[mode]++
	f.mu.Unlock()
	f.judge(id, attempt, mode, epoch, r, f.read(truth))
}

func (f *preemptField) read(file string) string {
	data, _ := os.ReadFile(file)
	return string(data)
}

// judge compares the end of an attempt with the job's own record.
func (f *preemptField) judge(id workload.JobID, attempt int, mode string, epoch workload.Epoch, r reconcile.Report, truth string) {
	bad := func(format string, args ...any) {
		f.t.Errorf("job %d.%d %s: %s\nreport %+v %+v\n%s", id, attempt, mode, fmt.Sprintf(format, args...), r, r.Progress, truth)
	}
	if strings.Contains(truth, "BROKEN") {
		bad("the job says that a promise was broken")
	}
	var resumed, prepared, tells, saved int64 = 0, -1, -1, -1
	for line := range strings.Lines(truth) {
		var n int
		var word string
		var step int64
		if fmt.Sscan(line, &n, &word, &step); n == attempt {
			switch word {
			case "resumed":
				resumed = step
			case "prepared":
				prepared = step
			case "tells":
				tells = step
			case "saved":
				saved = step
			}
		}
	}
	if want := f.last(id); resumed != want {
		bad("it resumed from step %d, the newest acknowledged is %d", resumed, want)
	}
	p := r.Progress
	if p == nil {
		if saved >= 0 {
			bad("nothing is told of what it saved")
		}
		return
	}
	switch {
	case p.Saved == nil && saved >= 0:
		bad("step %d was saved and is not acknowledged", saved)
	case p.Saved != nil && p.Saved.Step != saved && p.Saved.Step != tells:
		bad("step %d is acknowledged, it saved %d last", p.Saved.Step, saved)
	case p.Saved != nil:
		file := filepath.Join(f.dir, fmt.Sprintf("ckpt-%d", id), fmt.Sprintf("epoch-%d", epoch), p.Saved.Path)
		if step, ok := loadStep(file); !ok || step != p.Saved.Step || p.Saved.Proof != checkpoint.ByDigest {
			bad("what is acknowledged cannot be resumed from: step %d, %v", step, ok)
		}
		f.mu.Lock()
		f.newest[id] = p.Saved.Step
		f.mu.Unlock()
	}
	switch {
	case willing[mode] && prepared >= 0:
		if p.Saved == nil || p.Saved.Step < prepared || !p.Answered || p.LostMs > 0 {
			bad("it saved when it was told at step %d, and work is lost", prepared)
		}
	case !willing[mode] && prepared > saved+20: // a step takes 2 ms at least
		if p.LostMs < (prepared-max(saved, resumed))*2/3 {
			bad("only %d ms are said to be lost between steps %d and %d", p.LostMs, saved, prepared)
		}
	}
}

// last is the newest acknowledged step of a job.
func (f *preemptField) last(id workload.JobID) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.newest[id]
}
