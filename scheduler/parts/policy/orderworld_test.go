package policy

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/cluster"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/scheduler/store/etcd/etcdtest"
	"github.com/sluice-project/sluice/test/faultsim/words"
	"github.com/sluice-project/sluice/workload"
)

// orderWorld is a cluster in virtual time, drawn from a seed. People give orders and write policy
// while servers, the policy store and their links fail. The API, this package, etcd.Source, leader
// and state are real. A single commit order replaces Raft, and etcd runs in memory.
//
// Whoever touches what others share has first waited for a time of its own, to the
// nanosecond. So nothing happens at once, and a seed is played alike each time.
type orderWorld struct {
	seed    uint64
	ctx     context.Context // It ends the run.
	wait    sync.WaitGroup
	began   time.Time
	store   *etcdtest.Store
	away    barrier // It blocks all access to the store.
	base    int64   // It is the store's revision when people begin.
	servers []*orderServer
	trace   func(string)

	mu      sync.Mutex
	state   *state.State
	views   []*state.View // There is one for each command.
	grown   chan struct{} // The next view closes it.
	leader  *orderServer  // It is nil if no server leads.
	term    int
	depose  context.CancelFunc
	elected chan struct{} // A change of leader closes it.
	slow    bool          // The store is slow.
	busy    bool          // The log's disks are busy.
	words   words.Book
	broken  string // It describes the first broken promise.
	cover   map[string]int
}

// orderServer is one server, as far as it has to do with policy.
type orderServer struct {
	w        *orderWorld
	id       string
	skew     time.Duration // It is the offset of the server's clock.
	policy   *Service
	operator api.Operator
	store    barrier // This is the server's link to the store.
	group    barrier // This is its link to the other servers.

	mu      sync.Mutex
	view    *state.View
	changed chan struct{}
}

// slowest is what a commit takes on disks that are busy.
const slowest = 2 * time.Second

// barrier is a link that stays cut while any fault cuts it.
type barrier struct {
	mu   sync.Mutex
	cuts int
	cut  chan struct{} // It is nil while the link is up, and is closed when the link heals.
}

func (b *barrier) set(cut bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !cut {
		b.cuts--
	} else {
		b.cuts++
	}
	if cut && b.cut == nil {
		b.cut = make(chan struct{})
	}
	if b.cuts == 0 {
		close(b.cut)
		b.cut = nil
	}
}

func (b *barrier) closed() chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.cut
}

// pass returns once the way is open.
func (b *barrier) pass(ctx context.Context) error {
	for {
		cut := b.closed()
		if cut == nil {
			return ctx.Err()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-cut:
		}
	}
}

func newOrderWorld(ctx context.Context, seed uint64, trace func(string)) *orderWorld {
	w := &orderWorld{seed: seed, ctx: ctx, began: time.Now(), store: etcdtest.New(), state: state.New(), grown: make(chan struct{}), elected: make(chan struct{}), cover: map[string]int{}, trace: trace}
	for i := range 3 {
		s := &orderServer{w: w, id: fmt.Sprintf("s%d", i+1), view: w.state.View(), changed: make(chan struct{})}
		s.skew = cluster.WallLead - time.Duration(w.draw("skew "+s.id)%uint64(10*time.Second)) // it may lag far, and lead a little
		source := w.store.Source(s.way, etcd.Options{Timeout: storeTimeout, Logged: func() etcd.Logged { return Logged(part.Env{Cluster: "c-1"}, s.View()) }})
		s.policy = New(part.Env{Logger: slog.New(slog.DiscardHandler)}, orderGroup{s: s}, &Store{Source: source})
		s.operator = api.NewOperator(api.Core{Log: orderGroup{s: s}, Policies: s.policy, Members: alone{}, Prices: alone{}}, slog.New(slog.DiscardHandler))
		w.servers = append(w.servers, s)
		w.spawn(func() { s.replicate() })
	}
	w.commit(state.Command{Version: 2, Raise: &state.SchemaRaised{To: state.SchemaVersion}})
	return w
}

func (w *orderWorld) spawn(f func()) { w.wait.Go(f) }

func (w *orderWorld) tracef(format string, args ...any) {
	if w.trace != nil {
		w.trace(fmt.Sprintf("%12.6f ", time.Since(w.began).Seconds()) + fmt.Sprintf(format, args...))
	}
}

