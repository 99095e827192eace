//go:build real

package real

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/agent/device/devicetest/nvmlfake"
)

// gpuWork is the program of the guest's pods and jobs. The scripted NVML lists every process that runs it.
const gpuWork = "sleep 86399"

// realGuest is a Kubernetes or a Slurm with the one node n1, which has two GPUs.
type realGuest struct {
	kind, config string
	daemon       string   // This line for sh runs the node's daemon in the foreground.
	server       *process // The guest is silent while this process stands still.
	// submit hands in work, and withdraw ends it as its user would.
	submit   func(name string, gpus int)
	withdraw func(name string)
	// unfit hands in work for which the node must not be lent.
	unfit func()
}

// loanRig is a cluster whose node mines, and is lent to a guest on demand.
type loanRig struct {
	*cluster
	work atomic.Int64 // It counts the processes that run gpuWork.
}

// daemonCommands returns the lines that start and stop a daemon, as a service manager would.
func daemonCommands(h *home, daemon string) (start, stop string) {
	pid, log := h.path("daemon.pid"), h.path("logs", "daemon")
	start = fmt.Sprintf(`[ -e %[1]s ] || { cd %[4]s; setsid %[3]s >>%[2]s 2>&1 & echo $! >%[1]s; }`, pid, log, daemon, h.dir)
	stop = fmt.Sprintf(`[ ! -e %[1]s ] || { kill -9 $(cat %[1]s); rm %[1]s; echo fenced >>%[2]s; }`, pid, h.path("fences"))
	return start, stop
}

func startLoanRig(h *home, g realGuest) *loanRig {
	t := h.t
	r := &loanRig{cluster: startCluster(h, 0, 0)}
	h.start("pool", "sluice", "practice", "pool", "--listen", "127.0.0.1:3333")
	policy, err := os.ReadFile("testdata/lend/policy.yaml")
	check(t, err)
	r.apply(string(policy))
	library, err := nvmlfake.Build(h.path("tmp"))
	check(t, err)
	script := nvmlfake.NewScript(t)
	r.listWork(script)
	start, stop := daemonCommands(h, g.daemon)
	agent := h.start("n1", "env", "-u", "SLUICE_TOKEN", "SLUICE_JOIN_TOKEN="+h.run("sluice", "token", "node", "n1"), script.Env()[0], "LD_LIBRARY_PATH="+filepath.Dir(library),
		"PATH="+strings.Join(h.bins, ":")+":/usr/sbin", "sluice", "agent", "--site", "hall", "--hall", "air", "--data-dir", h.path("n1"), "--own-accounts=false", "--servers", r.grpc,
		"--guest", g.kind, "--guest-config", g.config, "--guest-start", start, "--guest-stop", stop)
	t.Cleanup(func() {
		g.server.Process.Signal(syscall.SIGCONT)
		if t.Failed() {
			for _, verb := range [][]string{{"service", "show", "guest"}, {"job", "list", "--all"}, {"node", "show", "n1"}} {
				out, _, _ := h.try("sluice", verb...)
				t.Log(out)
			}
		}
		agent.Process.Signal(syscall.SIGTERM)
		<-agent.done
		h.try("sluice", "agent", "clear", "--data-dir", h.path("n1")) // A shim that ends in order removes its cgroups.
	})
	r.awaitUse("mining")
	h.run("sluice", "service", "apply", "-f", h.write("service.yaml", fmt.Sprintf(`kind: Service
name: guest
job: {gang: {gpus: 2}, checkpoint: {grace: %s}, value: {bid: 2 USD/GPU-h}}
replicas: {min: 0, max: 1, linger: 3s}
lend: {to: %s}
`, guestGrace, g.kind)))
	return r
}

// listWork keeps the scripted NVML's list of processes true, and fails the test if the guest's work
// ever runs beside a miner.
func (r *loanRig) listWork(script *nvmlfake.Script) {
	network, err := os.Readlink("/proc/self/ns/net")
	check(r.t, err)
	listed := "none"
	look := func() {
		processes := inNetwork(network)
		work := running(processes, gpuWork)
		if pids := strings.ReplaceAll(strings.Trim(fmt.Sprint(work), "[]"), " ", ","); pids != listed {
			listed = pids
			script.Set(nil, nvmlfake.New("GPU-a", 0).With("memory_used", "0", "pids", pids), nvmlfake.New("GPU-b", 1).With("memory_used", "0"))
		}
		// Work that runs before and after the look for miners has run beside them.
		if miners := running(processes, "sluice practice miner"); len(miners) > 0 && len(running(work, gpuWork)) > 0 {
			r.t.Errorf("got the miners %v beside the guest's processes %v, want none", miners, work)
		}
		r.work.Store(int64(len(work)))
	}
	look()
	done := make(chan struct{})
	go func() {
		defer close(done)
		for ; r.t.Context().Err() == nil; time.Sleep(100 * time.Millisecond) {
			look()
		}
	}()
	r.t.Cleanup(func() { <-done })
}

