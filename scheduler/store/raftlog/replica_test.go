package raftlog

import (
	"context"
	"crypto/tls"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/test/wait"
	"github.com/sluice-project/sluice/workload"
)

// A group takes commands through any server, survives its leader, and a
// server that was killed comes back with all of them.
func TestThreeServersLoseNothingWhenTheLeaderDies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newVirtualGroup(t)
		ms := g.three()
		const before = 1000
		var wg sync.WaitGroup
		for w := range 10 {
			wg.Go(func() {
				for n := w; n < before; n += 10 {
					g.must(ms[n%3], uint64(n))
				}
			})
		}
		wg.Wait()
		if t.Failed() {
			return
		}
		leader := g.waitLeader(ms...)
		wait.Until(g.t, "the leader says so of itself", func() bool {
			leader = g.waitLeader(ms...)
			s := leader.Stats()
			return s.State == "leader" && len(s.Servers) == 3 && s.Leader.ID == leader.conf.ID && s.Broken == nil
		})
		var rest []*member
		for _, m := range ms {
			if m != leader {
				rest = append(rest, m)
			}
		}

		killed := time.Now()
		g.kill(leader)
		last := g.must(rest[0], before) // may meet the dead leader first
		took := time.Since(killed)
		t.Logf("first write accepted %s after the leader was closed", took.Round(time.Millisecond))
		const after = before + 22
		for n := uint64(before + 1); n < after-1; n++ {
			g.must(rest[n%2], n)
		}

		again := g.start(leader.conf.ID)
		last = max(last, g.must(rest[1], after-1))
		for _, m := range append(rest, again) {
			g.caughtUp(m, last)
			m.machine.check(t, m.conf.ID, after)
		}
		if len(again.restored) != 0 {
			t.Error("a replay of its own log was reported as a restore")
		}
	})
}

func listenOn(t *testing.T, addr string) net.Listener {
	t.Helper()
	var l net.Listener
	var err error
	// While the server was down, some other connection of this machine may have
	// been given its port for a moment.
	wait.Until(t, "the port is free", func() error {
		l, err = net.Listen("tcp", addr)
		return err
	})
	return l
}

// mute is a way to the leader on which one server answers nobody.
type mute struct {
	*group
	id    string
	asked chan struct{}
}

func (m mute) Propose(ctx context.Context, leader Server, command []byte) (uint64, []byte, error) {
	if leader.ID != m.id {
		return m.group.Propose(ctx, leader, command)
	}
	m.asked <- struct{}{}
	<-ctx.Done()
	return 0, nil, ctx.Err()
}

// Who waits for a leader that is stopped or cut off is let go when another leads.
func TestForwardedCommandDoesNotWaitForADeposedLeader(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := newVirtualGroup(t)
		m := mute{g, "s1", make(chan struct{}, 1)}
		ms := g.three(func(c *Config) { c.Forwarder = m })
		ended := make(chan error, 1)
		wait.Until(g.t, "s1 gets a forwarded command", func() bool {
			go func() {
				_, _, err := ms[1].Propose(context.Background(), command(1))
				ended <- err
			}()
			select {
			case <-m.asked:
				return true
			case <-ended: // Another server leads, as happens on a busy machine.
			}
			for _, other := range ms[1:] {
				_ = other.Transfer(t.Context(), "s1") // Only the leader can.
			}
			return false
		})
		g.kill(ms[0])
		select {
		case err := <-ended:
			if workload.KindOf(err) != workload.Unavailable {
				t.Errorf("it was told %v", err)
			}
		case <-time.After(30 * time.Second):
			t.Fatal("it still waits for the old leader")
		}
	})
}

func TestLoneServerWaitsForNoElectionTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newVirtualGroup(t)
		for _, start := range []string{"first", "second"} {
			m := g.start("s1", func(c *Config) { c.Bootstrap = true })
			synctest.Wait()
			if !m.IsLeader() {
				t.Errorf("the %s start: got a %s, want a leader", start, m.Stats().State)
			}
			g.kill(m)
		}
	})
}

