package scheduler

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/desk"
	"github.com/sluice-project/sluice/scheduler/state"
)

// saw notes that the log has dealt with all Overrides of a snapshot.
func (k *policyKeeper) saw(snap config.Snapshot) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.seen = max(k.seen, snap.Seen)
}

// date gives the Overrides that carry no index the earliest that they can have, and names them.
func (k *policyKeeper) date(snap *config.Snapshot) (byHand map[string]bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	byHand = map[string]bool{}
	for i, o := range snap.Orders {
		if o.Seen == 0 {
			snap.Orders[i].Seen, byHand[o.Name] = k.seen, true
		}
	}
	return byHand
}

// noteLeftOut remembers the edits by hand that an entry of the log did not take. Other writers
// have heard it in their answer.
func (k *policyKeeper) noteLeftOut(offered []state.TakenOrder, byHand map[string]bool, index uint64) {
	v := k.applied.View()
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, w := range offered {
		if o, known := v.Order(w.Name); byHand[w.Name] && known && o.Index < index {
			k.leftOut[w.Name] = o.Index
			k.log.Warn("an edit by hand in the policy store is left out", "order", w.Name)
		}
	}
}

// faultyOrders lists the edits by hand that are not in force, and the orders that name what the
// policy lacks. The caller holds mu.
func (k *policyKeeper) faultyOrders(v *state.View, snap config.Snapshot) (issues []config.Issue) {
	maps.DeleteFunc(k.leftOut, func(name string, index uint64) bool { o, _ := v.Order(name); return o.Index != index })
	names := slices.Sorted(maps.Keys(k.leftOut))
	for _, edit := range snap.Orders { // until the raise the log takes none of them
		if o, known := v.Order(edit.Name); known && !v.HoldsOrders() && edit.Seen == 0 && edit.Revision > o.Basis {
			names = append(names, edit.Name)
		}
	}
	for _, name := range names {
		o, _ := v.Order(name)
		issues = append(issues, config.Issue{Document: o.Key(), Text: fmt.Sprintf("was written into etcd by hand, and is left out: the order of %s may be newer, and stands", o.Actor),
			Next: "if the edit was the newer one, make it again: sluice policy apply"})
	}
	for _, issue := range config.Validate(v.Policy) {
		if _, ordered := v.Order(issue.Document.Name); ordered && issue.Document.Kind == config.KindOverride {
			issues = append(issues, issue)
		}
	}
	return issues
}

// tidy removes from the store the Overrides that the log has dealt with, and from the log the
// oldest orders that were taken back. A store that takes no writes only keeps them for longer.
func (k *policyKeeper) tidy(ctx context.Context, snap config.Snapshot) error {
	v := k.applied.View()
	if err := k.source.Remove(ctx, desk.Done(v, snap)); err != nil && ctx.Err() == nil {
		k.log.Debug("orders stay in the policy store; trying again", "err", err)
	}
	if cmd, some := desk.ForgetOrders(v, snap.Seen); some {
		_, _, err := k.propose(ctx, cmd)
		return err
	}
	return nil
}