// running returns the processes whose command line begins with some words, apart from the program's folder.
func running(pids []int, words string) []int {
	return slices.DeleteFunc(slices.Clone(pids), func(pid int) bool {
		args := commandLine(pid)
		args[0] = filepath.Base(args[0])
		return !strings.HasPrefix(strings.Join(args, " "), words)
	})
}

func (r *loanRig) awaitUse(use string) {
	r.t.Helper()
	r.until("both GPUs are "+use, func() (bool, string) {
		out := r.run("sluice", "gpu", "list", "-o", "json")
		var gpus []struct{ Use string }
		check(r.t, json.Unmarshal([]byte(out), &gpus))
		return len(gpus) == 2 && gpus[0].Use == use && gpus[1].Use == use, out
	})
}

func (r *loanRig) awaitWork(want int64) {
	r.t.Helper()
	r.until(fmt.Sprint("the guest has ", want, " processes"), func() (bool, string) { return r.work.Load() == want, fmt.Sprint(r.work.Load()) })
}

func (r *loanRig) gridCall(to string) {
	r.apply("kind: Override\nname: call\nscope: {site: hall}\npower: {to: " + to + "}\nreason: the grid calls\n")
}

const guestGrace = 10 * time.Second

// checkNotFenced judges the hand-back of a guest that obeys. Without -all, a busy machine may make it miss its grace.
func checkNotFenced(h *home, took time.Duration) {
	h.t.Helper()
	fenced := os.Remove(h.path("fences")) == nil
	if fenced && (took < guestGrace || *all) {
		h.t.Errorf("got a fence in a hand-back of %s, want none for a guest that obeys", took)
	}
}

// lendErrand lends the node three times. It gets the node back when the work ends, when the grid calls,
// and from a guest that is silent. With -all it repeats the first two, and logs their medians.
func lendErrand(h *home, g realGuest) {
	t := h.t
	r := startLoanRig(h, g)
	g.unfit()
	var starts, calls []time.Duration
	lend := func(name string) {
		began := time.Now()
		g.submit(name, 1)
		r.awaitWork(1)
		starts = append(starts, time.Since(began).Round(10*time.Millisecond))
		r.awaitUse("training")
	}
	rounds := 1
	if *all {
		rounds = 5
	}
	for i := range rounds {
		ends, called := fmt.Sprint("ends", i), fmt.Sprint("called", i)
		lend(ends)
		withdrawn := time.Now()
		g.withdraw(ends)
		r.awaitUse("mining")
		checkNotFenced(h, time.Since(withdrawn))

		lend(called)
		began := time.Now()
		r.gridCall("100W")
		r.awaitUse("parked")
		calls = append(calls, time.Since(began).Round(10*time.Millisecond))
		checkNotFenced(h, time.Since(began))
		r.awaitWork(0)
		g.withdraw(called)
		r.gridCall("20kW")
		r.awaitUse("mining")
	}

	lend("frozen")
	os.Remove(h.path("fences"))
	check(t, g.server.Process.Signal(syscall.SIGSTOP))
	r.gridCall("100W")
	r.awaitUse("parked")
	r.awaitWork(0)
	if _, err := os.Stat(h.path("fences")); err != nil {
		t.Errorf("the silent guest was not fenced: %v", err)
	}
	check(t, g.server.Process.Signal(syscall.SIGCONT))
	h.until("the agent starts the guest's daemon again", func() (bool, string) {
		_, err := os.Stat(h.path("daemon.pid"))
		return err == nil, fmt.Sprint(err)
	})
	g.withdraw("frozen")
	r.gridCall("20kW")
	r.awaitUse("mining")
	lend("again")
	g.withdraw("again")
	r.awaitWork(0)

	slices.Sort(starts)
	slices.Sort(calls)
	t.Logf("from submission to running on a node that mined: median %s of %v", starts[len(starts)/2], starts)
	t.Logf("from a grid call to a free node: median %s of %v", calls[len(calls)/2], calls)
}
