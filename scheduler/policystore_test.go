package scheduler

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// storeWay is one server's way to etcd, which can be cut and lead elsewhere.
type storeWay struct {
	listener net.Listener
	mu       sync.Mutex
	to       string // a socket; "" = cut
	conns    map[net.Conn]bool
}

func newStoreWay(t *testing.T, dir, name, to string) *storeWay {
	t.Helper()
	l, err := net.Listen("unix", filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	w := &storeWay{listener: l, conns: map[net.Conn]bool{}}
	w.lead(to)
	t.Cleanup(func() { l.Close(); w.lead("") })
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			go w.carry(in)
		}
	}()
	return w
}

func (w *storeWay) endpoint() string { return "unix://" + w.listener.Addr().String() }

// lead ends what is under way and sends what comes next elsewhere.
func (w *storeWay) lead(endpoint string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.to = strings.TrimPrefix(endpoint, "unix://")
	for c := range w.conns {
		c.Close()
	}
	clear(w.conns)
}

func (w *storeWay) carry(in net.Conn) {
	w.mu.Lock()
	out, err := net.Dial("unix", w.to)
	if err != nil {
		w.mu.Unlock()
		in.Close()
		return
	}
	w.conns[in], w.conns[out] = true, true
	w.mu.Unlock()
	go func() { _, _ = io.Copy(out, in); out.Close(); in.Close() }()
	_, _ = io.Copy(in, out)
	out.Close()
	in.Close()
}

func tenantEdit(t *testing.T, guarantee string) config.Edit {
	t.Helper()
	docs, err := config.Parse("t.yaml", []byte("kind: Tenant\nname: a\nguarantee: "+guarantee+" GPU\n"))
	if err != nil {
		t.Fatal(err)
	}
	return config.Edit{Put: &docs[0]}
}

func (g *testGroup) write(s *Server, guarantee string) int64 {
	g.t.Helper()
	var rev int64
	if err := again(func() (err error) {
		rev, err = s.store.Apply(g.t.Context(), config.Batch{Actor: "test", Edits: []config.Edit{tenantEdit(g.t, guarantee)}}, config.AnyRevision)
		return err
	}); err != nil {
		g.t.Fatal(err)
	}
	return rev
}

func guaranteed(s *Server) int {
	if a := s.machine.View().Policy.Tenant("a"); a != nil {
		return a.Guarantee
	}
	return 0
}

// A leader that has lost its way to etcd hands leadership to a server that has not, so
// that what people write through that one comes into force. Where nobody can read the
// policy it goes on leading.
func TestALeaderWithoutPolicyStoreHandsOver(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	g.storeTimeout = 8 * time.Second
	one, two := newStoreWay(t, g.dir, "w1", g.store), newStoreWay(t, g.dir, "w2", g.store)
	store := g.store
	g.store = one.endpoint()
	s1 := g.start("s1")
	wait.Until(g.t, "s1 leads", s1.leads)
	g.store = two.endpoint()
	s2 := g.start("s2", s1.GRPCAddr())
	wait.Until(g.t, "s2 is announced", s2.announced)
	rev := g.write(s1, "1")
	wait.Until(g.t, "the policy is in force", func() bool { return s2.machine.View().InForce(rev) })
	wait.Until(g.t, "a follower says that the store is well", func() bool { store, _, _ := s2.policy.PolicyState(); return store.State == workload.ConditionOK })

	one.lead("")
	wait.Until(g.t, "s2 leads", s2.leads)
	rev = g.write(s2, "2")
	wait.Until(g.t, "what was written is in force", func() bool { return s1.machine.View().InForce(rev) && guaranteed(s1) == 2 })

	two.lead("")
	told := &sluicev1.DescribeResponse{}
	wait.Until(g.t, "s2 notices", func() bool { store, _, _ := s2.policy.PolicyState(); return store.State != workload.ConditionOK })
	s1.policy.AddStatus(t.Context(), &sluicev1.DescribeRequest{Policy: true}, told)
	if told.Policy {
		t.Error("s1 cannot read the store, and offers to lead")
	}
	one.lead(store)
	wait.Until(g.t, "s1 can again, and leads", s1.leads)
}

// etcd comes back as it was before the newest change. The policy in force stays, the state
// says what to do, and what is written next comes into force on top of it, also for a
// server that has started since.
func TestAnEtcdRestoredFromAnOlderCopy(t *testing.T) {
	t.Parallel()
	g := newTestGroup(t)
	open := func(name string) *etcd.Embedded {
		e, err := etcd.Embed(filepath.Join(g.dir, name), etcd.EmbedOptions{Volatile: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { e.Close() })
		return e
	}
	e := open("e1")
	w := newStoreWay(t, g.dir, "w", e.Endpoint())
	g.store = w.endpoint()
	s := g.start("s1")
	wait.Until(g.t, "s1 leads", s.leads)
	g.write(s, "1")
	wait.Until(g.t, "the first policy is in force", func() bool { return guaranteed(s) == 1 })

	w.lead("")
	e.Close()
	if err := os.CopyFS(filepath.Join(g.dir, "e2"), os.DirFS(filepath.Join(g.dir, "e1"))); err != nil {
		t.Fatal(err)
	}
	e = open("e1")
	w.lead(e.Endpoint())
	g.write(s, "2")
	last := g.write(s, "3") // a repeated write may have two revisions
	wait.Until(g.t, "the newest policy is in force", func() bool { return s.machine.View().InForce(last) && guaranteed(s) == 3 })
	w.lead("")
	e.Close()
	g.stop["s1"]()

	w.lead(open("e2").Endpoint())
	s = g.start("s1")
	state := func() string { store, _, _ := s.policy.PolicyState(); return store.String() }
	wait.Until(g.t, "the older copy is named", func() bool {
		return strings.Contains(state(), "older copy") && strings.Contains(state(), "sluice policy restore")
	})
	if guaranteed(s) != 3 {
		t.Errorf("the older policy is in force: %d", guaranteed(s))
	}
	// Another document: the newest of this one has to be put back beside it.
	docs, err := config.Parse("t.yaml", []byte("kind: Tenant\nname: b\n"))
	if err != nil {
		t.Fatal(err)
	}
	rev, err := s.store.Apply(t.Context(), config.Batch{Actor: "test", Edits: []config.Edit{{Put: &docs[0]}}}, last)
	if err != nil || rev <= last {
		t.Fatalf("revision %d after %d: %v", rev, last, err)
	}
	wait.Until(g.t, "the change is in force", func() bool { v := s.machine.View(); return v.InForce(rev) && v.Policy.Tenant("b") != nil })
	if guaranteed(s) != 3 {
		t.Errorf("the older policy came with it: %d", guaranteed(s))
	}
	wait.Until(g.t, "all is well", func() bool { return state() == "ok" })
}
