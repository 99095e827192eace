package api

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/desk"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// ordersIn returns a change as orders that go through the log first, see state.Order.
// It reports false where the change is for the store: it has documents of other kinds,
// the caller checks a revision that only the store can compare, or an older server
// could not read the orders.
func ordersIn(v *state.View, c change, check int64) (*state.OrdersGiven, bool) {
	given := &state.OrdersGiven{}
	for _, e := range c.edits {
		if e.Key().Kind != config.KindOverride {
			return nil, false
		}
		g := state.GivenOrder{Name: e.Key().Name}
		if e.Put != nil {
			g.Override = e.Put.Override
		}
		given.Orders = append(given.Orders, g)
	}
	if check != config.AnyRevision {
		given.Check = check
	}
	return given, !v.AtVersion4() && (check == config.AnyRevision || check == v.Revision)
}

// storedWithin is how long the answer to an order waits for the revision under which
// the store has it. The order is in force already.
const storedWithin = 2 * time.Second

const notStored = "in force; not yet in etcd, which gets it when it answers"

// order puts a person's orders in force and fills in the answer.
func (o *operator) order(ctx context.Context, given *state.OrdersGiven, m *sluicev1.ApplyPolicyResponse) error {
	index, _, err := o.commit(ctx, state.Command{Request: RequestID(ctx, "", "order"), Orders: given})
	if err != nil {
		return err
	}
	stood := o.core.View()
	late := time.NewTimer(storedWithin)
	defer late.Stop()
	for {
		changed := o.core.Changed()
		v := o.core.View()
		m.Revision, m.Unstored = v.Revision, waits(v, index)
		if !m.Unstored {
			m.Notes = append(m.Notes, o.leftOut(ctx, stood, index, v.Revision)...)
			return nil
		}
		select {
		case <-ctx.Done(): // it is in force, which is what was asked
		case <-late.C:
		case <-changed:
			continue
		}
		m.Notes = append(m.Notes, notStored)
		return nil
	}
}

// leftOut tells of edits by hand that the orders of an entry were written over. stood is
// the state in which they waited, revision the one under which the store has them: where
// it is the next, nobody else wrote.
func (o *operator) leftOut(ctx context.Context, stood *state.View, index uint64, revision int64) (notes []string) {
	for _, order := range stood.Orders {
		if order.Index != index || revision <= order.Basis+1 {
			continue
		}
		versions, err := o.core.Policy().History(ctx, order.Key())
		if err != nil { // the order is in force all the same, and the leader tells too
			continue
		}
		if at := desk.LeftOut(order, versions); at != 0 {
			notes = append(notes, desk.LeftOutWords(order, at).String())
		}
	}
	return notes
}

// waits reports whether the store lacks an order that an entry of the log gave.
func waits(v *state.View, index uint64) bool {
	for _, o := range v.Orders {
		if o.Index == index {
			return true
		}
	}
	return false
}

// unstored names the orders that the store does not have, for people.
func unstored(v *state.View) []string {
	var out []string
	for _, o := range v.Orders {
		text := o.Key().String()
		if o.Override == nil {
			text += ", taken back"
		}
		out = append(out, text+" by "+o.Actor)
	}
	return out
}

// unstoredBy is what a reason lacks that rests on an order which the store does not
// have.
func unstoredBy(v *state.View, why workload.Reason) string {
	for _, f := range why.Figures {
		if f.Name != "override" {
			continue
		}
		if _, waits := v.Order(f.Text); waits {
			return " Override/" + f.Text + " is in force; not yet in etcd."
		}
	}
	return ""
}
