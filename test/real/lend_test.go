//go:build real

package real

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/agent/device/devicetest/nvmlfake"
)

// guestNodes have two GPUs each. The guest tells them apart, and each piece of its work asks for one of them.
var guestNodes = []string{"n1", "n2"}

// gpuWork is the program of the guest's pods and jobs on a node. The node's scripted NVML lists every process that runs it.
func gpuWork(node string) string { return "sleep 8639" + node[1:] }

// cpuWork is the program of work without GPUs.
const cpuWork = "sleep 86300"

func workProgram(node string, gpus int) string {
	if gpus == 0 {
		return cpuWork
	}
	return gpuWork(node)
}

// realGuest is a Kubernetes or a Slurm with guestNodes.
type realGuest struct {
	kind, config string
	daemon       func(node string) string // This line for sh runs a node's daemon in the foreground.
	server       *process                 // The guest is silent while this process stands still.
	// submit hands in work that only one node suits, and withdraw ends it as its user would.
	submit   func(name, node string, gpus int)
	withdraw func(name string)
	// unfit hands in work for which no node must be lent.
	unfit func()
	// closeAsReleased closes a node as the agent of an earlier release does.
	closeAsReleased func(node string)
	// drain takes a node out as an administrator does, and drained reports whether that still holds.
	drain   func(node string)
	drained func(node string) bool
	// requeued reports whether work that was killed will run again. It is nil if the guest restarts no work.
	requeued func(name string) (bool, string)
}

// loanRig is a cluster whose nodes mine, and are lent to a guest on demand.
type loanRig struct {
	*cluster
	network string
}

// onNode returns a line for sh that runs another under a node's host name.
func onNode(node, line string) string {
	return fmt.Sprintf("unshare --uts sh -c 'busybox hostname %s && exec %s'", node, line)
}

// daemonCommands returns the lines that start and stop a node's daemon, as a service manager would.
func daemonCommands(h *home, node, daemon string) (start, stop string) {
	pid, log := h.path(node+".pid"), h.path("logs", "daemon-"+node)
	start = fmt.Sprintf(`[ -e %[1]s ] || { cd %[4]s; setsid %[3]s >>%[2]s 2>&1 & echo $! >%[1]s; }`, pid, log, onNode(node, daemon), h.dir)
	stop = fmt.Sprintf(`[ ! -e %[1]s ] || { kill -9 $(cat %[1]s); rm %[1]s; echo fenced >>%[2]s; }`, pid, h.path("fences"))
	return start, stop
}

func startDaemons(h *home, g realGuest) {
	for _, node := range guestNodes {
		start, _ := daemonCommands(h, node, g.daemon(node))
		h.run("sh", "-c", start)
	}
}

func newLoanRig(h *home) *loanRig {
	network, err := os.Readlink("/proc/self/ns/net")
	check(h.t, err)
	r := &loanRig{cluster: startCluster(h, 0, 0), network: network}
	h.start("pool", "sluice", "practice", "pool", "--listen", "127.0.0.1:3333")
	policy, err := os.ReadFile("testdata/lend/policy.yaml")
	check(h.t, err)
	r.apply(string(policy))
	return r
}

func (r *loanRig) startAgents(g realGuest) {
	library, err := nvmlfake.Build(r.path("tmp"))
	check(r.t, err)
	for _, node := range guestNodes {
		script := nvmlfake.NewScript(r.t)
		r.listWork(node, script)
		start, stop := daemonCommands(r.home, node, g.daemon(node))
		agent := r.start(node, "env", "-u", "SLUICE_TOKEN", "SLUICE_JOIN_TOKEN="+r.run("sluice", "token", "node", node), script.Env()[0], "LD_LIBRARY_PATH="+filepath.Dir(library),
			"PATH="+strings.Join(r.bins, ":")+":/usr/sbin", "SLUICE_GUEST_START="+start, "SLUICE_GUEST_STOP="+stop, "sh", "-c", "exec "+onNode(node,
				fmt.Sprintf("sluice agent --site hall --hall air --data-dir %s --own-accounts=false --servers %s --guest %s --guest-config %s", r.path(node), r.grpc, g.kind, g.config)))
		r.agents[node] = agent
		r.t.Cleanup(func() {
			agent.Process.Signal(syscall.SIGTERM)
			<-agent.done
			r.try("sluice", "agent", "clear", "--data-dir", r.path(node)) // A shim that ends in order removes its cgroups.
		})
	}
	r.t.Cleanup(func() {
		g.server.Process.Signal(syscall.SIGCONT)
		r.server.Process.Signal(syscall.SIGCONT)
		if r.t.Failed() {
			for _, verb := range [][]string{{"service", "show", "guest"}, {"job", "list", "--all"}, {"gpu", "list"}} {
				out, _, _ := r.try("sluice", verb...)
				r.t.Log(out)
			}
		}
	})
}

