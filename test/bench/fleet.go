package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/scheduler"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/config/configtest"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/sessions"
)

var (
	fleetNodes   = flag.Int("nodes", 10_000, "simulated agents of the part fleet, each with its own mutual TLS connection")
	fleetJobs    = flag.Int("fleet-jobs", 0, "jobs that wait in the queue meanwhile; 100000 for the figure of memory")
	fleetProfile = flag.String("profile", "", "directory for profiles of the server: processor while it is watched, heap with the fleet")
	fleetSteady  = flag.Duration("steady", 60*time.Second, "how long the fleet is watched")
)

const fleetPolicy = `kind: Cluster
name: default
currency: USD
---
kind: Site
name: north
zone: UTC
power: {cooling: {pue: 1.0}}
tariff: flat
---
` + configtest.Market + `---
kind: Tenant
name: default
transferPrice: 0.20 USD/GPU-h
`

// rig is a server in this process with its agents in another, so that what the
// server takes can be told apart.
type rig struct {
	dir    string
	server *scheduler.Server
	agents *fleetProcess
	stop   context.CancelFunc
	ran    chan error

	nodes, devices int // devices of each node
}

// newRig starts a server with the fleet's policy.
func newRig(ctx context.Context) (r *rig, err error) {
	dir, err := os.MkdirTemp("", "sluice-fleet-")
	if err != nil {
		return nil, err
	}
	r = &rig{dir: dir, stop: func() {}, ran: make(chan error, 1), nodes: *fleetNodes, devices: 1}
	sessions.TuneGC() // as `sluice server`
	defer func() {
		if err != nil {
			err = errors.Join(err, r.close())
		}
	}()
	r.server, err = scheduler.New(scheduler.Config{ID: "s1", Dir: filepath.Join(dir, "server"), GRPC: "127.0.0.1:0", HTTP: "127.0.0.1:0", Raft: "127.0.0.1:0",
		Bootstrap: true, Volatile: true, Version: "bench",
		Log: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))})
	if err != nil {
		return r, err
	}
	running, stop := context.WithCancel(ctx)
	r.stop = stop
	go func() { r.ran <- r.server.Run(running) }()
	docs, err := config.Parse("fleet.yaml", []byte(fleetPolicy))
	if err != nil {
		return r, err
	}
	var edits []config.Edit
	for i := range docs {
		edits = append(edits, config.Edit{Put: &docs[i]})
	}
	if _, err := r.server.PolicySource().Apply(ctx, config.Batch{Actor: "bench", Edits: edits}, config.AnyRevision); err != nil {
		return r, err
	}
	return r, r.server.WaitFor(ctx, func(v *state.View) bool { return v.Revision > 0 })
}

func (r *rig) close() error {
	if r.agents != nil {
		r.agents.stop()
	}
	var err error
	if r.server != nil {
		r.stop()
		err = errors.Join(<-r.ran, r.server.Close())
	}
	return errors.Join(err, os.RemoveAll(r.dir))
}

// connect lets all agents in, and waits until the state has them.
func (r *rig) connect(ctx context.Context, what string) (row, error) {
	cpu, begun := cpuTime(), time.Now()
	if err := r.agents.say("connect"); err != nil {
		return row{}, err
	}
	defer context.AfterFunc(ctx, func() { r.agents.cmd.Process.Kill() })()
	line, err := r.agents.hear("connected")
	if err != nil {
		return row{}, fmt.Errorf("the %d agents did not all connect: %w", r.nodes, cmp.Or(context.Cause(ctx), err))
	}
	in := row{what, r.nodes, fmt.Sprintf("%s, %s of CPU; %s", millis(time.Since(begun)), millis(cpuTime()-cpu), line)}
	return in, r.server.WaitFor(ctx, func(v *state.View) bool { return v.Nodes.Len() >= r.nodes })
}

