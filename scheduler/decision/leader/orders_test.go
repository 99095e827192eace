package leader

import (
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

// currentView is an empty cluster of the newest version with some documents.
func currentView(t *testing.T, documents ...string) *state.View {
	t.Helper()
	v := state.New()
	v.Schema, v.Founded, v.Book = state.SchemaVersion, state.SchemaVersion, ledger.New(0)
	if len(documents) > 0 {
		docs, err := config.Parse("p.yaml", []byte(strings.Join(documents, "\n---\n")))
		expect.NoError(t, err)
		v.Policy = config.NewSet(docs...)
	}
	return v
}

func TestAnOrderLeavesTheStoreOnlyAfterTheLogHasIt(t *testing.T) {
	freeze := &config.Override{Freeze: true}
	v := currentView(t)
	v.Policy = config.NewSet(config.Document{Kind: config.KindOverride, Name: "taken", Override: freeze}, config.Document{Kind: config.KindOverride, Name: "older", Override: freeze})
	v.Revision, v.Orders = 10, []state.Order{{Name: "taken"}}
	for _, c := range []struct {
		order              config.PostedOrder
		pending, processed int
	}{
		{config.PostedOrder{Name: "new", Revision: 11}, 1, 0},
		{config.PostedOrder{Name: "seen", Revision: 10}, 0, 1},
		{config.PostedOrder{Name: "taken", Revision: 9, Override: freeze}, 0, 1},
		{config.PostedOrder{Name: "older", Revision: 9}, 1, 0},
		{config.PostedOrder{Name: "unreadable", Revision: 11, Unreadable: true}, 0, 0},
	} {
		s := config.Snapshot{Revision: 10, Orders: []config.PostedOrder{c.order}}
		_, proposed := Policy(v, s)
		expect.Equal(t, c.order.Name+": proposed", proposed, c.pending > 0)
		expect.Equal(t, c.order.Name+": processed", len(ProcessedOrders(v, s)), c.processed)
		s.Regressed = true
		_, proposed = Policy(v, s)
		expect.Equal(t, c.order.Name+": a restored store counts", proposed || ProcessedOrders(v, s) != nil, false)
	}
}

func TestTheOldestWithdrawnOrdersAreForgotten(t *testing.T) {
	v := currentView(t)
	v.Orders = []state.Order{{Override: &config.Override{}}, {Below: &config.Override{}}}
	for index := uint64(2 * withdrawnKept); index > 0; index-- {
		v.Orders = append(v.Orders, state.Order{Index: index})
	}
	_, due := ForgetOrders(v, 2*withdrawnKept-1)
	expect.Equal(t, "due before the store has seen all", due, false)
	c, _ := ForgetOrders(v, 2*withdrawnKept)
	expect.Equal(t, "the newest that goes", c.Stored.Orders[withdrawnKept-1:], []state.StoredOrder{{Index: withdrawnKept}})
}

func TestAnOrderStaysInTheStoreForTheWayBack(t *testing.T) {
	v := currentView(t, `{kind: Override, name: active, freeze: true, reason: r}`)
	v.At, v.Revision, v.Orders = noon, 10, []state.Order{{Name: "active"}}
	v.Upgrade = state.Upgrade{From: state.Version10, Revision: 5}
	for _, c := range []struct {
		order config.PostedOrder
		stays bool
	}{
		{config.PostedOrder{Name: "in the backup", Revision: 5, Override: &config.Override{}}, true},
		{config.PostedOrder{Name: "ends later", Revision: 5, Override: &config.Override{Until: noon + 1}}, true},
		{config.PostedOrder{Name: "ended", Revision: 5, Override: &config.Override{Until: noon}}, false},
		{config.PostedOrder{Name: "deleted", Revision: 5}, false},
		{config.PostedOrder{Name: "active", Revision: 6, Override: &config.Override{}}, true},
		{config.PostedOrder{Name: "later and withdrawn", Revision: 6, Override: &config.Override{}}, false},
	} {
		expect.Equal(t, c.order.Name, len(ProcessedOrders(v, config.Snapshot{Orders: []config.PostedOrder{c.order}})) == 0, c.stays)
	}
}