// listWork keeps a node's scripted NVML true, and fails the test if the guest's work ever runs beside a miner.
func (r *loanRig) listWork(node string, script *nvmlfake.Script) {
	listed := "none"
	look := func() {
		processes := inNetwork(r.network)
		work := running(processes, gpuWork(node))
		if pids := strings.ReplaceAll(strings.Trim(fmt.Sprint(work), "[]"), " ", ","); pids != listed {
			listed = pids
			script.Set(nil, nvmlfake.New("GPU-a"+node, 0).With("pids", pids), nvmlfake.New("GPU-b"+node, 1))
		}
		// Work that runs before and after the look for miners has run beside them.
		if miners := minersOn(node, processes); len(work) > 0 && len(miners) > 0 && len(running(work, gpuWork(node))) > 0 {
			r.t.Errorf("%s: got the miners %v beside the guest's processes %v, want none", node, miners, work)
		}
	}
	look()
	var wg sync.WaitGroup
	wg.Go(func() {
		for ; r.t.Context().Err() == nil; time.Sleep(200 * time.Millisecond) {
			look()
		}
	})
	r.t.Cleanup(wg.Wait)
}

// running returns the processes whose command line begins with some words, apart from the program's folder.
func running(pids []int, words string) []int {
	return slices.DeleteFunc(slices.Clone(pids), func(pid int) bool {
		args := commandLine(pid)
		args[0] = filepath.Base(args[0])
		return !strings.HasPrefix(strings.Join(args, " "), words)
	})
}

func minersOn(node string, pids []int) []int {
	return running(pids, "sluice practice miner --pool 127.0.0.1:3333 --worker practice."+node)
}

// awaitUse waits until both GPUs of each node have a use.
func (r *loanRig) awaitUse(use string, nodes ...string) {
	r.t.Helper()
	r.until(fmt.Sprint("the GPUs of ", nodes, " are ", use), func() (bool, string) {
		out := r.run("sluice", "gpu", "list", "-o", "json")
		var gpus []struct{ Node, Use string }
		check(r.t, json.Unmarshal([]byte(out), &gpus))
		have := 0
		for _, gpu := range gpus {
			if gpu.Use == use && slices.Contains(nodes, gpu.Node) {
				have++
			}
		}
		return have == 2*len(nodes), fmt.Sprint(gpus)
	})
}

// awaitWork waits until so many processes run a program, and returns them.
func (r *loanRig) awaitWork(program string, want int) (pids []int) {
	r.t.Helper()
	r.until(fmt.Sprint(want, " processes run ", program), func() (bool, string) {
		pids = running(inNetwork(r.network), program)
		return len(pids) == want, fmt.Sprint(pids)
	})
	return pids
}

func (r *loanRig) gridCall(to string) {
	r.apply("kind: Override\nname: call\nscope: {site: hall}\npower: {to: " + to + "}\nreason: the grid calls\n")
}

const (
	guestGrace = 10 * time.Second
	guestLease = 3 * time.Second
)

// checkNotFenced judges the hand-back of a guest that obeys. Without -all, a busy machine may make it miss its grace.
func checkNotFenced(h *home, took time.Duration) {
	h.t.Helper()
	fenced := os.Remove(h.path("fences")) == nil
	if fenced && (took < guestGrace || *all) {
		h.t.Errorf("got a fence in a hand-back of %s, want none for a guest that obeys", took)
	}
}

// lendErrand brings Sluice to a busy guest, and then lends the mining nodes and takes them back.
func lendErrand(h *home, g realGuest) {
	for _, node := range guestNodes {
		g.submit("old-"+node, node, 1)
	}
	r := newLoanRig(h)
	r.arriveAndFail(g)
	g.unfit()
	r.lendAndTakeBack(g)
	r.fence(g)
}

// arriveAndFail sets Sluice up beside the guest's running work, and stops Sluice's server for longer than the lease.
// Neither may stop any of that work, or keep new work from starting.
func (r *loanRig) arriveAndFail(g realGuest) {
	work := slices.Concat(r.awaitWork(gpuWork("n1"), 1), r.awaitWork(gpuWork("n2"), 1))
	g.closeAsReleased("n2")
	r.startAgents(g)
	g.submit("setup", "n2", 1)
	work = append(work, r.awaitWork(gpuWork("n2"), 2)...)
	r.run("sluice", "service", "apply", "-f", r.write("service.yaml", fmt.Sprintf(`kind: Service
name: guest
job: {gang: {gpus: 2}, checkpoint: {grace: %s}, value: {bid: 2 USD/GPU-h}, limits: {lease: %s}}
replicas: {min: 0, max: 2, linger: 3s}
lend: {to: %s}
`, guestGrace, guestLease, g.kind)))
	r.awaitUse("training", guestNodes...)

	check(r.t, r.server.Process.Signal(syscall.SIGSTOP))
	stopped := time.Now()
	r.run("sluice", "agent", "give-back", "--data-dir", r.path("n2"))
	r.until("the lease is over", func() (bool, string) { return time.Since(stopped) > guestLease+time.Second, "" })
	g.submit("outage", "n1", 1)
	work = append(work, r.awaitWork(gpuWork("n1"), 2)...)
	check(r.t, r.server.Process.Signal(syscall.SIGCONT))
	r.run("sluice", "agent", "give-back", "--undo", "--data-dir", r.path("n2"))

	slices.Sort(work)
	work = slices.Compact(work)
	left := running(work, "sleep")
	r.t.Logf("the guest's jobs that the set-up or the outage stopped: %d of %d", len(work)-len(left), len(work))
	if len(left) != 4 || len(work) != 4 {
		r.t.Errorf("got %v of the guest's processes %v, want the same four", left, work)
	}
	for _, name := range []string{"old-n1", "old-n2", "setup", "outage"} {
		g.withdraw(name)
	}
	r.awaitUse("mining", guestNodes...)
	os.Remove(r.path("fences"))
}