// fleet measures what ten thousand agents cost. They speak the real protocol over
// loopback: heartbeats at the leader's pace, a changed sample each 5 s, orders acknowledged as done.
func fleet() (out []row, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Minute)
	defer cancel()
	r, err := newRig(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.close()) }()
	server := r.server
	base := liveHeap()
	if err := r.attach(); err != nil {
		return nil, err
	}
	agents := r.agents
	in, err := r.connect(ctx, "fleet connects")
	if err != nil {
		return out, err
	}
	out = append(out, in)
	if err := queueJobs(ctx, server, *fleetJobs); err != nil {
		return out, err
	}
	steady, err := r.steady(ctx, *fleetSteady)
	if err != nil {
		return out, err
	}
	out = append(out, steady)
	with := liveHeap()
	if err := agents.say("leave"); err != nil {
		return out, err
	}
	if _, err := agents.hear("left"); err != nil {
		return out, err
	}
	time.Sleep(3 * time.Second)
	without := liveHeap()
	out = append(out, row{"live heap of the server", *fleetNodes, fmt.Sprintf("%s with %d jobs, of which %s before fleet and jobs; connections apart %.1f KiB each (heap and stacks)",
		mib(without.heap), *fleetJobs, mib(base.heap), float64(with.heap+with.stack-without.heap-without.stack)/float64(*fleetNodes)/1024)})
	in, err = r.connect(ctx, "fleet comes back as one")
	return append(out, in), err
}

// steady watches a fleet that has nothing left to be told.
func (r *rig) steady(ctx context.Context, span time.Duration) (row, error) {
	settle(ctx, r.server)
	fmt.Fprintf(os.Stderr, "bench: watching the fleet for %s\n", span)
	before, err := r.agents.sent()
	if err != nil {
		return row{}, err
	}
	profiled, err := profileServer(*fleetProfile)
	if err != nil {
		return row{}, err
	}
	cpu, begun := cpuTime(), time.Now()
	time.Sleep(span)
	after, err := r.agents.sent()
	if err != nil {
		return row{}, err
	}
	took := time.Since(begun)
	figures := fmt.Sprintf("%.1f %% over %s, in which the agents sent %.0f messages a second", 100*float64(cpuTime()-cpu)/float64(took), span, float64(after-before)/took.Seconds())
	return row{"fleet steady: share of a core", r.nodes, figures}, profiled()
}

// settle waits until the server has nothing left to order, or a minute.
func settle(ctx context.Context, s *scheduler.Server) {
	fmt.Fprintln(os.Stderr, "bench: waiting until the server has nothing left to order")
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for quiet := 0; quiet < 10 && ctx.Err() == nil; quiet++ {
		before := index(ctx, s)
		time.Sleep(time.Second)
		if index(ctx, s) > before+2 {
			quiet = 0
		}
	}
}

func index(ctx context.Context, s *scheduler.Server) (index uint64) {
	s.WaitFor(ctx, func(v *state.View) bool { index = v.Index; return true })
	return index
}

type memoryUse struct{ heap, stack int64 }

// liveHeap is what is left after collections, each of which halves stacks that a
// handshake has made too large.
func liveHeap() memoryUse {
	for range 4 {
		runtime.GC()
	}
	debug.FreeOSMemory()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return memoryUse{int64(m.HeapAlloc), int64(m.StackInuse)}
}

// cpuTime is what this process has used of any processor.
func cpuTime() time.Duration {
	var u syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// fleetProcess is the process of the agents; orders and answers are lines.
type fleetProcess struct {
	cmd *exec.Cmd
	in  *bufio.Writer
	out *bufio.Scanner
}

// attach starts the process of the agents.
func (r *rig) attach() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(self, "fleet-agents", r.server.GRPCAddr(), filepath.Join(r.dir, "server", "ca"), strconv.Itoa(r.nodes), strconv.Itoa(r.devices))
	cmd.Stderr = os.Stderr
	fmt.Fprintf(os.Stderr, "bench: enrolling %d agents\n", r.nodes)
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	r.agents = &fleetProcess{cmd: cmd, in: bufio.NewWriter(in), out: bufio.NewScanner(out)}
	_, err = r.agents.hear("enrolled")
	return err
}

func (p *fleetProcess) say(line string) error {
	fmt.Fprintln(p.in, line)
	return p.in.Flush()
}

func (p *fleetProcess) hear(word string) (string, error) {
	for p.out.Scan() {
		if rest, ok := strings.CutPrefix(p.out.Text(), word); ok {
			return strings.TrimSpace(rest), nil
		}
	}
	return "", errors.Join(errors.New("the fleet ended"), p.out.Err())
}

// sent is how many messages all agents have sent.
func (p *fleetProcess) sent() (int, error) {
	if err := p.say("count"); err != nil {
		return 0, err
	}
	text, err := p.hear("sent")
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(text)
}

func (p *fleetProcess) stop() {
	p.cmd.Process.Kill()
	p.cmd.Wait()
}
