package state

import (
	"errors"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func overrides(t *testing.T, names ...string) *config.Set {
	t.Helper()
	var docs []config.Document
	for _, n := range names {
		name, reason, _ := strings.Cut(n, "=")
		docs = append(docs, config.Document{Kind: config.KindOverride, Name: name, Override: &config.Override{Freeze: true, Reason: reason}})
	}
	return config.NewSet(docs...)
}

func inForce(s *State) string {
	var out []string
	for d := range s.Policy.All() {
		out = append(out, d.Name+"="+d.Override.Reason)
	}
	return strings.Join(out, " ")
}

// An order overrides the store until the store is known to have it. The store's version then applies.
func TestOrdersStandOverTheStore(t *testing.T) {
	s := New()
	do := func(c Command) Result {
		c.Version, c.Actor, c.Wall = SchemaVersion, "ann", 1000+workload.Instant(s.Index)
		return s.Apply(s.Index+1, c)
	}
	give := func(name, reason string) Command {
		g := GivenOrder{Name: name}
		if reason != "" {
			g.Override = &config.Override{Freeze: true, Reason: reason}
		}
		return Command{Orders: &OrdersGiven{Orders: []GivenOrder{g}, Comment: "call"}}
	}
	has := func(revision int64, names ...string) Command {
		return Command{Policy: &PolicyChanged{Revision: revision, Documents: overrides(t, names...)}}
	}
	stored := func(name string) Command {
		o, _ := s.Order(name)
		return Command{Stored: &OrdersStored{Orders: []StoredOrder{{name, o.Index}}}}
	}
	checked := give("a", "checked")
	checked.Orders.Check = 99
	twice := give("a", "twice")
	twice.Orders.Orders = append(twice.Orders.Orders, twice.Orders.Orders[0])
	editions := map[Edition]string{}
	for i, step := range []struct {
		what    string
		command Command
		kind    workload.Kind
		want    string
		waiting int
	}{
		{"the store's documents", has(5, "a=old", "b=old"), 0, "a=old b=old", 0},
		{"an order over one", give("a", "new"), 0, "a=new b=old", 1},
		{"an order of its own", give("c", "new"), 0, "a=new b=old c=new", 2},
		{"one taken back", give("b", ""), 0, "a=new c=new", 3},
		{"taken back twice", give("b", ""), workload.NotFound, "a=new c=new", 3},
		{"checked against another revision", checked, workload.Conflict, "a=new c=new", 3},
		{"no name", give("", "x"), workload.Invalid, "a=new c=new", 3},
		{"two for one document", twice, workload.Invalid, "a=new c=new", 3},
		{"an older copy of the store", has(6, "a=old", "b=old"), 0, "a=new c=new", 3},
		{"a newer order", give("a", "newer"), 0, "a=newer c=new", 3},
		{"word of the one before it", Command{Stored: &OrdersStored{Orders: []StoredOrder{{"a", 2}}}}, 0, "a=newer c=new", 3},
		{"the store has two of them", has(7, "a=newer", "c=new", "b=old"), 0, "a=newer c=new", 3},
		{"which is known of one", Command{Actor: "a"}, 0, "a=newer c=new", 2},
		{"a person's newer word in the store", has(8, "a=newer", "c=new", "b=person"), 0, "a=newer c=new", 2},
		{"which is known", Command{Actor: "b"}, 0, "a=newer b=person c=new", 1},
	} {
		if step.command.bodies() == 0 { // the order that stands for this name by now
			step.command = stored(step.command.Actor)
		}
		r := do(step.command)
		if got := inForce(s); got != step.want || len(s.Orders) != step.waiting || (r.Error != "") != (step.kind != 0) || r.Kind != step.kind {
			t.Fatalf("%d %s: %q with %d orders, %+v; want %q with %d", i, step.what, got, len(s.Orders), r, step.want, step.waiting)
		}
		if had, seen := editions[s.Edition()]; seen && had != step.want {
			t.Errorf("%s: edition %v is of two policies: %q, %q", step.what, s.Edition(), had, step.want)
		}
		editions[s.Edition()] = step.want
	}
	o, _ := s.Order("c")
	if o.Actor != "ann" || o.Comment != "call" || o.At != 1002 || o.Basis != 5 {
		t.Errorf("who, why and when: %+v", o)
	}
}

// A former leader's copy of the policy may come late: the log keeps the newer one.
func TestALateCopyOfThePolicyIsRefused(t *testing.T) {
	s := New()
	change := func(over, revision int64, guarantee int) error {
		set := config.NewSet(config.Document{Kind: config.KindTenant, Name: "a", Tenant: &config.Tenant{Guarantee: guarantee}})
		r := s.Apply(s.Index+1, Command{Version: SchemaVersion, Policy: &PolicyChanged{Revision: revision, Documents: set, Over: &over}})
		return r.Err()
	}
	if err := errors.Join(change(0, 3, 3), change(3, 5, 5)); err != nil {
		t.Fatal(err)
	}
	if err := change(3, 4, 4); workload.KindOf(err) != workload.Conflict || s.Revision != 5 || s.Policy.Tenant("a").Guarantee != 5 {
		t.Errorf("%v, revision %d is in force", err, s.Revision)
	}
}

func TestOrdersKeepTheStoredOverrideBelowThem(t *testing.T) {
	c := newCluster(t)
	stored := overrides(t, "o=stored")
	c.do(Command{Policy: &PolicyChanged{Revision: 4, Documents: stored}})
	expect.Equal(t, "revisions 4 and 5 in force", []bool{c.s.InForce(4), c.s.InForce(5)}, []bool{true, false})
	for range 2 {
		c.do(Command{Orders: &OrdersGiven{Orders: []GivenOrder{{Name: "o", Override: &config.Override{Freeze: true}}}}})
		expect.Equal(t, "the store's copy", asJSON(t, c.s.Stored()), asJSON(t, stored))
	}
	c.refuses("after revision 6", Command{Orders: &OrdersGiven{Check: 4, After: new(uint64(2))}})
}
