package e2e

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/faultsim/words"
)

var (
	orderRuns = flag.Int("orders", 3, "how many runs of orders TestOrdersStand plays, each under a fault of its own")
	orderSeed = flag.Uint64("orders-seed", 1, "the first of them")
	orderTime = flag.Duration("orders-for", time.Hour, "begin no other run after this long")
)

// What the command line reports as done is in force until somebody's newer word, while
// the store, the ways to it and the servers fail and come back. One cluster serves all
// runs; a run is a few orders of two people under one fault. With -cuts, as root, each of
// its processes is on a host of its own, and links between any of them fail as well.
func TestOrdersStand(t *testing.T) {
	t.Parallel()
	o := newStanding(t)
	began := time.Now()
	runs := 0
	defer func() { o.report(runs, time.Since(began)) }()
	for ; runs < *orderRuns && time.Since(began) < *orderTime; runs++ {
		o.run(*orderSeed + uint64(runs))
	}
	if o.violations > 0 {
		t.Errorf("%d violations", o.violations)
	}
}

// report prints what there was, also of a campaign that ended early.
func (o *standing) report(runs int, took time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	figure(o.t, "orders: %d runs in %s, %d successes, %d with exit code 6, %d others, violations %d", runs, took.Round(time.Second), o.codes[0], o.codes[6], o.others(), o.violations)
	for what, n := range o.faults {
		o.t.Logf("%6d %s", n, what)
	}
}

// standing is the cluster, and what people were told.
type standing struct {
	*cluster
	t     *testing.T
	ways  map[string]link // to the store, by server
	agent *process
	began time.Time

	violations int
	faults     map[string]int

	mu    sync.Mutex
	book  words.Book
	codes map[int]int // exit codes
}

func newStanding(t *testing.T) *standing {
	o := &standing{t: t, ways: map[string]link{}, began: time.Now(), faults: map[string]int{}, codes: map[int]int{}}
	h := newHome(t)
	pool := "127.0.0.1:3333" // on the node's host
	if *cutLinks {
		h.wire = newWire(t)
		h.startOn("n1", "pool-n1", nil, "practice", "pool", "--listen", pool)
	} else {
		pool = h.pool()
	}
	o.cluster = trioOver(h, func(id, store string) string {
		if h.wire != nil {
			o.ways[id] = wired{h.wire, id, "store"}
			return store
		}
		w := newWay(t, store)
		o.ways[id] = w
		return w.addr()
	})
	o.policy(pool)
	o.agent = o.cluster.agent("n1", "1xRTX 3080")
	return o
}

func (o *standing) others() int {
	n := 0
	for code, times := range o.codes {
		if code != 0 && code != 6 {
			n += times
		}
	}
	return n
}

// run plays one seed.
func (o *standing) run(seed uint64) {
	for _, s := range o.servers { // one whose disk was too busy for seconds ends itself
		select {
		case <-s.done:
			s.start(o.h)
		default:
		}
	}
	rng := rand.New(rand.NewPCG(seed, 1))
	what, begin, end := o.fault(rng)
	o.faults[what]++
	pause := func(most time.Duration) { time.Sleep(time.Duration(rng.Int64N(int64(most)))) }
	var people sync.WaitGroup
	for i, name := range []string{"ann", "bob"} {
		own := rand.New(rand.NewPCG(seed, uint64(2+i)))
		people.Go(func() {
			for range 1 + own.IntN(2) {
				time.Sleep(time.Duration(own.Int64N(int64(300 * time.Millisecond))))
				o.say(own, name)
			}
		})
	}
	pause(300 * time.Millisecond)
	begin()
	pause(3 * time.Second)
	end()
	people.Wait()
	if broken := o.broken(); broken != "" {
		o.violations++
		o.t.Errorf("seed %d, %s: %s\nreplay: go test ./test/e2e -run 'TestOrdersStand$' -v -args -orders 1 -orders-seed %d", seed, what, broken, seed)
	}
	o.calm()
	if broken := o.broken(); broken != "" {
		o.violations++
		o.t.Errorf("seed %d, after %s: %s", seed, what, broken)
	}
	o.obeyed()
}

