package policy

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/test/faultsim/words"
)

var (
	orderSeeds = flag.Int("order-seeds", 12, "how many clusters TestOrdersStand plays")
	orderSeed  = flag.Uint64("order-seed", 1, "the first of them; with -order-seeds 1 its trace is printed")
)

// orderCases must have happened in a campaign: a run that met no fault proves nothing.
var orderCases = []string{string(words.Success), string(words.Stored), string(words.Refused), string(words.Open), string(words.ByHand), "committed, and the leader lost",
	"fault: a server cut off from the store", "fault: the store is away", "fault: the store is slow", "fault: the store takes no writes", "fault: the store is restored from a copy",
	"fault: leadership moves", "fault: nobody leads", "fault: a server cut off from the others", "fault: the log is slow", "fault: somebody has etcdctl", "an edit by hand left out, and told"}

// An order that was confirmed to a person stays in force until a newer one replaces it, whatever
// fails and recovers.
func TestOrdersStand(t *testing.T) {
	var trace func(string)
	if *orderSeeds == 1 {
		trace = func(line string) { fmt.Println(line) }
	}
	var mu sync.Mutex
	total, players := map[string]int{}, uint64(runtime.GOMAXPROCS(0))
	t.Run("seeds", func(t *testing.T) {
		for i := range players {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				t.Parallel()
				for seed := *orderSeed + i; seed < *orderSeed+uint64(*orderSeeds) && !t.Failed(); seed += players {
					cover, broken := playOrders(t, seed, trace)
					if broken != "" {
						t.Errorf("%s\nreplay: go test ./scheduler -run 'TestOrdersStand$' -v -args -order-seeds 1 -order-seed %d", broken, seed)
					}
					mu.Lock()
					for what, n := range cover {
						total[what] += n
					}
					mu.Unlock()
				}
			})
		}
	})
	if t.Failed() {
		return
	}
	for _, what := range slices.Sorted(maps.Keys(total)) {
		t.Logf("%9d %s", total[what], what)
	}
	for _, what := range orderCases {
		if total[what] == 0 && *orderSeeds >= 1000 {
			t.Errorf("never happened: %s", what)
		}
	}
	t.Logf("violations 0 seeds %d", *orderSeeds)
}

// playOrders plays one cluster, and returns what happened and the first promise broken.
func playOrders(t *testing.T, seed uint64, trace func(string)) (cover map[string]int, broken string) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		w := newOrderWorld(ctx, seed, trace)
		defer w.wait.Wait()
		defer cancel()
		w.play()
		w.mu.Lock()
		defer w.mu.Unlock()
		cover, broken = w.cover, w.broken
	})
	return cover, broken
}

func (w *orderWorld) play() {
	w.store.Put(etcd.DefaultPrefix+"Cluster/default", "kind: Cluster\nname: default\ncurrency: USD\n")
	w.store.Put(etcd.DefaultPrefix+"Site/hall", "kind: Site\nname: hall\nzone: UTC\npower: {cap: 20kW}\n")
	w.base = w.store.Revision()
	w.elect(w.servers[0])
	rng := rand.New(rand.NewPCG(w.seed, 1))
	time.Sleep(time.Second)
	people := make(chan struct{})
	for i, name := range []string{"ann", "bob", "cleo"} {
		p := &person{w: w, name: name, rng: rand.New(rand.NewPCG(w.seed, uint64(2+i)))}
		w.spawn(func() {
			p.live(3 + p.rng.IntN(5))
			people <- struct{}{}
		})
	}
	for range 6 + rng.IntN(10) {
		time.Sleep(time.Duration(rng.Int64N(int64(3 * time.Second))))
		w.fault(rng)
	}
	for range 3 {
		<-people
	}
	time.Sleep(10 * time.Second) // longer than any fault
	w.settle()
}