// lend submits work for a mining node, and returns how long it took to start.
func (r *loanRig) lend(g realGuest, name, node string) time.Duration {
	began := time.Now()
	g.submit(name, node, 1)
	r.awaitWork(gpuWork(node), 1)
	took := time.Since(began).Round(10 * time.Millisecond)
	r.awaitUse("training", node)
	return took
}

// lendAndTakeBack lends the node that the work asks for, and takes it back when the grid calls. With -all it repeats
// that, and logs the medians.
func (r *loanRig) lendAndTakeBack(g realGuest) {
	var starts, calls []time.Duration
	rounds := 1
	if *all {
		rounds = 5
	}
	for i := range rounds {
		name := fmt.Sprint("called", i)
		miners := minersOn("n1", inNetwork(r.network))
		starts = append(starts, r.lend(g, name, "n2"))
		if now := minersOn("n1", inNetwork(r.network)); len(now) == 0 || !slices.Equal(now, miners) {
			r.t.Errorf("got the miners %v on the node that no work asks for, want %v as before", now, miners)
		}
		began := time.Now()
		r.gridCall("100W")
		r.awaitUse("parked", guestNodes...)
		calls = append(calls, time.Since(began).Round(10*time.Millisecond))
		checkNotFenced(r.home, time.Since(began))
		r.awaitWork(gpuWork("n2"), 0)
		g.withdraw(name)
		r.gridCall("20kW")
		r.awaitUse("mining", guestNodes...)
	}
	slices.Sort(starts)
	slices.Sort(calls)
	r.t.Logf("from submission to running on a node that mined: median %s of %v", starts[len(starts)/2], starts)
	r.t.Logf("from a grid call to a free node: median %s of %v", calls[len(calls)/2], calls)
}

// fence takes a node from a guest that is silent, and lends it again for work without GPUs. An administrator drains the
// other node while it is closed, and that outlasts a give-back without an agent.
func (r *loanRig) fence(g realGuest) {
	g.drain("n2")
	r.lend(g, "frozen", "n1")
	r.until("the agent has seen the work", func() (bool, string) {
		out := r.run("sluice", "service", "show", "guest", "-o", "json")
		var service struct{ Replicas []struct{ Load json.Number } }
		check(r.t, json.Unmarshal([]byte(out), &service))
		return slices.ContainsFunc(service.Replicas, func(r struct{ Load json.Number }) bool { return r.Load == "1" }), out
	})
	check(r.t, g.server.Process.Signal(syscall.SIGSTOP))
	r.gridCall("100W")
	r.awaitUse("parked", guestNodes...)
	r.awaitWork(gpuWork("n1"), 0)
	if _, err := os.Stat(r.path("fences")); err != nil {
		r.t.Errorf("the silent guest was not fenced: %v", err)
	}
	check(r.t, g.server.Process.Signal(syscall.SIGCONT))
	r.until("the agent starts the guest's daemon again", func() (bool, string) {
		_, err := os.Stat(r.path("n1.pid"))
		return err == nil, fmt.Sprint(err)
	})
	if g.requeued != nil {
		r.until("the killed work is requeued", func() (bool, string) { return g.requeued("frozen") })
	}
	g.withdraw("frozen")
	r.gridCall("20kW")
	r.awaitUse("mining", guestNodes...)
	g.submit("plain", "n1", 0)
	check(r.t, r.agents["n2"].Process.Signal(syscall.SIGTERM))
	<-r.agents["n2"].done
	out := r.run("sluice", "agent", "give-back", "--data-dir", r.path("n2"))
	if !g.drained("n2") || !strings.Contains(out, "gets no work") {
		r.t.Errorf("got %q and drained %t, want the administrator's drain to stay and be named", out, g.drained("n2"))
	}
	if miners := minersOn("n2", inNetwork(r.network)); len(miners) > 0 {
		r.t.Errorf("got the miners %v on a node that was given back without its agent, want none", miners)
	}
	r.awaitWork(cpuWork, 1)
	g.withdraw("plain")
	r.awaitWork(cpuWork, 0)
}
