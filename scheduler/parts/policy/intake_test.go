package policy

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
	"github.com/sluice-project/sluice/scheduler/store/etcd/etcdtest"
)

// homes is a log and a store, and a leader that reads the store when a test says so.
type homes struct {
	Group
	t      *testing.T
	state  *state.State
	store  *etcdtest.Store
	keeper *Service
}

func newHomes(t *testing.T, version int) *homes {
	h := &homes{t: t, state: state.New(), store: etcdtest.New()}
	h.raise(version)
	h.elect()
	h.folder("kind: Tenant\nname: a\n")
	h.read()
	return h
}

func (h *homes) View() *state.View        { return h.state.View() }
func (h *homes) Changed() <-chan struct{} { return nil }

func (h *homes) Propose(_ context.Context, c state.Command) (uint64, state.Result, error) {
	if c.Version = c.Needs(); c.Version > h.state.Agreed() && c.Raise == nil {
		h.t.Fatalf("a cluster at version %d is sent %+v", h.state.Agreed(), c)
	}
	r := h.state.Apply(h.state.Index+1, c)
	return h.state.Index, r, r.Err()
}

func (h *homes) must(c state.Command) {
	h.t.Helper()
	if _, _, err := h.Propose(h.t.Context(), c); err != nil {
		h.t.Fatal(err)
	}
}

func (h *homes) raise(version int) { h.must(state.Command{Raise: &state.SchemaRaised{To: version}}) }

// elect makes a leader that has not read the store yet.
func (h *homes) elect() {
	source := h.store.Source(func(ctx context.Context, _ string) error { return ctx.Err() }, etcd.Options{Logged: func() etcd.Logged { return Logged(part.Env{Cluster: "c"}, h.View()) }})
	h.keeper = New(part.Env{Logger: slog.New(slog.DiscardHandler)}, h, &Store{Source: source})
}

// read has the leader read the store, and returns the store afterwards.
func (h *homes) read() (snap config.Snapshot) {
	h.t.Helper()
	for range 2 {
		var err error
		if snap, err = h.keeper.source.Load(h.t.Context()); err == nil {
			err = h.keeper.commitRevision(h.t.Context(), snap)
		}
		if err != nil {
			h.t.Fatal(err)
		}
	}
	return snap
}

func freeze(reason string) string {
	return "kind: Override\nname: x\nfreeze: true\nreason: " + reason + "\n"
}

// order gives x through the log; without a reason it takes x back.
func (h *homes) order(reason string) {
	h.t.Helper()
	g := state.GivenOrder{Name: "x"}
	if reason != "" {
		g.Override = &config.Override{Freeze: true, Reason: reason}
	}
	h.must(state.Command{Actor: "ann", Orders: &state.OrdersGiven{Orders: []state.GivenOrder{g}}})
}

