package scheduler

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/config/etcd"
	"github.com/sluice-project/sluice/scheduler/desk"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// policyKeeper copies what people write to the policy store into the log. It knows nothing of
// Raft and agents, so that a simulation can play it.
type policyKeeper struct {
	source  *etcd.Source
	applied replicated
	propose func(context.Context, state.Command) (uint64, state.Result, error)
	log     *slog.Logger

	mu     sync.Mutex
	status policyStatus
	// seen is an index of the log at which the store held no Override that the log awaits. It
	// dates those that people write by hand afterwards.
	seen    uint64
	leftOut map[string]uint64 // such Overrides that an order outranked: its index, by name
}

// replicated is the state as this server has it.
type replicated interface {
	View() *state.View
	Changed() <-chan struct{} // is closed at the next change
}

func newPolicyKeeper(source *etcd.Source, applied replicated, propose func(context.Context, state.Command) (uint64, state.Result, error), log *slog.Logger) *policyKeeper {
	return &policyKeeper{source: source, applied: applied, propose: propose, log: log, status: policyStatus{text: "not read yet", heard: time.Now()},
		leftOut: map[string]uint64{}}
}

// policyStatus is what is known of the policy store.
type policyStatus struct {
	text    string
	heard   time.Time
	failing time.Time // since when it cannot be read; zero while it can
	invalid []config.Issue
}

func (k *policyKeeper) setState(snap config.Snapshot, err error) {
	v := k.applied.View()
	k.mu.Lock()
	defer k.mu.Unlock()
	if err != nil {
		k.status.text = err.Error()
		if next := workload.NextOf(err); next != "" {
			k.status.text += "; next: " + next
		}
		if k.status.failing.IsZero() {
			k.status.failing = time.Now()
		}
		return
	}
	snap.Invalid = append(snap.Invalid, k.faultyOrders(v, snap)...)
	k.status.heard, k.status.failing, k.status.invalid = time.Now(), time.Time{}, snap.Invalid
	switch {
	case snap.Regressed:
		k.status.invalid = nil // of documents that nobody obeys
		k.status.text = fmt.Sprintf("etcd holds an older copy of the policy, as if it was restored; revision %d stays in force"+
			"; next: sluice policy restore puts that back into etcd, or accept the older copy: deploy/docs/operations.md", v.Edition().Number())
	case len(snap.Invalid) > 0:
		k.status.text = "ok, but " + snap.Invalid[0].String()
	default:
		k.status.text = "ok"
	}
}

// state tells whether policy can be written, as this server last saw the store.
func (k *policyKeeper) state() (string, time.Duration, []config.Issue) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.status.text, time.Since(k.status.heard), k.status.invalid
}

// fails reports whether the store could not be read for longer than etcd takes to elect.
func (k *policyKeeper) fails(now time.Time) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return !k.status.failing.IsZero() && now.Sub(k.status.failing) >= storePatience
}

// look reads the store on a server that does not lead.
func (k *policyKeeper) look(ctx context.Context) {
	snap, err := k.source.Load(ctx)
	if ctx.Err() == nil {
		k.setState(snap, err)
	}
	if _, news := desk.Policy(k.applied.View(), snap); err == nil && !news && !snap.Regressed {
		k.saw(snap)
	}
}

// Pace of looking at the policy store: after a failure, and while it is quiet,
// so that its loss is noticed when nobody changes policy.
const (
	policyRetry = 250 * time.Millisecond
	policyProbe = 2 * time.Second
)

// follow is a duty of the leader: it copies every valid revision of the policy into the
// log. With etcd gone the last good one stays in force.
func (k *policyKeeper) follow(ctx context.Context) error {
	for {
		err := k.copy(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			k.setState(config.Snapshot{}, err)
			k.log.Warn("the policy is not followed; trying again", "err", err)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(policyRetry):
		}
	}
}

// copy follows the store until it fails or a revision cannot be committed; what it
// missed then is read anew.
func (k *policyKeeper) copy(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var changes <-chan config.Snapshot
	for {
		ordered := k.applied.View().Edition().Order
		snap, err := k.source.Load(ctx)
		if err == nil {
			err = k.take(ctx, snap)
		}
		if err != nil {
			return err
		}
		if changes == nil {
			changes = k.source.Watch(ctx, snap.Revision)
		}
		if err := k.watch(ctx, changes, ordered); err != nil {
			return err
		}
	}
}

// watch takes what the store tells, until the store is to be read again: after a while, and
// after an order, so that an edit by hand which follows the order is known to be newer.
func (k *policyKeeper) watch(ctx context.Context, changes <-chan config.Snapshot, ordered uint64) error {
	probe := time.NewTimer(policyProbe)
	defer probe.Stop()
	for {
		changed := k.applied.Changed()
		if k.applied.View().Edition().Order != ordered {
			return nil
		}
		select {
		case <-changed:
		case <-probe.C:
			return nil
		case snap, open := <-changes:
			if !open {
				return ctx.Err()
			}
			if err := k.take(ctx, snap); err != nil {
				return err
			}
		}
	}
}

// take brings the log to a revision of the store.
func (k *policyKeeper) take(ctx context.Context, snap config.Snapshot) error {
	k.setState(snap, nil)
	if snap.Regressed {
		return k.settle(ctx)
	}
	byHand := k.date(&snap)
	for {
		cmd, newer := desk.Policy(k.applied.View(), snap)
		if !newer {
			break
		}
		index, _, err := k.propose(ctx, cmd)
		if workload.KindOf(err) == workload.Conflict {
			continue // a former leader's copy came first
		}
		if err == nil {
			err = k.applies(ctx, index)
		}
		if err != nil {
			return err
		}
		k.noteLeftOut(cmd.Policy.Orders, byHand, index)
		break
	}
	k.saw(snap)
	return k.tidy(ctx, snap)
}

func (k *policyKeeper) applies(ctx context.Context, index uint64) error {
	for {
		changed := k.applied.Changed()
		if k.applied.View().Index >= index {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}

// settle deals with a store that holds an older copy. Where a person has to decide, the
// policy in force stays and the state of the store tells what to do.
func (k *policyKeeper) settle(ctx context.Context) error {
	settled, err := k.source.Settle(ctx)
	if settled {
		k.log.Info("the policy store held an older copy; it is followed again", "revision", k.applied.View().Revision)
	}
	return err
}
