// Package orders moves people's orders, the Overrides, from etcd into the log, which is their only
// home. An order that arrives in etcd, from a folder or by hand, is committed once and then removed
// from etcd. The API proposes all other orders itself. Package leader has the rules for both paths.
package orders

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/etcd"
)

// Intake follows the Overrides on their way from etcd into the log.
type Intake struct {
	log    part.Log
	source *etcd.Source
	logger *slog.Logger

	mu sync.Mutex
	// seen is a log index at which etcd held no Override that still had to be committed. It dates the
	// Overrides that people write by hand afterwards.
	seen    uint64
	leftOut map[string]uint64 // It maps each outranked manual edit to the winning order's index.
}

// New makes an intake that has seen nothing.
func New(log part.Log, source *etcd.Source, logger *slog.Logger) *Intake {
	return &Intake{log: log, source: source, logger: logger, leftOut: map[string]uint64{}}
}

// MarkSeen notes that the log has dealt with all Overrides of a snapshot.
func (in *Intake) MarkSeen(snap config.Snapshot) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.seen = max(in.seen, snap.Seen)
}

// DateOrders gives each Override without an index the earliest possible one, and returns their names.
func (in *Intake) DateOrders(snap *config.Snapshot) (byHand map[string]bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	byHand = map[string]bool{}
	for i, o := range snap.Orders {
		if o.Seen == 0 {
			snap.Orders[i].Seen, byHand[o.Name] = in.seen, true
		}
	}
	return byHand
}

// NoteLeftOut remembers the manual edits that a log entry rejected. Other writers learn of a
// rejection from their response.
func (in *Intake) NoteLeftOut(offered []state.TakenOrder, byHand map[string]bool, index uint64) {
	v := in.log.View()
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, w := range offered {
		if o, known := v.Order(w.Name); byHand[w.Name] && known && o.Index < index {
			in.leftOut[w.Name] = o.Index
			in.logger.Warn("ignoring a manual edit in the policy store", "order", w.Name)
		}
	}
}

// Issues lists the edits by hand that are not in force, and the orders that name what the
// policy lacks.
func (in *Intake) Issues(v *state.View, snap config.Snapshot) (issues []config.Issue) {
	in.mu.Lock()
	defer in.mu.Unlock()
	maps.DeleteFunc(in.leftOut, func(name string, index uint64) bool { o, _ := v.Order(name); return o.Index != index })
	names := slices.Sorted(maps.Keys(in.leftOut))
	for _, edit := range snap.Orders { // The log accepts none of them until the cluster is raised.
		if o, known := v.Order(edit.Name); known && !v.Has(state.FeatureOrdersInLog) && edit.Seen == 0 && edit.Revision > o.Basis {
			names = append(names, edit.Name)
		}
	}
	for _, name := range names {
		o, _ := v.Order(name)
		issues = append(issues, config.Issue{Document: o.Key(), Text: fmt.Sprintf("was written into etcd by hand, and is ignored: the order of %s may be newer, and stays in force", o.Actor),
			Next: "if the edit was the newer one, make it again: sluice policy apply"})
	}
	for _, issue := range config.Validate(v.Policy) {
		if _, ordered := v.Order(issue.Document.Name); ordered && issue.Document.Kind == config.KindOverride {
			issues = append(issues, issue)
		}
	}
	return issues
}

// Prune removes processed Overrides from the store, and the oldest withdrawn orders from the log. If
// the store refuses writes, they merely stay longer.
func (in *Intake) Prune(ctx context.Context, snap config.Snapshot) error {
	v := in.log.View()
	if err := in.source.Remove(ctx, leader.ProcessedOrders(v, snap)); err != nil && ctx.Err() == nil {
		in.logger.Debug("orders stay in the policy store; trying again", "err", err)
	}
	if cmd, some := leader.ForgetOrders(v, snap.Seen); some {
		_, _, err := in.log.Propose(ctx, cmd)
		return err
	}
	return nil
}
