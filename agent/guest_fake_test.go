package agent

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"net/rpc"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/device/devicetest/nvmlfake"
	"github.com/sluice-project/sluice/agent/device/nvml"
	"github.com/sluice-project/sluice/agent/guest"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// fakeGuest is a scheduler whose pods are real processes on a scripted NVML. Like a kubelet, its daemon
// starts every process again that dies, even while the API is silent.
type fakeGuest struct {
	t    *testing.T
	dir  string
	nvml *nvmlfake.Script

	mu      sync.Mutex
	open    bool
	silent  bool
	waiting []*fakePod
	pods    []*fakePod
	listed  string // NVML lists these pids.
	fences  int
	fenced  bool
}

type fakePod struct {
	id string
	// A guarded pod has a disruption budget, and a stubborn one does not end when it is deleted.
	guarded, stubborn bool
	// A late pod has not opened its GPU yet, so NVML does not list it.
	late    bool
	leaving bool
	cmd     *exec.Cmd
	process shim.Process
}

func newFakeGuest(t *testing.T) *fakeGuest {
	// The folder's name is short, because it holds a socket.
	dir, err := os.MkdirTemp("", "guest")
	if err != nil {
		t.Fatal(err)
	}
	g := &fakeGuest{t: t, dir: dir, nvml: nvmlfake.NewScript(t), open: true, listed: "none"}
	g.step()
	listener, err := net.Listen("unix", g.socket())
	if err != nil {
		t.Fatal(err)
	}
	server := rpc.NewServer()
	if err := server.Register(&GuestAPI{g}); err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go server.ServeConn(conn)
		}
	})
	wg.Go(func() {
		for ; t.Context().Err() == nil; time.Sleep(10 * time.Millisecond) {
			g.step()
		}
	})
	t.Cleanup(func() {
		listener.Close()
		wg.Wait()
		for _, p := range g.pods {
			p.end()
		}
		os.RemoveAll(dir)
	})
	return g
}

func (g *fakeGuest) socket() string { return filepath.Join(g.dir, "api") }

// stopFile exists while the daemon is stopped.
func (g *fakeGuest) stopFile() string { return filepath.Join(g.dir, "stopped") }

func (g *fakeGuest) with(f func()) { g.mu.Lock(); defer g.mu.Unlock(); f() }

func (p *fakePod) end() {
	if p.cmd != nil {
		p.cmd.Process.Kill()
		p.cmd.Wait()
		p.cmd, p.process = nil, shim.Process{}
	}
}

// step lets the scheduler and the daemon act once.
func (g *fakeGuest) step() {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, err := os.Stat(g.stopFile())
	if err == nil && !g.fenced {
		g.fences++
	}
	g.fenced = err == nil
	if g.open && !g.silent {
		g.pods, g.waiting = append(g.pods, g.waiting...), nil
	}
	var pids []string
	g.pods = slices.DeleteFunc(g.pods, func(p *fakePod) bool {
		switch {
		case g.fenced:
		case p.leaving && (!p.stubborn || !p.process.Alive()):
			p.end()
			return true
		case !p.process.Alive():
			p.end()
			p.cmd = exec.Command("sleep", "600")
			if err := p.cmd.Start(); err != nil {
				g.t.Error(err)
				return true
			}
			p.process, _ = shim.Identify(p.cmd.Process.Pid)
		}
		if p.process.Alive() && !p.late {
			pids = append(pids, fmt.Sprint(p.process.PID))
		}
		return false
	})
	if listed := strings.Join(pids, ","); listed != g.listed {
		g.listed = listed
		g.nvml.Set(nil, nvmlfake.New("GPU-a", 0).With("pids", listed), nvmlfake.New("GPU-b", 1))
	}
}

func (g *fakeGuest) Processes(context.Context, []int) (pids []int) {
	g.with(func() {
		for _, p := range g.pods {
			if p.process.Alive() {
				pids = append(pids, p.process.PID)
			}
		}
	})
	return pids
}