// draw is a number that belongs to what happens, and when: no two who draw at once
// change each other's.
func (w *orderWorld) draw(what string) uint64 {
	h := fnv.New64a()
	_ = binary.Write(h, binary.BigEndian, []uint64{w.seed, uint64(time.Since(w.began))})
	h.Write([]byte(what))
	return rand.New(rand.NewPCG(h.Sum64(), w.seed)).Uint64()
}

// doer says in a context who does something, so that two who do the same at once draw
// different times.
type doer struct{}

func as(ctx context.Context, who string) context.Context { return context.WithValue(ctx, doer{}, who) }

// rest lets a drawn time pass.
func (w *orderWorld) rest(ctx context.Context, what string, lo, hi time.Duration) error {
	who, _ := ctx.Value(doer{}).(string)
	t := time.NewTimer(lo + time.Duration(w.draw(who+what)%uint64(hi-lo)))
	defer t.Stop()
	select {
	case <-w.ctx.Done():
		return w.ctx.Err()
	case <-ctx.Done():
		return ctx.Err()
	case <-t.C:
		return nil
	}
}

func (w *orderWorld) count(what string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cover[what]++
}

// way is a server's way to the store.
func (s *orderServer) way(ctx context.Context, text string) error {
	s.w.mu.Lock()
	lo, hi := 100*time.Microsecond, 3*time.Millisecond
	if s.w.slow {
		hi = 3 * storeTimeout / 4
	}
	s.w.mu.Unlock()
	if err := s.w.rest(ctx, s.id+text, lo, hi); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(s.w.ctx, cancel)()
	if err := s.store.pass(ctx); err != nil {
		return err
	}
	return s.w.away.pass(ctx)
}

func (s *orderServer) View() *state.View {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.view
}

func (s *orderServer) Changed() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed
}

func (s *orderServer) show(v *state.View) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if v.Index > s.view.Index {
		s.view = v
		close(s.changed)
		s.changed = make(chan struct{})
	}
}

// replicate brings this server what was committed, a little late.
func (s *orderServer) replicate() {
	for {
		s.w.mu.Lock()
		newest, grown := s.w.views, s.w.grown
		s.w.mu.Unlock()
		if n := len(newest); n == 0 || newest[n-1].Index == s.View().Index {
			select {
			case <-s.w.ctx.Done():
				return
			case <-grown:
			}
			continue
		}
		if s.w.rest(s.w.ctx, s.id+"replicated", time.Millisecond, 20*time.Millisecond) != nil || s.group.pass(s.w.ctx) != nil {
			return
		}
		s.show(newest[len(newest)-1])
	}
}

var errFateUnknown = workload.Errorf(workload.Unavailable, "leadership was lost; the command may have been committed")

// propose commits a command through whoever leads. One that is on its way when its
// caller gives up is committed all the same, or not.
func (s *orderServer) propose(ctx context.Context, c state.Command) (uint64, state.Result, error) {
	c.Version = c.Needs()
	c.Wall = cmp.Or(c.Wall, part.Wall().Add(s.skew))
	c.At = part.Wall()
	type answer struct {
		index uint64
		r     state.Result
		err   error
	}
	got, w := make(chan answer, 1), s.w
	w.spawn(func() {
		who, _ := ctx.Value(doer{}).(string)
		index, r, err := s.carryCommand(as(w.ctx, who), c)
		got <- answer{index, r, err}
	})
	select {
	case <-ctx.Done():
		return 0, state.Result{}, ctx.Err()
	case a := <-got:
		return a.index, a.r, a.err
	}
}