func TestLoneServerLeadsAtOnceAndReplaysItsLog(t *testing.T) {
	g := newGroup(t)
	lone := func(c *Config) { c.Bootstrap = true }
	begin := time.Now()
	m := g.start("s1", lone)
	g.waitLeader(m)
	t.Logf("leads after %s", time.Since(begin).Round(time.Millisecond))
	if lead := <-m.LeaderCh(); !lead {
		t.Error("LeaderCh says that it does not lead")
	}
	ctx := t.Context()
	for n := range uint64(50) {
		g.must(m, n)
	}
	if err := m.Barrier(ctx); err != nil {
		t.Error(err)
	}
	if err := m.VerifyLeader(ctx); err != nil {
		t.Error(err)
	}
	if err := m.Remove(ctx, "s1"); workload.KindOf(err) != workload.Conflict {
		t.Errorf("the last voter was removed: %v", err)
	}
	if !HasState(m.conf.Dir) {
		t.Error("a directory in use has no state")
	}
	g.kill(m)
	if _, _, err := m.Propose(ctx, command(1)); workload.KindOf(err) != workload.Unavailable {
		t.Errorf("a closed server answers %v", err)
	}

	m = g.start("s1", lone) // another port: its own address in the log is old
	g.waitLeader(m)
	if err := m.Barrier(ctx); err != nil {
		t.Fatal(err)
	}
	m.machine.check(t, "s1", 50)
	g.kill(m)

	l, _ := net.Listen("tcp", "127.0.0.1:0")
	_, err := Open(Config{ID: "s2", Dir: m.conf.Dir, Machine: newTally(), Listener: l})
	if workload.KindOf(err) != workload.Conflict {
		t.Errorf("the log of s1 was opened as s2: %v", err)
	}
}

// A fresh server far behind gets a snapshot, is told so, and then follows.
func TestFreshServerGetsASnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tiny := func(c *Config) {
			c.Snapshots = Snapshots{Interval: time.Hour, Threshold: 1 << 30, Trailing: 2}
			// The log serves what was cut from its head until a whole file goes.
			c.segmentSize = 4 << 10
		}
		g := newVirtualGroup(t)
		first := g.start("s1", tiny, func(c *Config) { c.Bootstrap = true })
		g.waitLeader(first)
		var last uint64
		for n := range uint64(200) {
			last = g.must(first, n)
		}
		if err := first.Snapshot(t.Context()); err != nil {
			t.Fatal(err)
		}
		late := g.start("s2", tiny)
		if err := first.AddVoter(t.Context(), late.self()); err != nil {
			t.Fatal(err)
		}
		g.caughtUp(late, last)
		late.machine.check(t, "s2", 200)
		select {
		case i := <-late.restored:
			if i != last {
				t.Errorf("told of a snapshot up to entry %d, not %d", i, last)
			}
		case <-time.After(time.Minute):
			t.Error("the restore from another server was not reported")
		}
		last = g.must(late, 200)
		g.caughtUp(late, last)
		late.machine.check(t, "s2", 201)

		// Its own snapshot at the next start is no news.
		if err := late.Snapshot(t.Context()); err != nil {
			t.Fatal(err)
		}
		g.kill(late)
		late = g.start("s2", tiny)
		last = g.must(first, 201)
		g.caughtUp(late, last)
		late.machine.check(t, "s2", 202)
		if late.machine.restores != 1 || len(late.restored) != 0 {
			t.Errorf("%d restores, %d of them reported as from another server", late.machine.restores, len(late.restored))
		}
	})
}

func TestMembersComeAndGo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newVirtualGroup(t)
		ms := g.three()
		ctx := t.Context()
		if err := ms[1].AddVoter(ctx, Server{ID: "s9", Address: "127.0.0.1:1"}); workload.KindOf(err) != workload.NotLeader {
			t.Errorf("a follower added a member: %v", err)
		}
		if err := ms[0].AddVoter(ctx, ms[1].self()); err != nil {
			t.Errorf("a member that asks again: %v", err)
		}
		if err := ms[0].AddVoter(ctx, Server{ID: "s4", Address: ms[1].conf.Advertise}); workload.KindOf(err) != workload.Conflict {
			t.Errorf("two members with one address: %v", err)
		}
		if err := ms[0].Remove(ctx, "s9"); workload.KindOf(err) != workload.NotFound {
			t.Errorf("removing a stranger: %v", err)
		}
		if err := ms[0].Transfer(ctx, "s2"); err != nil {
			t.Fatal(err)
		}
		wait.Until(g.t, "s2 leads", ms[1].IsLeader)
		g.must(ms[0], 0)
		if err := ms[1].Remove(ctx, "s1"); err != nil {
			t.Fatal(err)
		}
		last := g.must(ms[1], 1)
		g.caughtUp(ms[2], last)
		ms[2].machine.check(t, "s3", 2)
		if n := len(ms[2].Servers()); n != 2 {
			t.Errorf("%d members after one was removed", n)
		}
	})
}

// Without a majority writes are refused within 2 s, with who and since when.
func TestNoMajorityIsSaidQuickly(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := newVirtualGroup(t)
		ms := g.three()
		g.caughtUp(ms[2], g.must(ms[0], 0))
		wait.Until(g.t, "s3 knows the group", func() bool { return len(ms[2].Servers()) == 3 })
		g.kill(ms[0])
		g.kill(ms[1])
		wait.Until(g.t, "the leader is given up", func() bool { _, ok := ms[2].Leader(); return !ok })
		begin := time.Now()
		_, _, err := ms[2].Propose(t.Context(), command(1))
		if took := time.Since(begin); took > 2*time.Second {
			t.Errorf("refused after %s", took)
		}
		if workload.KindOf(err) != workload.Unavailable || !strings.Contains(err.Error(), "since") ||
			!strings.Contains(err.Error(), "s1") || !strings.Contains(workload.NextOf(err), "2 of the voters s1, s2, s3") {
			t.Errorf("said %v; next: %s", err, workload.NextOf(err))
		}
	})
}

func TestServerInNoGroupSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newVirtualGroup(t)
		m := g.start("s1", func(c *Config) { c.LeaderWait = 10 * time.Millisecond })
		_, _, err := m.Propose(t.Context(), command(0))
		if workload.KindOf(err) != workload.Unavailable || !strings.Contains(err.Error(), "has not joined a cluster") {
			t.Errorf("said %v", err)
		}
		if _, _, err := m.Apply(t.Context(), command(0)); workload.KindOf(err) != workload.NotLeader {
			t.Errorf("a forwarded command was answered %v", err)
		}
		if _, _, err := m.Propose(t.Context(), make([]byte, MaxCommand+1)); workload.KindOf(err) != workload.Invalid {
			t.Errorf("a command that is too long was answered %v", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := m.WaitApplied(ctx, 5); err != context.Canceled {
			t.Errorf("waiting for an entry that never comes: %v", err)
		}
	})
}

// Only servers of this cluster reach Raft: no agent, no other cluster, nobody
// whose certificate has run out.
func TestRaftPortTakesOnlyServers(t *testing.T) {
	g, stranger := newGroup(t), newGroup(t)
	m := g.start("s1", func(c *Config) { c.Bootstrap = true })
	now := time.Now()
	for _, c := range []struct {
		name string
		tls  *tls.Config
		good bool
	}{
		{"a server", identity.RaftTLS(g.credential(identity.Server, "s2", now)), true},
		{"an agent", identity.RaftTLS(g.credential(identity.Agent, "n1", now)), false},
		{"a server with an old certificate", identity.RaftTLS(g.credential(identity.Server, "s2", now.Add(-8*24*time.Hour))), false},
		{"a server of another cluster", func() *tls.Config {
			c := identity.RaftTLS(stranger.credential(identity.Server, "s2", now))
			c.VerifyConnection = nil // trusts anybody, to show who refuses
			return c
		}(), false},
		{"nobody", identity.ClientTLS(g.ca.Trust), false},
	} {
		conn, err := tls.Dial("tcp", m.conf.Advertise, c.tls)
		if err == nil {
			// In TLS 1.3 a refusal arrives with the first read, on a busy machine
			// late; nothing ever does where there is none.
			wait := time.Minute
			if c.good {
				wait = 300 * time.Millisecond
			}
			conn.SetDeadline(time.Now().Add(wait))
			_, err = conn.Read(make([]byte, 1))
			conn.Close()
		}
		ne, ok := err.(net.Error)
		silent := ok && ne.Timeout() // connected: raft waits for the first call
		if silent != c.good {
			t.Errorf("%s: %v", c.name, err)
		}
	}
	if _, err := Open(Config{ID: "s1", Dir: t.TempDir(), Machine: newTally(), Listener: listenOn(t, "127.0.0.1:0"),
		TLS: identity.ClientTLS(g.ca.Trust)}); workload.KindOf(err) != workload.Invalid {
		t.Errorf("opened with TLS that asks nobody for a certificate: %v", err)
	}
}

// A damaged snapshot is not applied.
func TestDamagedSnapshotIsRefused(t *testing.T) {
	g := newGroup(t)
	lone := func(c *Config) {
		c.Bootstrap = true
		c.Snapshots = Snapshots{Interval: time.Hour, Threshold: 1 << 30, Trailing: 1}
	}
	m := g.start("s1", lone)
	g.waitLeader(m)
	for n := range uint64(20) {
		g.must(m, n)
	}
	if err := m.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	g.kill(m)
	states, err := filepath.Glob(filepath.Join(m.conf.Dir, "snapshots", "*", "state.bin"))
	if err != nil || len(states) != 1 {
		t.Fatalf("%d snapshots: %v", len(states), err)
	}
	data, err := os.ReadFile(states[0])
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)/2] ^= 4
	if err := os.WriteFile(states[0], data, 0o600); err != nil {
		t.Fatal(err)
	}
	conf := m.conf
	conf.Machine, conf.Listener = newTally(), listenOn(t, "127.0.0.1:0")
	if r, err := Open(conf); err == nil {
		r.Close()
		t.Error("a damaged snapshot was applied")
	} else if workload.NextOf(err) == "" {
		t.Errorf("no next step in %v", err)
	}
}

// A server that was closed leaves no goroutine behind.
func TestCloseLeavesNothingRunning(t *testing.T) {
	before := goleak.IgnoreCurrent()
	g := newGroup(t)
	ms := g.three()
	g.must(ms[1], 0)
	for _, m := range ms {
		g.kill(m)
	}
	if err := goleak.Find(before); err != nil {
		t.Error(err)
	}
}
