package agent

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/devicetest/nvmlfake"
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// A successor waits until the memory of its device is free, and its
// neighbour does not.
func TestC5SuccessorWaitsForFreeMemory(t *testing.T) {
	t.Parallel()
	l, p, c := ward(t)
	p.memory["GPU-a"], p.memory["GPU-b"] = 9<<30, 300<<20
	looked := make(chan struct{}, 1)
	p.looked = looked
	c.VacateLimit = time.Minute
	run(t, c)
	l.connected(1)
	l.send(private, nil, minerOf(0, 5), minerOf(1, 6))
	l.await("started", "n1/1", 6)
	for range 5 { // a start that does not wait would be told by then
		<-looked
	}
	if _, ok := l.told("started", "n1/0", 5); ok {
		t.Error("a miner is started on memory that is in use")
	}
	p.with(func() { p.memory["GPU-a"] = 400 << 20 })
	l.await("started", "n1/0", 5)
}

// The wait outlasts the limit of a start, and costs neither a failure nor a reset.
func TestASlowCleanupOnlyDelaysTheNextJob(t *testing.T) {
	t.Parallel()
	l, p, c := ward(t)
	c.VacateLimit, c.CleanupTimeout = time.Nanosecond, time.Hour
	run(t, c)
	l.connected(1)
	l.send(private, nil, jobOf(1, 5, "exec sleep 600", 0)...)
	l.await("started", "n1/0", 5)
	p.with(func() { p.memory["GPU-a"] = 9 << 30 })
	l.send(private, nil, jobOf(2, 6, "exec sleep 600", 0)...)
	l.await("stopped", "n1/0", 5)
	l.send(private, nil, append(jobOf(2, 6, "exec sleep 600", 0), minerOf(1, 7))...)
	l.await("started", "n1/1", 7)
	for _, kind := range []string{"started", "start_failed"} {
		if got, told := l.told(kind, "n1/0", 6); told {
			t.Fatalf("got %+v, want the job to wait", got)
		}
	}
	p.with(func() { p.memory["GPU-a"] = 0 })
	l.await("started", "n1/0", 6)
	p.with(func() { expect.Equal(t, "resets", p.resets, nil) })
}

func TestEveryRecordedCardMinesAndTakesAJob(t *testing.T) {
	t.Parallel()
	n := newRentedNode(t)
	var cards []nvmlfake.GPU
	for name, card := range nvmlfake.Recorded {
		cards = append(cards, card.GPU("GPU-"+name, len(cards), func(name string) int { return startNamed(t, name) }))
	}
	n.script.Set(nil, cards...)
	a := run(t, n.config)
	n.connected(1)
	var miners, jobs []workload.Assignment
	for slot, d := range a.node.GPUs() {
		if !d.Partitioned {
			miners = append(miners, minerOf(slot, 5))
			jobs = append(jobs, jobOf(workload.JobID(slot+1), 6, "exec sleep 600", slot)...)
		}
	}
	expect.Equal(t, "devices", len(jobs), len(cards))
	for _, orders := range [][]workload.Assignment{miners, jobs} {
		n.send(private, nil, orders...)
		for _, order := range orders {
			n.await("started", order.Device, order.Epoch)
			n.is(string(order.Device), workload.Healthy, "")
		}
	}
	expect.Equal(t, "GPUs that others use", len(a.occupancy.UsedByOthers()), 0)
}

// Memory that nobody gives back takes a reset at last,
// and its neighbour is not concerned. A driver that does
// not always answer has not said that the memory is free.
func TestC5MemoryThatIsNotGivenBackQuarantinesItsDevice(t *testing.T) {
	t.Parallel()
	t.Run("driver answers", func(t *testing.T) { memoryHeld(t, false) })
	t.Run("driver answers at times", func(t *testing.T) { memoryHeld(t, true) })
}

func memoryHeld(t *testing.T, faint bool) {
	l, p, c := ward(t)
	p.memory["GPU-a"], p.faint = 9<<30, faint
	c.CleanupTimeout = 200 * time.Millisecond
	run(t, c)
	l.connected(1)
	l.is("n1/0", workload.InQuarantine, "memory-held")
	p.with(func() { p.memory["GPU-a"] = 0 })
	l.is("n1/0", workload.Healthy, "")
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := l.devices["n1/1"]; d != nil && d.Health != string(workload.Healthy) {
		t.Errorf("its neighbour: %v", d)
	}
}

// A process that cannot be killed keeps work off its own device, for as long
// as it is there, also for the next agent.
func TestC6UnkillableProcessHoldsItsDeviceAlone(t *testing.T) {
	t.Parallel()
	l, p, c := ward(t)
	c.CleanupTimeout = time.Nanosecond
	stuck := exec.Command("sleep", "300")
	if err := stuck.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { stuck.Process.Kill(); stuck.Wait() })
	left, err := shim.Identify(stuck.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	t.Run("first agent", func(t *testing.T) {
		a := run(t, c)
		l.connected(1)
		a.Call(t.Context(), func() {
			a.occupancy.BeginCleanup(&part.End{Run: reconcile.Run{Devices: []workload.DeviceID{"n1/0"}}, Ended: runner.Ended{Exit: shim.Exit{Stuck: []shim.Process{left}}}})
		})
		l.is("n1/0", workload.Failing, "unkillable")
	})
	run(t, c)
	l.connected(2)
	l.mu.Lock()
	if d := l.hellos[1].Devices; d[0].Code != "unkillable" || d[1].Health != string(workload.Healthy) {
		t.Errorf("after a restart: %v", d)
	}
	l.mu.Unlock()
	p.with(func() {
		if len(p.resets) > 0 {
			t.Error("reset while the process is there")
		}
	})
	stuck.Process.Kill()
	stuck.Wait()
	l.is("n1/0", workload.Healthy, "")
}

// What ends as soon as it has started leaves its device parked for the driver, whichever of
// the two the agent reads first: it is busy elsewhere until both have happened.
func TestWhatEndsAtOnceLeavesItsDeviceParked(t *testing.T) {
	t.Parallel()
	l, p, c := ward(t)
	c.Heartbeat = 10 * time.Second // the loop is held up, which is no reason to begin anew
	a := run(t, c)
	l.connected(1)
	for i := range 12 {
		epoch := workload.Epoch(5 + i)
		l.send(private, nil, jobOf(workload.JobID(i+1), epoch, "true", 0)...)
		wait.Until(t, "the agent is held up while the job runs", func() bool {
			if _, over := l.told("exited", "n1/0", epoch); over {
				return true // it was quicker
			}
			held := make(chan bool, 1)
			a.Call(t.Context(), func() { held <- endsMeanwhile(a) })
			return <-held
		})
		l.await("exited", "n1/0", epoch)
		p.with(func() {
			if now := p.busy["GPU-a"]; now != workload.Parked {
				t.Errorf("after job %d the driver takes the device for %s", i+1, now)
			}
		})
	}
}

// endsMeanwhile keeps the agent's loop until what is being started has ended.
func endsMeanwhile(a *Agent) bool {
	for id, r := range a.controller.State.Runs {
		if r.PID != 0 {
			continue
		}
		for range 500 {
			if _, err := os.Stat(filepath.Join(a.node.Runner.Dir(string(id)), shim.ExitFile)); err == nil {
				time.Sleep(20 * time.Millisecond) // the runner and the start's worker have yet to say so
				return true
			}
			time.Sleep(10 * time.Millisecond)
		}
	}
	return false
}
