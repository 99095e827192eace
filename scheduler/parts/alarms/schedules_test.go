package alarms

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/auth/seal"
	"github.com/sluice-project/sluice/scheduler/connect/notify"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/report/incident"
)

var schedules = flag.Int("schedules", 200, "how many seeds TestEveryAlarmArrives plays")

// way is how a server gets on with a receiver.
type way int

const (
	open way = iota
	refused
	dropped    // no connection comes about
	answerLost // the message arrives, and the call hangs
	stalled    // the receiver takes the connection of every server, and no message
)

// world is three servers and two receivers in virtual time, over a log in memory. Receiver 0 is in the file, and
// receiver 1 in the log. A third, the guest, comes and goes.
type world struct {
	t       *testing.T
	servers []*Service

	mu      sync.Mutex
	st      *state.State
	leader  int // -1: none
	ways    [3][2]way
	broken  []*alarm
	arrived map[string]time.Time // by receiver and id of the notice
	doubt   [2]time.Time         // newest moment at which the answer of a receiver may have been lost
	repeats int
}

// alarm is one critical incident.
type alarm struct {
	key   string
	until time.Time
	told  [2]bool
	guest bool             // The present guest has heard of it.
	could [2]time.Duration // for how long it could have arrived without a break
}

// member is the cluster as one server sees it.
type member struct {
	*world
	self int
}

func (m member) Changed() <-chan struct{}      { return nil }
func (m member) Headless(context.Context) bool { return false }

func (m member) CaughtUp(context.Context) error { return nil }

func (m member) WaitApplied(context.Context, uint64) error { return nil }

func (m member) Seal() seal.Key { return seal.NewKey(make([]byte, 32)) }

func (m member) View() *state.View {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.st.View()
}

func (m member) Others() []string {
	return []string{strconv.Itoa((m.self + 1) % 3), strconv.Itoa((m.self + 2) % 3)}
}

func (m member) Reach(_ context.Context, addr string) (sluicev1.PeerClient, bool) {
	return peer{to: m.servers[addr[0]-'0']}, true
}

func (m member) Propose(ctx context.Context, c state.Command) (uint64, state.Result, error) {
	if !part.Wait(ctx, nil, 300*time.Millisecond) { // a leader may die between a message and its record
		return 0, state.Result{}, ctx.Err()
	}
	data, err := state.Encode(c)
	if err == nil {
		c, err = state.Decode(data)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	index := m.st.Index + 1
	result := m.st.Apply(index, c)
	return index, result, cmp.Or(err, result.Err())
}

type peer struct {
	sluicev1.PeerClient
	to *Service
}

func (p peer) Notify(ctx context.Context, r *sluicev1.NotifyRequest, _ ...grpc.CallOption) (*sluicev1.NotifyResponse, error) {
	return p.to.Relay().Notify(ctx, r)
}

func (w *world) find(context.Context) (out []incident.Incident) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, a := range w.broken {
		if time.Now().Before(a.until) {
			out = append(out, incident.Incident{Key: a.key, Kind: incident.OverCap})
		}
	}
	return out
}

func (w *world) send(ctx context.Context, from, to int, m notify.Message) error {
	if to == guest {
		return w.tellGuest(m)
	}
	w.mu.Lock()
	how := w.ways[from][to]
	if how == open || how == answerLost {
		w.take(to, m)
	}
	if how == answerLost {
		w.doubt[to] = time.Now()
	}
	w.mu.Unlock()
	switch how {
	case open:
		if !part.Wait(ctx, nil, answerTakes) { // The leader cannot know that the message has arrived.
			return ctx.Err()
		}
		return nil
	case dropped:
		part.Wait(ctx, nil, notify.ConnectTimeout)
	case stalled, answerLost:
		part.Wait(ctx, nil, notify.SendTimeout)
	}
	return errors.New("no answer")
}

const (
	guest       = 2
	guestStays  = 2 * time.Minute
	answerTakes = 500 * time.Millisecond
)

func (w *world) tellGuest(m notify.Message) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, a := range w.broken {
		a.guest = a.guest || slices.ContainsFunc(m.Notices, func(n notify.Notice) bool { return n.Key == "incident/"+a.key })
	}
	return nil
}

func hookOf(name string, index int) notify.Receiver {
	return notify.Receiver{Name: name, Kind: notify.KindWebhook, Secret: fmt.Sprint("http://127.0.0.1/", index),
		About: []notify.Category{notify.Critical}, Every: time.Hour}
}

// edit plays an admin who changes receiver 1 again and again, but never its destination.
func (w *world) edit(ctx context.Context, rnd *rand.Rand, version uint64) {
	for part.Wait(ctx, nil, time.Duration(rnd.IntN(20_000))*time.Millisecond) {
		r := hookOf("stored", 1)
		r.Secret, r.Every = "", time.Duration(1+rnd.IntN(5))*time.Hour
		l, err := w.servers[rnd.IntN(3)].receivers.Set(ctx, "", r, version)
		if err != nil && ctx.Err() == nil {
			w.t.Errorf("the edit failed: %v", err)
		}
		version = l.Version
	}
}

// host plays an admin who adds and removes the guest. Each guest must hear of the alarms that were open when it came.
func (w *world) host(ctx context.Context) {
	receivers := w.servers[0].receivers
	for part.Wait(ctx, nil, 10*time.Second) {
		w.mu.Lock()
		before := slices.Clone(w.broken)
		for _, a := range before {
			a.guest = false
		}
		w.mu.Unlock()
		_, err := receivers.Set(ctx, "", hookOf("guest", guest), 0)
		if !part.Wait(ctx, nil, guestStays) {
			return
		}
		w.mu.Lock()
		for _, a := range before {
			if time.Now().Before(a.until) && !a.guest {
				w.t.Errorf("a new receiver has not heard of the open alarm %s (its creation gave %v)", a.key, err)
			}
		}
		w.mu.Unlock()
		_, _ = receivers.Delete(ctx, "", "guest", 0) // After a failure, the next guest hears nothing.
	}
}

