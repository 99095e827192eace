package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/config/etcd"
	"github.com/sluice-project/sluice/scheduler/login"
	"github.com/sluice-project/sluice/scheduler/replica"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// testGroup runs servers of one cluster in this process.
type testGroup struct {
	login login.Config
	token string // with which servers join, instead of a copy of the authority
	t     *testing.T
	dir   string
	store string // "" where the server embeds its own
	stop  map[string]func()
	reads int32 // newest version of commands that servers started now read; 0 = all
	clock *MarketClock

	backup BackupPlan
	raft   map[string]string // where the others look for a server that starts again
}

// roomyMemory is /dev/shm where it has room for eight clusters side by side, else "" for the
// usual temporary folder. Docker, for example, gives it 64 MiB.
func roomyMemory() string {
	var fs syscall.Statfs_t
	if err := syscall.Statfs("/dev/shm", &fs); err != nil || int64(fs.Bavail)*fs.Bsize < 1<<30 {
		return ""
	}
	return "/dev/shm"
}

func newTestGroup(t *testing.T) *testGroup {
	// In memory where that can be had: a disk that others keep busy may take longer
	// for a write than a server may wait. Short, for the sockets of etcd.
	dir, err := os.MkdirTemp(roomyMemory(), "slj")
	if err != nil {
		dir, err = os.MkdirTemp("", "slj")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	e, err := etcd.Embed(filepath.Join(dir, "etcd"), etcd.EmbedOptions{Volatile: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { e.Close() })
	g := &testGroup{t: t, dir: dir, store: e.Endpoint(), stop: map[string]func(){}, raft: map[string]string{}}
	t.Cleanup(func() {
		for _, stop := range g.stop {
			stop()
		}
	})
	return g
}

// start runs a server whose log is folded into a snapshot all the time, so that
// hardly any entry is left in it.
func (g *testGroup) start(id string, join ...string) *Server {
	g.t.Helper()
	ca := filepath.Join(g.dir, "ca")
	if g.token != "" {
		ca = "" // it has to get one of its own
	}
	s, err := New(Config{ID: id, Dir: filepath.Join(g.dir, id), JoinToken: g.token, Login: g.login, GRPC: "127.0.0.1:0", HTTP: "127.0.0.1:0", Raft: cmp.Or(g.raft[id], "127.0.0.1:0"),
		CADir: ca, Bootstrap: len(join) == 0, Join: join, Etcd: etcd.Options{Endpoints: slices.DeleteFunc([]string{g.store}, func(e string) bool { return e == "" })}, Clock: g.clock, Backup: g.backup,
		// Patient, as entries of 2 MiB take their time where the race detector
		// looks on.
		WriteDeadline: time.Minute,
		Timers:        replica.Timers{Heartbeat: time.Second, Election: time.Second, Lease: time.Second, Commit: 25 * time.Millisecond},
		Snapshots:     replica.Snapshots{Interval: 20 * time.Millisecond, Threshold: 8, Trailing: 2},
		Fatal:         func(err error) { g.t.Errorf("server %s: %v", id, err) }})
	if err != nil {
		g.t.Fatal(err)
	}
	g.raft[id] = s.replica.Address()
	if g.reads > 0 {
		s.schema.Store(g.reads)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	g.stop[id] = func() {
		cancel()
		if err := <-done; err != nil {
			g.t.Errorf("server %s: %v", id, err)
		}
		if err := s.Close(); err != nil {
			g.t.Errorf("closing server %s: %v", id, err)
		}
		delete(g.stop, id)
	}
	return s
}

func (g *testGroup) await(what string, ok func() bool) {
	g.t.Helper()
	for end := time.Now().Add(90 * time.Second); !ok(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			g.t.Fatalf("not within 90 s: %s", what)
		}
	}
}

// again repeats what a leader that was deposed, as on a busy machine, left undone.
// It must be harmless to do twice.
func (g *testGroup) again(f func() error) error {
	err := f()
	for end := time.Now().Add(90 * time.Second); workload.KindOf(err) == workload.Unavailable && time.Now().Before(end); err = f() {
		time.Sleep(10 * time.Millisecond)
	}
	return err
}

// A server that joins when most of the log has been folded away gets its state
// as a snapshot and the history from the others, and can then recompute all.
func TestJoinerBySnapshotHasWholeHistory(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	ctx := t.Context()
	s1 := g.start("s1")
	g.await("s1 leads", s1.leads)
	grow := func(s *Server, n int) {
		t.Helper()
		for i := range n {
			if err := g.again(func() error {
				_, err := s.IssueToken(ctx, "person", fmt.Sprintf("p%d", i), []string{"viewer"}, 0, "test")
				return err
			}); err != nil {
				t.Fatal(err)
			}
		}
	}
	// One joins through the leader, the next through a follower.
	s2 := g.start("s2", s1.GRPCAddr())
	g.await("s2 is announced", s2.announced)
	s3 := g.start("s3", s2.GRPCAddr())
	g.await("s3 is announced", s3.announced)
	grow(s2, 100)
	// The log lets go of what a snapshot holds by whole files of 16 MiB only: it
	// takes that much for the beginning to be gone.
	bulk := strings.Repeat("# refused, and recorded all the same\n", 2<<20/37)
	for i := range 9 {
		spec := workload.Spec{Name: "bulk", Gang: workload.Gang{GPUs: 1}, Run: workload.Run{Command: []string{"true"}}}
		request := state.NewRequestID(Wall(), fmt.Sprint(i))
		err := g.again(func() error {
			_, _, err := s1.Propose(ctx, state.Command{Actor: "test", Request: request, Submit: &state.JobSubmitted{Spec: spec, YAML: bulk}})
			return err
		})
		if workload.KindOf(err) != workload.Invalid {
			t.Fatalf("a job for no device: %v", err)
		}
	}
	grow(s3, 20)
	s4 := g.start("s4", s3.GRPCAddr())
	g.await("s4 is announced", s4.announced)
	if s4.restores.Load() == 0 {
		t.Error("s4 was given no snapshot: the test shows nothing")
	}
	g.await("s4 has the whole history", s4.historyComplete)
	v, err := (*core)(s4).VerifyHistory(ctx)
	if err != nil || !v.OK || v.Entries < 130 {
		t.Fatalf("server s4: %+v, %v", v, err)
	}

	// One letter of who did something changes neither state nor accounts.
	files, err := filepath.Glob(filepath.Join(g.dir, "s4", "history", "*"))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	text, err := os.ReadFile(files[0])
	if err != nil {
		t.Fatal(err)
	}
	forged := bytes.Replace(text, []byte(`"actor":"test"`), []byte(`"actor":"tess"`), 1)
	if bytes.Equal(forged, text) {
		t.Fatalf("nobody is named in %s", files[0])
	}
	if err := os.WriteFile(files[0], forged, 0o600); err != nil {
		t.Fatal(err)
	}
	at := fmt.Sprintf("history/%s:%d: ", filepath.Base(files[0]), 1+bytes.Count(text[:bytes.Index(forged, []byte("tess"))], []byte("\n")))
	if v, err = (*core)(s4).VerifyHistory(ctx); err != nil || v.OK || !strings.HasPrefix(v.Text, at) {
		t.Errorf("a forged line of %s: %+v, %v", at, v, err)
	}
}
