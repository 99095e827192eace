package change

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// approvals that other changes of policy come before are tried again.
const approveTries = 3

// Cluster is what a Store needs of its server.
type Cluster interface {
	part.SyncedLog
	part.Market
	Policy() config.Source
	Group(ctx context.Context) part.Group
}

// Store puts changes in force, through etcd or the log.
type Store struct {
	Cluster Cluster
	Logger  *slog.Logger
}

// Apply puts a batch in force and returns the revision that people see then. Orders alone go
// straight into the log; a batch with other documents goes through the store as a whole. With
// checked, nothing may have changed since v.
func (s Store) Apply(ctx context.Context, v *state.View, b config.Batch, checked bool) (int64, error) {
	if v.AtVersion4() || slices.ContainsFunc(b.Edits, func(e config.Edit) bool { return e.Key().Kind != config.KindOverride }) {
		return s.store(ctx, v, b, checked)
	}
	given := ordersOf(b)
	if now := v.Edition(); checked {
		if given.Check = now.Revision; v.HoldsOrders() {
			given.After = &now.Order
		}
	}
	index, _, err := part.Commit(ctx, s.Cluster, state.Command{Request: part.RequestID(ctx, "", "order"), Orders: given})
	return state.Edition{Revision: s.Cluster.View().Revision, Order: index}.Number(), err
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
func (s Store) store(ctx context.Context, v *state.View, b config.Batch, checked bool) (int64, error) {
	check := config.AnyRevision
	if checked {
		check = v.Revision
	}
	_, b.At = part.Now(s.Cluster, v)
	b.Index = v.Index
	revision, err := s.Cluster.Policy().Apply(ctx, b, check)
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
	if err = s.awaitForce(ctx, revision, plain); err == nil && len(again.Edits) > 0 {
		_, _, err = part.Commit(ctx, s.Cluster, state.Command{Request: part.RequestID(ctx, "", "order"), Orders: ordersOf(again)})
	}
	return state.Edition{Revision: revision, Order: s.Cluster.View().Edition().Order}.Number(), err
}

// Enact stores a change that was approved, exactly as it was previewed. Documents that it
// does not touch may change meanwhile.
func (s Store) Enact(ctx context.Context, p state.Proposal, approver string) (revision int64, err error) {
	why := strings.TrimSpace(p.Comment + " (approved by " + approver + ")")
	for tries := 1; ; tries++ {
		v, err := part.Newest(ctx, s.Cluster)
		if err != nil {
			return 0, err
		}
		c, err := FromProposal(v, p)
		if err != nil {
			return 0, err
		}
		revision, err := s.store(ctx, v, config.Batch{Edits: c.Edits, Actor: p.By, Comment: why, Foreseen: p.Foreseen}, true)
		if workload.KindOf(err) == workload.Conflict && tries < approveTries {
			continue
		}
		if err != nil && !workload.IsKept(err) {
			return 0, workload.Errorf(workload.KindOf(err), "change %d is approved, and not in force: %w", p.ID, err).Hint("approve it again once that is fixed")
		}
		if _, _, told := part.Commit(ctx, s.Cluster, state.Command{Request: part.RequestID(ctx, "", "stored"), Judged: &state.ProposalJudged{ID: p.ID, Stored: true}}); told != nil {
			s.Logger.Warn("a change that is in force is still listed as waiting", "change", p.ID, "err", told)
		}
		return revision, err
	}
}