// folder writes documents as a server does.
func (h *homes) folder(text string, remove ...config.Key) {
	h.t.Helper()
	docs, err := config.Parse("folder", []byte(text))
	b := config.Batch{Actor: "bob", Index: h.state.Index}
	for i := range docs {
		b.Edits = append(b.Edits, config.Edit{Put: &docs[i]})
	}
	for i := range remove {
		b.Edits = append(b.Edits, config.Edit{Delete: &remove[i]})
	}
	if err == nil {
		_, err = h.keeper.source.Apply(h.t.Context(), b, config.AnyRevision)
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h *homes) byHand(text string) { h.store.Put(etcd.DefaultPrefix+x.String(), text) }

var x = config.Key{Kind: config.KindOverride, Name: "x"}

// expect reads the store, and compares x in force and the number of Overrides left in the store.
func (h *homes) expect(reason string, stored int) {
	h.t.Helper()
	snap, got := h.read(), ""
	if d, there := h.state.Policy.Get(x); there {
		got = d.Override.Reason
	}
	if got != reason || len(snap.Orders) != stored {
		h.t.Fatalf("in force is %q, and the store holds %+v; want %q and %d", got, snap.Orders, reason, stored)
	}
}

func (h *homes) says(words string) {
	h.t.Helper()
	store, _, _ := h.keeper.PolicyState()
	if text := store.String(); !strings.HasPrefix(text, words) || (words == "ok" && text != words) {
		h.t.Errorf("the store is %q, want %q", text, words)
	}
}

func TestAFolderComesIntoForceInOneEntry(t *testing.T) {
	h := newHomes(t, state.SchemaVersion)
	h.order("before")
	for i, step := range []struct {
		text, reason string
		remove       []config.Key
	}{{"---\n" + freeze("folder"), "folder", nil}, {"", "", []config.Key{x}}} {
		before := h.state.Index
		h.folder(fmt.Sprintf("kind: Tenant\nname: a\nguarantee: %d GPU\n", i+1)+step.text, step.remove...)
		h.expect(step.reason, 0)
		if o, _ := h.state.Order("x"); h.state.Index != before+1 || h.state.Policy.Tenant("a").Guarantee != i+1 || o.Actor != "bob" {
			t.Errorf("after %d entries: %+v, %+v", h.state.Index-before, h.state.Policy.Tenant("a"), o)
		}
	}
}

func TestAFolderAppliedAgainIsANewOrder(t *testing.T) {
	h := newHomes(t, state.SchemaVersion)
	for range 2 {
		h.folder("kind: Tenant\nname: a\n---\n" + freeze("folder"))
		h.expect("folder", 0)
		h.order("")
		h.expect("", 0)
	}
}

// A folder that waited in the store does not undo the order that a person gave meanwhile.
func TestAnOrderOutranksAnOlderFolder(t *testing.T) {
	h := newHomes(t, state.SchemaVersion)
	h.folder("kind: Tenant\nname: b\n---\n" + freeze("folder"))
	h.order("newer")
	h.expect("newer", 0)
	h.says("ok")
}

func TestAnOverrideByHandIsTakenOnce(t *testing.T) {
	h := newHomes(t, state.SchemaVersion)
	h.byHand(freeze("by hand"))
	copied := h.store.Revision()
	h.expect("by hand", 0)
	h.order("")
	h.store.Restore(copied, 100)
	h.expect("", 0)
	h.byHand(freeze("again"))
	h.expect("again", 0)
	h.byHand("kind: Override\nname: x\nfreeze: perhaps\n")
	h.expect("again", 1)
	h.says("ok, but Override/x")
}

// An edit by hand carries no date. A leader that has not read the store since an order cannot
// tell which is newer, and says so until the next order.
func TestAnEditByHandThatIsLeftOutIsTold(t *testing.T) {
	h := newHomes(t, state.SchemaVersion)
	h.byHand(freeze("by hand"))
	h.order("ordered")
	h.elect()
	h.expect("ordered", 0)
	h.says("ok, but Override/x: was written into etcd by hand, and is ignored: the order of ann")
	h.order("next")
	h.expect("next", 0)
	h.says("ok")
}

func TestAnOlderCopyRevivesNoOrder(t *testing.T) {
	for _, accept := range []bool{false, true} {
		h := newHomes(t, state.Version4)
		h.folder(freeze("old"))
		copied := h.store.Revision()
		h.expect("old", 1)
		h.folder("kind: Tenant\nname: b\n", x)
		h.raise(state.SchemaVersion)
		h.expect("", 0)
		h.store.Restore(copied, 0)
		h.expect("", 1)
		h.says("etcd holds an older copy")
		if accept {
			h.store.Put(etcd.DefaultPrefix+"meta", "accept")
			h.read()
		} else {
			h.folder("kind: Tenant\nname: c\n")
		}
		h.expect("", 0)
		if kept := h.state.Policy.Tenant("b") != nil; kept == accept {
			t.Errorf("the older copy is accepted: %t; the newer tenant is kept: %t", accept, kept)
		}
	}
}

// A cluster that a release may come back to leaves the store as that release would.
func TestOrdersLeaveTheStoreWithTheRaise(t *testing.T) {
	for _, version := range []int{state.Version4, state.Version10} {
		h := newHomes(t, version)
		h.folder(freeze("stored"))
		h.expect("stored", 1)
		h.raise(state.SchemaVersion)
		h.expect("stored", 0)
		if o, _ := h.state.Order("x"); o.Actor != "bob" {
			t.Errorf("from version %d the log has %+v", version, o)
		}
	}
	h := newHomes(t, state.Version10)
	h.folder(freeze("stored"))
	h.read()
	h.order("")
	h.expect("", 1)
	h.byHand(freeze("by hand"))
	h.expect("", 1)
	h.says("ok, but Override/x: was written into etcd by hand")
	h.raise(state.SchemaVersion)
	h.expect("", 0)
}

func TestEndedOrdersAreForgotten(t *testing.T) {
	h := newHomes(t, state.SchemaVersion)
	h.order("stands")
	var given, ended state.OrdersGiven
	for i := range 2500 {
		name := fmt.Sprint("call-", i)
		given.Orders = append(given.Orders, state.GivenOrder{Name: name, Override: &config.Override{Freeze: true, Reason: "call"}})
		ended.Orders = append(ended.Orders, state.GivenOrder{Name: name})
	}
	h.must(state.Command{Orders: &given})
	h.must(state.Command{Orders: &ended})
	before := h.state.Edition()
	h.expect("stands", 0)
	if n := len(h.state.Orders); n != 1501 || h.state.Edition() != before {
		t.Errorf("%d orders are remembered, in edition %v after %v", n, h.state.Edition(), before)
	}
}