// say has a person give an order, or take one back.
func (o *standing) say(rng *rand.Rand, name string) {
	key := words.Keys[rng.IntN(len(words.Keys))]
	back := key.Kind == config.KindOverride && rng.IntN(3) == 0
	o.mu.Lock()
	x := o.book.Begin(time.Since(o.began), key, back, name)
	o.mu.Unlock()
	args := map[string][]string{
		"device-n1-0": {"gpu", "park", "n1/0"}, "curtail-hall": {"site", "curtail", "hall", "--to", "1kW"}, "cluster-freeze": {"cluster", "freeze"},
	}[key.Name]
	switch {
	case back:
		args = map[string][]string{"device-n1-0": {"gpu", "resume", "n1/0"}, "curtail-hall": {"site", "resume", "hall"}, "cluster-freeze": {"cluster", "thaw"}}[key.Name]
	case args == nil || rng.IntN(4) == 0: // a document, of an order with one for the store
		text := x.Text()
		if key.Kind == config.KindOverride {
			text += "---\nkind: Tenant\nname: beside\n"
		}
		args = []string{"policy", "apply", "--yes", "-f", o.h.write(fmt.Sprintf("words/%d.yaml", x.N), text)}
	default:
		args = append(args, "--reason", x.Reason())
	}
	a := o.cli().run("", args...)
	fate := words.Open
	switch {
	case a.code == 0:
		fate = words.Success
	case strings.Contains(a.err, "stored in etcd as revision"):
		fate = words.Stored
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	x.End(time.Since(o.began), fate)
	o.codes[a.code]++
	if a.code != 0 && a.code != 6 && a.code != 3 {
		o.t.Logf("%s: exit code %d: %s", x, a.code, a.err)
	}
}

// fault draws one: what it is called, what brings it about and what ends it.
func (o *standing) fault(rng *rand.Rand) (what string, begin, end func()) {
	leader := o.leader()
	others, _ := o.besides(leader)
	other := others[rng.IntN(2)]
	signals := func(p *process) (func(), func()) { // it may have ended itself
		return func() { _ = p.cmd.Process.Signal(syscall.SIGSTOP) }, func() { _ = p.cmd.Process.Signal(syscall.SIGCONT) }
	}
	all := func(f func(link)) func() {
		return func() {
			for _, w := range o.ways {
				f(w)
			}
		}
	}
	if o.h.wire != nil && rng.IntN(2) == 0 {
		return o.linkFault(rng, leader, other)
	}
	switch rng.IntN(11) {
	case 0:
		return "the leader cut off from etcd", o.ways[leader.id].cut, o.ways[leader.id].heal
	case 1:
		return "the leader's way to etcd silent", o.ways[leader.id].silence, o.ways[leader.id].heal
	case 2:
		return "a follower's way to etcd silent", o.ways[other.id].silence, o.ways[other.id].heal
	case 3:
		return "all cut off from etcd", all(link.cut), all(link.heal)
	case 4:
		begin, end = signals(o.store)
		return "etcd stopped", begin, end
	case 5:
		return "etcd killed", func() { o.store.kill(o.t) }, o.openStore
	case 6:
		return "etcd restored from an older copy", func() { o.store.kill(o.t) }, o.restoreStore
	case 7:
		begin, end = signals(leader.process)
		return "the leader stopped", begin, end
	case 8:
		begin, end = signals(other.process)
		return "a follower stopped", begin, end
	case 9:
		begin, end = signals(o.agent)
		return "the agent stopped", begin, end
	}
	return "the leader killed", func() { _ = leader.cmd.Process.Kill(); <-leader.done }, func() { leader.start(o.h) }
}

// restoreStore starts etcd on the copy that was made when it was last restored, and makes
// the next one.
func (o *standing) restoreStore() {
	now, older, next := o.h.path("etcd"), o.h.path("etcd-copy"), o.h.path("etcd-next")
	if err := os.CopyFS(next, os.DirFS(now)); err != nil {
		o.t.Fatal(err)
	}
	if _, err := os.Stat(older); err == nil {
		if err := os.RemoveAll(now); err != nil {
			o.t.Fatal(err)
		}
		if err := os.Rename(older, now); err != nil {
			o.t.Fatal(err)
		}
	}
	if err := os.Rename(next, older); err != nil {
		o.t.Fatal(err)
	}
	o.openStore()
}

// calm waits until a leader follows the store. A store that was
// restored is put right by the next change, which is made here.
func (o *standing) calm() {
	o.t.Helper()
	poll(o.t, time.Minute, "all is well", func() (bool, string) {
		st, err := o.status(o.leader())
		if err != nil {
			return false, err.Error()
		}
		if strings.Contains(st.ConfigState, "older copy") {
			file := o.h.write("beside.yaml", "kind: Tenant\nname: beside\n")
			a := o.cli().run("", "policy", "apply", "--yes", "-f", file)
			return false, a.err
		}
		return st.ConfigState == "ok", st.ConfigState
	})
}

// obeyed waits until the device rests where a person has parked it, also under a freeze.
func (o *standing) obeyed() {
	o.t.Helper()
	poll(o.t, time.Minute, "the device does as it was ordered", func() (bool, string) {
		set, err := o.inForceAt(o.leader())
		if err != nil {
			return false, err.Error()
		}
		_, parked := set.Get(words.Keys[0])
		return !parked || len(o.h.works()) == 0, fmt.Sprint(o.h.works())
	})
}

// broken looks at what is in force and returns which promise that breaks. A server that
// has just begun to lead may lack what the one before it had committed, so that a look
// counts when it stays so.
func (o *standing) broken() string {
	o.t.Helper()
	broken := ""
	for range 20 {
		now := time.Since(o.began)
		set, err := o.inForceAt(o.leader())
		if err == nil {
			o.mu.Lock()
			broken = o.book.Broken(now, set)
			o.mu.Unlock()
			if broken == "" {
				return ""
			}
		}
		time.Sleep(100 * time.Millisecond)
	}
	return broken
}

func (o *standing) inForceAt(s *server) (*config.Set, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	list, err := s.ListPolicies(ctx, &sluicev1.ListPoliciesRequest{})
	if err != nil {
		return nil, err
	}
	set := config.NewSet()
	for _, p := range list.Policies {
		docs, err := config.Parse(p.Name, []byte(p.Yaml))
		if err != nil {
			return nil, err
		}
		set = set.With(config.Edit{Put: &docs[0]})
	}
	return set, nil
}
