package api

import (
	"context"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// putInForce puts a batch in force and returns the revision that people see then. Orders alone go
// straight into the log; a batch with other documents goes through the store as a whole. With
// checked, nothing may have changed since v.
func (o *operator) putInForce(ctx context.Context, v *state.View, b config.Batch, checked bool) (int64, error) {
	if v.AtVersion4() || slices.ContainsFunc(b.Edits, func(e config.Edit) bool { return e.Key().Kind != config.KindOverride }) {
		return o.store(ctx, v, b, checked)
	}
	given := ordersOf(b)
	if now := v.Edition(); checked {
		if given.Check = now.Revision; v.HoldsOrders() {
			given.After = &now.Order
		}
	}
	index, _, err := o.commit(ctx, state.Command{Request: part.RequestID(ctx, "", "order"), Orders: given})
	return state.Edition{Revision: o.core.View().Revision, Order: index}.Number(), err
}

func ordersOf(b config.Batch) *state.OrdersGiven {
	given := &state.OrdersGiven{Comment: b.Comment}
	for _, e := range b.Edits {
		g := state.GivenOrder{Name: e.Key().Name}
		if e.Put != nil {
			g.Override = e.Put.Override
		}
		given.Orders = append(given.Orders, g)
	}
	return given
}

// store writes a batch to the store and waits until it is in force.
func (o *operator) store(ctx context.Context, v *state.View, b config.Batch, checked bool) (int64, error) {
	check := config.AnyRevision
	if checked {
		check = v.Revision
	}
	_, b.At = o.clock(v)
	b.Index = v.Index
	revision, err := o.core.Policy().Apply(ctx, b, check)
	if workload.KindOf(err) == workload.Unavailable && workload.NextOf(err) == "" {
		err = workload.Errorf(workload.Unavailable, "%w", err).Hint("the policy in force stays and scheduling goes on; apply again when the policy store answers")
	}
	if err != nil {
		return 0, err
	}
	// Until the cluster is raised the log takes no order from the store. An order that it has
	// stands over the store's document, and is given anew.
	var plain []config.Edit
	again := config.Batch{Comment: b.Comment}
	for _, e := range b.Edits {
		if _, ordered := v.Order(e.Key().Name); ordered && e.Key().Kind == config.KindOverride && !v.HoldsOrders() {
			again.Edits = append(again.Edits, e)
		} else {
			plain = append(plain, e)
		}
	}
	if err = o.awaitForce(ctx, revision, plain); err == nil && len(again.Edits) > 0 {
		_, _, err = o.commit(ctx, state.Command{Request: part.RequestID(ctx, "", "order"), Orders: ordersOf(again)})
	}
	return state.Edition{Revision: revision, Order: o.core.View().Edition().Order}.Number(), err
}