// fault injects a fault, and ends it after a while.
func (w *orderWorld) fault(rng *rand.Rand) {
	s := w.servers[rng.IntN(len(w.servers))]
	what := ""
	until := func(name string, end func()) {
		what = name
		w.spawn(func() {
			_ = w.rest(w.ctx, name, 100*time.Millisecond, 8*time.Second)
			w.tracef("end of: %s (%s)", name, s.id)
			end()
		})
	}
	switch rng.IntN(11) {
	case 0, 1:
		s.store.set(true)
		until("a server cut off from the store", func() { s.store.set(false) })
	case 2:
		w.away.set(true)
		until("the store is away", func() { w.away.set(false) })
	case 3:
		w.set(&w.slow, true)
		until("the store is slow", func() { w.set(&w.slow, false) })
	case 4:
		w.store.Refuse(rpctypes.ErrGRPCPermissionDenied)
		until("the store takes no writes", func() { w.store.Refuse(nil) })
	case 5:
		// It is down for longer than a copy of the policy is on its way into the log.
		w.away.set(true)
		copied, bump := max(w.base, w.store.Revision()-rng.Int64N(8)), []int64{0, 0, 1, 5, 1000}[rng.IntN(5)]
		until("the store is restored from a copy", func() {
			w.store.Restore(copied, bump)
			_ = w.rest(w.ctx, "restored", slowest, 2*slowest)
			w.away.set(false)
		})
	case 6:
		what = "leadership moves"
		w.elect(s)
	case 7:
		w.elect(nil)
		until("nobody leads", func() { w.elect(s) })
	case 8:
		s.group.set(true)
		until("a server cut off from the others", func() { s.group.set(false) })
		if w.leads(s) {
			w.elect(w.servers[(slices.Index(w.servers, s)+1)%3])
		}
	case 9:
		what = "somebody has etcdctl"
		w.editByHand(rng)
	case 10:
		w.set(&w.busy, true)
		until("the log is slow", func() { w.set(&w.busy, false) })
	}
	w.tracef("fault: %s (%s)", what, s.id)
	w.count("fault: " + what)
}

func (w *orderWorld) leads(s *orderServer) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.leader == s
}

func (w *orderWorld) set(what *bool, to bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	*what = to
}

// settle looks at what is left once nothing fails any more. A last word puts a restored
// store right.
func (w *orderWorld) settle() {
	w.mu.Lock()
	if w.leader == nil {
		w.mu.Unlock()
		w.elect(w.servers[0])
	} else {
		w.mu.Unlock()
	}
	last := &person{w: w, name: "dan", rng: rand.New(rand.NewPCG(w.seed, 9))}
	x := w.begin(words.Keys[3], false, last.name)
	w.end([]*words.Word{x}, last.ask(0, reqOf(x)))
	time.Sleep(5 * time.Second)
	snap, err := w.servers[0].policy.source.Load(w.ctx)
	for _, s := range w.servers {
		if store, _, _ := s.policy.PolicyState(); strings.Contains(store.Text, "is ignored") {
			w.count("an edit by hand left out, and told")
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	v := w.state.View()
	switch {
	case x.Fate != words.Success:
		w.breaks("once all is well the store has what is in force: %s", x)
	case err != nil || snap.Regressed || !snap.Set().Equal(v.Stored()):
		w.breaks("once all is well the store has what is in force: revision %d of the store (older copy: %v) differs from %d in force: %v, %v", snap.Revision, snap.Regressed, v.Revision, config.Diff(snap.Set(), v.Stored()), err)
	case len(snap.Orders) > 0:
		w.breaks("once all is well the store holds no order: %+v", snap.Orders)
	}
	w.hold(v)
}

// The same seed gives the same run, to the last line of its trace. Lines of one instant
// have no order.
func TestASeedOfOrdersIsPlayedAlike(t *testing.T) {
	for seed := range uint64(3) {
		var traces [2][]string
		for i := range traces {
			var mu sync.Mutex
			playOrders(t, seed, func(line string) {
				mu.Lock()
				defer mu.Unlock()
				traces[i] = append(traces[i], line)
			})
			slices.Sort(traces[i])
		}
		for i, line := range traces[0] {
			if i >= len(traces[1]) || traces[1][i] != line {
				t.Fatalf("seed %d differs at line %d:\n%s\n%v", seed, i+1, line, traces[1][min(i, len(traces[1]))])
			}
		}
	}
}