func (s *orderServer) carryCommand(ctx context.Context, c state.Command) (uint64, state.Result, error) {
	w := s.w
	limit, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	for {
		if w.rest(limit, s.id+"propose", time.Millisecond, 5*time.Millisecond) != nil {
			return 0, state.Result{}, workload.Errorf(workload.Unavailable, "no server leads")
		}
		w.mu.Lock()
		leader, term, elected := w.leader, w.term, w.elected
		w.mu.Unlock()
		if leader != nil && (leader == s || s.group.closed() == nil) && leader.group.closed() == nil {
			return s.commitIn(ctx, term, c)
		}
		select {
		case <-limit.Done():
		case <-elected:
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// commitIn hands a command to the leader of a term. Where that is lost meanwhile, a
// majority may have the command.
func (s *orderServer) commitIn(ctx context.Context, term int, c state.Command) (uint64, state.Result, error) {
	w := s.w
	w.mu.Lock()
	most := 10 * time.Millisecond
	if w.busy {
		most = slowest
	}
	w.mu.Unlock()
	if err := w.rest(ctx, s.id+"commit", time.Millisecond, most); err != nil {
		return 0, state.Result{}, err
	}
	w.mu.Lock()
	lost := w.term != term
	w.mu.Unlock()
	if lost && w.draw(s.id+"fate")%2 == 0 {
		return 0, state.Result{}, errFateUnknown
	}
	index, r := w.commit(c)
	if lost {
		w.count("committed, and the leader lost")
		return 0, state.Result{}, errFateUnknown
	}
	if w.rest(ctx, s.id+"committed", time.Millisecond, 5*time.Millisecond) != nil || s.group.pass(w.ctx) != nil {
		return 0, state.Result{}, ctx.Err()
	}
	return index, r, r.Err()
}

// commit applies a command, and holds the promises against what is in force then.
func (w *orderWorld) commit(c state.Command) (uint64, state.Result) {
	data, err := state.Encode(c)
	if err == nil {
		c, err = state.Decode(data)
	}
	if err != nil {
		panic(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	r := w.state.Apply(w.state.Index+1, c)
	v := w.state.View()
	w.views = append(w.views, v)
	close(w.grown)
	w.grown = make(chan struct{})
	if w.leader != nil && w.leader.group.closed() == nil {
		w.leader.show(v)
	}
	w.tracef("%d %s %s", v.Index, commandText(c), r.Error)
	w.hold(v)
	return v.Index, r
}

func commandText(c state.Command) string {
	switch {
	case c.Orders != nil:
		text := c.Actor + " orders"
		for _, g := range c.Orders.Orders {
			said := "none"
			if g.Override != nil {
				said = g.Override.Reason
			}
			text += " " + g.Name + ": " + said
		}
		return text
	case c.Stored != nil:
		return fmt.Sprintf("stored %v", c.Stored.Orders)
	case c.Policy != nil:
		return fmt.Sprintf("policy %d of batch %d with %d orders", c.Policy.Revision, c.Policy.Batch, len(c.Policy.Orders))
	}
	return "other"
}

// elect has a server lead, nil: none. The one before may go on for a while.
func (w *orderWorld) elect(s *orderServer) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if old := w.depose; old != nil {
		w.spawn(func() {
			_ = w.rest(w.ctx, "deposed", time.Millisecond, time.Second)
			old()
		})
	}
	w.term++
	w.leader, w.depose = s, nil
	close(w.elected)
	w.elected = make(chan struct{})
	if s == nil {
		w.tracef("nobody leads")
		return
	}
	w.tracef("%s leads", s.id)
	ctx, cancel := context.WithCancel(w.ctx)
	w.depose = cancel
	if n := len(w.views); n > 0 {
		s.show(w.views[n-1])
	}
	w.spawn(func() { _ = s.policy.Lead(as(ctx, "follow")) })
}

// alone is the least that the API needs of the other parts to change policy.
type alone struct {
	api.Members
	api.Prices
}

func (alone) Wall() workload.Instant            { return part.Wall() }
func (alone) Market() (workload.Instant, int64) { return part.Wall(), 1 }
func (alone) Group(context.Context) part.Group  { return part.Group{} }

// orderGroup is the log as a server has it.
type orderGroup struct {
	Group
	s *orderServer
}

func (c orderGroup) View() *state.View        { return c.s.View() }
func (c orderGroup) Changed() <-chan struct{} { return c.s.Changed() }
func (c orderGroup) Propose(ctx context.Context, cmd state.Command) (uint64, state.Result, error) {
	return c.s.propose(ctx, cmd)
}

// CaughtUp asks the leader how far the log is.
func (c orderGroup) CaughtUp(ctx context.Context) error {
	w := c.s.w
	if err := w.rest(ctx, c.s.id+"ask", time.Millisecond, 5*time.Millisecond); err != nil {
		return err
	}
	w.mu.Lock()
	leader, index := w.leader, w.state.Index
	w.mu.Unlock()
	if leader == nil || (leader != c.s && c.s.group.closed() != nil) || leader.group.closed() != nil {
		return workload.Errorf(workload.Unavailable, "no server leads")
	}
	return c.WaitApplied(ctx, index)
}

func (c orderGroup) WaitApplied(ctx context.Context, index uint64) error {
	for {
		changed := c.s.Changed()
		if c.s.View().Index >= index {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}