// take judges a message as it arrives.
func (w *world) take(to int, m notify.Message) {
	for _, n := range m.Notices {
		id := fmt.Sprint(to, n.ID)
		last, again := w.arrived[id]
		w.arrived[id] = time.Now()
		if again {
			w.repeats++
			if w.doubt[to].Before(last) {
				w.t.Errorf("%s is repeated, and no answer was lost", id)
			}
		}
		a := w.broken[slices.IndexFunc(w.broken, func(a *alarm) bool { return "incident/"+a.key == n.Key })]
		if a.told[to] && !again && !n.Over && !n.Again {
			w.t.Errorf("%s is repeated under another id", id)
		}
		a.told[to] = true
	}
}

// play returns the longest time for which an alarm could have arrived and did not.
func play(t *testing.T, seed uint64) (longest time.Duration, alarms, repeats int) {
	rnd := rand.New(rand.NewPCG(seed, 1))
	w := &world{t: t, st: state.New(), leader: -1, arrived: map[string]time.Time{}}
	w.st.Schema = state.SchemaVersion
	file := part.Fixed(routesOf(notify.Route{Webhook: "0", About: []notify.Category{notify.Critical}, Every: time.Hour}))
	for i := range 3 {
		m := member{world: w, self: i}
		send := func(ctx context.Context, r notify.Route, m notify.Message) error {
			return w.send(ctx, i, int(r.Webhook[len(r.Webhook)-1]-'0'), m)
		}
		env := part.Env{Clock: part.NewClock(1, 1), Logger: slog.New(slog.DiscardHandler)}
		w.servers = append(w.servers, New(env, m, w.find, &Receivers{log: m, keys: m, file: file, send: send}))
	}
	stored, err := w.servers[0].receivers.Set(t.Context(), "", hookOf("stored", 1), 0)
	if err != nil {
		t.Fatal(err)
	}
	var admins sync.WaitGroup
	working, stopAdmins := context.WithCancel(t.Context())
	defer func() { stopAdmins(); admins.Wait() }()
	admins.Go(func() { w.edit(working, rand.New(rand.NewPCG(seed, 2)), stored.Version) })
	admins.Go(func() { w.host(working) })
	var term sync.WaitGroup
	depose := func() {}
	defer func() { depose(); term.Wait() }()
	const step, troubled, calm = time.Second, 600, 150
	for n := range troubled + calm {
		time.Sleep(step)
		synctest.Wait()
		w.mu.Lock()
		switch {
		case w.leader < 0:
			if rnd.IntN(2) == 0 {
				w.leader = rnd.IntN(3)
				ctx, cancel := context.WithCancel(t.Context())
				leader := w.servers[w.leader]
				term.Go(func() { _ = leader.notify(ctx) })
				depose = cancel
			}
		case n < troubled && rnd.IntN(10+int(seed%8)*20) == 0:
			depose()
			w.leader = -1
			for to := range w.doubt { // of a message that has just arrived
				if slices.ContainsFunc(slices.Collect(maps.Values(w.arrived)), func(at time.Time) bool { return time.Since(at) <= step }) {
					w.doubt[to] = time.Now()
				}
			}
		}
		switch to := rnd.IntN(2); {
		case n == troubled:
			w.ways = [3][2]way{}
		case n > troubled:
		case rnd.IntN(80) == 0: // the receiver itself
			how := way(rnd.IntN(5))
			w.ways[0][to], w.ways[1][to], w.ways[2][to] = how, how, how
		case rnd.IntN(40) == 0 && w.ways[0][to] != stalled:
			w.ways[rnd.IntN(3)][to] = way(rnd.IntN(4))
		}
		if n < troubled && rnd.IntN(100) == 0 {
			w.broken = append(w.broken, &alarm{key: fmt.Sprint("cap", n), until: time.Now().Add(time.Duration(60+rnd.IntN(400)) * step)})
		}
		for _, a := range w.broken {
			for to := range a.told {
				a.could[to] += step
				if a.told[to] || !slices.ContainsFunc(w.ways[:], func(of [2]way) bool { return of[to] == open }) {
					a.could[to] = 0
				}
				longest = max(longest, a.could[to])
			}
		}
		w.mu.Unlock()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, a := range w.broken {
		if a.told != [2]bool{true, true} {
			t.Errorf("%s has not arrived everywhere: %v", a.key, a.told)
		}
	}
	return longest, len(w.broken), w.repeats
}

// Leaders change, admins edit receivers, and receivers refuse, hang and lose their answers, for one server or for all.
// Every critical message arrives within two minutes in which some server can reach its receiver,
// and comes again only under its id and after a lost answer.
func TestEveryAlarmArrives(t *testing.T) {
	n := *schedules
	if testing.Short() {
		n = min(n, 30)
	}
	var worst time.Duration
	var alarms, repeats int
	for seed := range uint64(n) {
		synctest.Test(t, func(t *testing.T) {
			longest, a, r := play(t, seed)
			worst, alarms, repeats = max(worst, longest), alarms+a, repeats+r
			if longest > 2*time.Minute {
				t.Errorf("an alarm waited for %s", longest)
			}
		})
		if t.Failed() {
			t.Fatalf("seed %d", seed)
		}
	}
	t.Logf("figure: %d schedules, %d alarms to two receivers, the latest after %s, %d repeats after lost answers", n, alarms, worst, repeats)
}
