package change

import (
	"context"
	"log/slog"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// maxEnactAttempts limits the attempts to store an approved change while concurrent changes conflict with it.
const maxEnactAttempts = 3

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

// Apply puts a batch of edits in force and returns the new revision. A batch of only Overrides goes straight
// into the log, and any other batch goes through etcd. If failIfChanged is set, Apply fails if the policy has
// changed since v.
func (s Store) Apply(ctx context.Context, v *state.View, b config.Batch, failIfChanged bool) (int64, error) {
	if !v.Has(state.FeatureLoggedOrders) || slices.ContainsFunc(b.Edits, func(e config.Edit) bool { return e.Key().Kind != config.KindOverride }) {
		return s.writeToEtcd(ctx, v, b, failIfChanged)
	}
	given := batchToOrders(b)
	if failIfChanged {
		edition := v.Edition()
		given.Check = edition.Revision
		if v.Has(state.FeatureOrdersInLog) {
			given.After = &edition.Order
		}
	}
	index, _, err := part.Commit(ctx, s.Cluster, state.Command{Request: part.RequestID(ctx, "", "order"), Orders: given})
	return state.Edition{Revision: s.Cluster.View().Revision, Order: index}.Number(), err
}

func batchToOrders(b config.Batch) *state.OrdersGiven {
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

// writeToEtcd stores a batch in etcd and waits until it is in force.
func (s Store) writeToEtcd(ctx context.Context, v *state.View, b config.Batch, failIfChanged bool) (int64, error) {
	check := config.AnyRevision
	if failIfChanged {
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
	// Until the cluster is raised to version 11, an Override in the log hides the one of the same name in etcd. An
	// edit of such an Override is therefore also written to the log.
	var plain []config.Edit
	logged := config.Batch{Comment: b.Comment}
	for _, e := range b.Edits {
		if _, ordered := v.Order(e.Key().Name); ordered && e.Key().Kind == config.KindOverride && !v.Has(state.FeatureOrdersInLog) {
			logged.Edits = append(logged.Edits, e)
		} else {
			plain = append(plain, e)
		}
	}
	if err = s.waitInForce(ctx, revision, plain); err == nil && len(logged.Edits) > 0 {
		_, _, err = part.Commit(ctx, s.Cluster, state.Command{Request: part.RequestID(ctx, "", "order"), Orders: batchToOrders(logged)})
	}
	return state.Edition{Revision: revision, Order: s.Cluster.View().Edition().Order}.Number(), err
}

// Enact puts an approved proposal in force, exactly as it was previewed. Other documents may change
// meanwhile.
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
		revision, err := s.writeToEtcd(ctx, v, config.Batch{Edits: c.Edits, Actor: p.By, Comment: why, Foreseen: p.Foreseen}, true)
		if workload.KindOf(err) == workload.Conflict && tries < maxEnactAttempts {
			continue
		}
		if err != nil && !workload.IsKept(err) {
			return 0, workload.Errorf(workload.KindOf(err), "change %d is approved, and not in force: %w", p.ID, err).Hint("approve it again once that is fixed")
		}
		if _, _, logErr := part.Commit(ctx, s.Cluster, state.Command{Request: part.RequestID(ctx, "", "stored"), Judged: &state.ProposalDecided{ID: p.ID, Stored: true}}); logErr != nil {
			s.Logger.Warn("an applied policy change is still listed as pending", "change", p.ID, "err", logErr)
		}
		return revision, err
	}
}
