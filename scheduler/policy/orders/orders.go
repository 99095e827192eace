// Package orders keeps people's orders, the Overrides, in their one home: the log. An order that
// arrives through etcd, in a folder or by hand, is taken over once and removed there.
// The API proposes all other orders itself; package leader has the rules that both go by.
package orders

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/config/etcd"
	"github.com/sluice-project/sluice/scheduler/leader"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
)

// Intake follows the Overrides on their way from etcd into the log.
type Intake struct {
	log    part.Log
	source *etcd.Source
	logger *slog.Logger

	mu sync.Mutex
	// seen is an index of the log at which etcd held no Override that the log awaits. It dates
	// those that people write by hand afterwards.
	seen    uint64
	leftOut map[string]uint64 // such Overrides that an order outranked: its index, by name
}

// New makes an intake that has seen nothing.
func New(log part.Log, source *etcd.Source, logger *slog.Logger) *Intake {
	return &Intake{log: log, source: source, logger: logger, leftOut: map[string]uint64{}}
}

// Saw notes that the log has dealt with all Overrides of a snapshot.
func (in *Intake) Saw(snap config.Snapshot) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.seen = max(in.seen, snap.Seen)
}

// Date gives the Overrides that carry no index the earliest that they can have, and names them.
func (in *Intake) Date(snap *config.Snapshot) (byHand map[string]bool) {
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

// NoteLeftOut remembers the edits by hand that an entry of the log did not take. Other writers
// have heard it in their answer.
func (in *Intake) NoteLeftOut(offered []state.TakenOrder, byHand map[string]bool, index uint64) {
	v := in.log.View()
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, w := range offered {
		if o, known := v.Order(w.Name); byHand[w.Name] && known && o.Index < index {
			in.leftOut[w.Name] = o.Index
			in.logger.Warn("an edit by hand in the policy store is left out", "order", w.Name)
		}
	}
}

// Faulty lists the edits by hand that are not in force, and the orders that name what the
// policy lacks.
func (in *Intake) Faulty(v *state.View, snap config.Snapshot) (issues []config.Issue) {
	in.mu.Lock()
	defer in.mu.Unlock()
	maps.DeleteFunc(in.leftOut, func(name string, index uint64) bool { o, _ := v.Order(name); return o.Index != index })
	names := slices.Sorted(maps.Keys(in.leftOut))
	for _, edit := range snap.Orders { // until the raise the log takes none of them
		if o, known := v.Order(edit.Name); known && !v.HoldsOrders() && edit.Seen == 0 && edit.Revision > o.Basis {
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

// Tidy removes from the store the Overrides that the log has dealt with, and from the log the
// oldest orders that were taken back. A store that takes no writes only keeps them for longer.
func (in *Intake) Tidy(ctx context.Context, snap config.Snapshot) error {
	v := in.log.View()
	if err := in.source.Remove(ctx, leader.Done(v, snap)); err != nil && ctx.Err() == nil {
		in.logger.Debug("orders stay in the policy store; trying again", "err", err)
	}
	if cmd, some := leader.ForgetOrders(v, snap.Seen); some {
		_, _, err := in.log.Propose(ctx, cmd)
		return err
	}
	return nil
}