// call runs a request, unless the API is silent.
func (g *fakeGuest) call(f func()) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.silent {
		return errors.New("the API gives no answer")
	}
	f()
	return nil
}

func (g *fakeGuest) Open(context.Context) error { return g.call(func() { g.open = true }) }

func (g *fakeGuest) Close(context.Context) error { return g.call(func() { g.open = false }) }

func (g *fakeGuest) Inspect(context.Context) (node guest.Node, err error) {
	err = g.call(func() {
		node.Open = g.open
		for _, p := range g.pods {
			node.Work = append(node.Work, guest.Work{ID: p.id, Name: p.id, GPUs: 1, Leaving: p.leaving})
		}
	})
	return node, err
}

func (g *fakeGuest) Queue(context.Context, int) (q []workload.GuestRequest, err error) {
	err = g.call(func() {
		for _, p := range g.waiting {
			q = append(q, workload.GuestRequest{ID: p.id, GPUs: 1, Nodes: 1})
		}
	})
	return q, err
}

func (g *fakeGuest) Recover(context.Context, []string) error { return nil }

func (g *fakeGuest) Evict(_ context.Context, work []guest.Work, urgent bool) error {
	return g.call(func() {
		for _, p := range g.pods {
			named := slices.ContainsFunc(work, func(w guest.Work) bool { return w.ID == p.id })
			p.leaving = p.leaving || (named && (urgent || !p.guarded))
		}
	})
}

// GuestAPI serves a fakeGuest to the replica's process.
type GuestAPI struct{ g *fakeGuest }

// GuestCall is one request of the replica.
type GuestCall struct {
	Verb   string
	Work   []guest.Work
	Urgent bool
}

func (api *GuestAPI) Do(c GuestCall, node *guest.Node) (err error) {
	switch ctx := context.Background(); c.Verb {
	case "open":
		return api.g.Open(ctx)
	case "close":
		return api.g.Close(ctx)
	case "evict":
		return api.g.Evict(ctx, c.Work, c.Urgent)
	default:
		*node, err = api.g.Inspect(ctx)
		return err
	}
}

// remoteGuest has the methods that a replica calls.
type remoteGuest struct {
	guest.Guest
	client *rpc.Client
}

func (r remoteGuest) do(c GuestCall) (node guest.Node, err error) {
	err = r.client.Call("GuestAPI.Do", c, &node)
	return node, err
}

func (r remoteGuest) send(c GuestCall) error {
	_, err := r.do(c)
	return err
}

func (r remoteGuest) Inspect(context.Context) (guest.Node, error) { return r.do(GuestCall{}) }

func (r remoteGuest) Open(context.Context) error { return r.send(GuestCall{Verb: "open"}) }

func (r remoteGuest) Close(context.Context) error { return r.send(GuestCall{Verb: "close"}) }

func (r remoteGuest) Evict(_ context.Context, work []guest.Work, urgent bool) error {
	return r.send(GuestCall{Verb: "evict", Work: work, Urgent: urgent})
}

// lendToFake is `sluice agent lend` for a fakeGuest.
func lendToFake(args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	flags := flag.NewFlagSet("lend", flag.ExitOnError)
	socket, grace := flags.String("guest-config", "", ""), flags.Duration("grace", 0, "")
	dir := flags.String("data-dir", "", "")
	for _, unused := range []string{"guest", "guest-node"} {
		flags.String(unused, "", "")
	}
	flags.Parse(args)
	client, err := rpc.Dial("unix", *socket)
	if err == nil {
		err = guest.Lend(ctx, remoteGuest{client: client}, *dir, *grace, func(step string) { fmt.Println(step) })
	}
	if err != nil {
		fmt.Println(err)
		return 1
	}
	return 0
}

func nvmlHelper(args []string) int {
	if err := nvml.Helper(args, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}
