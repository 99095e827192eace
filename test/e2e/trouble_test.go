package e2e

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// trouble brings one fault after another to a cluster whose clients keep a record
// of what they are told. The agent of node n1 is the one that suffers.
type trouble struct {
	t       *testing.T
	c       *cluster
	r       *record
	watcher *watcher
	agent   *process
	spared  *server // is stopped and cut off, and never killed; nil = none is spared
	halt    func()  // ends clients and watcher

	faults, kills        int
	newest               string // job that was acknowledged last
	killed, stopped, cut []time.Duration
}

// newTrouble begins the record: three clients that rest between their rounds. agent is
// that of node n1.
func newTrouble(t *testing.T, c *cluster, agent *process, pause time.Duration) *trouble {
	tr := &trouble{t: t, c: c, watcher: watch(c), agent: agent, r: &record{c: c, lives: map[string]*atomic.Int64{}, began: time.Now(), pause: pause}}
	for _, s := range c.servers {
		tr.r.lives[s.id] = new(atomic.Int64)
	}
	stop := make(chan struct{})
	var clients sync.WaitGroup
	for n := range 3 {
		clients.Go(func() { tr.r.client(n, stop) })
	}
	tr.halt = sync.OnceFunc(func() {
		close(stop)
		clients.Wait()
		tr.watcher.end(t)
	})
	t.Cleanup(tr.halt)
	return tr
}

// lead waits until the servers acknowledge a job, and returns how long it took.
func (tr *trouble) lead(servers []*server) time.Duration {
	tr.t.Helper()
	began := time.Now()
	var err error
	if tr.newest, err = firstWrite(tr.t, servers, fmt.Sprintf("fault-%d", tr.faults), time.Minute); err != nil {
		tr.t.Fatalf("fault %d: no write within a minute: %v", tr.faults, err)
	}
	return time.Since(began)
}

func (tr *trouble) kill(s *server) {
	tr.r.lives[s.id].Add(1)
	tr.watcher.setAway(s, true)
	s.kill(tr.t)
	tr.kills++
}

// back starts a killed server and waits until it has caught up.
func (tr *trouble) back(s *server) {
	tr.t.Helper()
	s.start(tr.c.h)
	tr.c.catchUp(s, tr.newest, time.Minute)
	tr.watcher.setAway(s, false)
}

// fault brings about the next fault and ends it: five kinds in turn, and as many more
// where the links are the test's own.
func (tr *trouble) fault() {
	tr.t.Helper()
	h, kinds := tr.c.h, 5
	if h.wire != nil {
		kinds = 10
	}
	leader := tr.c.leader()
	others, names := tr.c.besides(leader)
	kind := tr.faults % kinds
	tr.faults++
	if kind == 0 && leader == tr.spared {
		kind = 2
	}
	switch kind {
	case 0:
		tr.kill(leader)
		tr.killed = append(tr.killed, tr.lead(others))
		tr.back(leader)
	case 1:
		leader.signal(tr.t, syscall.SIGSTOP)
		tr.stopped = append(tr.stopped, tr.lead(others))
		leader.signal(tr.t, syscall.SIGCONT)
	case 2:
		follower := others[0]
		if follower == tr.spared {
			follower = others[1]
		}
		tr.kill(follower)
		tr.lead(slices.DeleteFunc(others, func(s *server) bool { return s == follower }))
		tr.back(follower)
	case 3:
		tr.agent.kill(tr.t)
		tr.kills++
		tr.agent = h.startOn("n1", tr.agent.name, nil, tr.agent.cmd.Args[1:]...)
	case 4:
		tr.c.store.kill(tr.t)
		tr.kills++
		tr.lead(others)
		tr.c.openStore()
	case 5, 6, 7: // cut off; heard, but deaf; not heard
		for _, name := range names {
			if kind != 6 {
				h.wire.cut(leader.id, name)
			}
			if kind != 7 {
				h.wire.cut(name, leader.id)
			}
		}
		tr.cut = append(tr.cut, tr.lead(others))
		if h.wire.heal(leader.id, names...) == 0 {
			tr.t.Error("no packet met a cut link")
		}
	case 8:
		h.wire.slow(75*time.Millisecond, 50*time.Millisecond)
		time.Sleep(time.Second)
		h.wire.slow(0, 0)
		tr.lead(others)
	case 9:
		h.wire.part("n1", "s1", "s2", "s3")
		tr.lead(others)
		h.wire.heal("n1", "s1", "s2", "s3")
	}
}

// end judges what the clients were told and says what was measured.
func (tr *trouble) end() {
	tr.t.Helper()
	tr.halt()
	tr.r.judge(tr.t)
	tr.t.Logf("campaign kills %d", tr.kills)
	figure(tr.t, "%d faults", tr.faults)
	figure(tr.t, "leader killed -> first acknowledged write: %v; %s", spreadOf(tr.killed), histogram(tr.killed))
	figure(tr.t, "leader stopped -> first acknowledged write: %v; %s", spreadOf(tr.stopped), histogram(tr.stopped))
	figure(tr.t, "leader's links cut -> first acknowledged write: %v; %s", spreadOf(tr.cut), histogram(tr.cut))
}
