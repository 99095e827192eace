package policy

import (
	"context"
	"fmt"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/leader"
	"github.com/sluice-project/sluice/scheduler/part"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// policyStatus is what is known of the policy store.
type policyStatus struct {
	condition workload.Condition
	heard     time.Time
	failing   time.Time // since when it cannot be read; zero while it can
	invalid   []config.Issue
}

func (s *Service) setState(snap config.Snapshot, err error) {
	v := s.group.View()
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.status.condition = workload.Failure(err)
		if s.status.failing.IsZero() {
			s.status.failing = time.Now()
		}
		return
	}
	snap.Invalid = append(snap.Invalid, s.orders.Faulty(v, snap)...)
	s.status.heard, s.status.failing, s.status.invalid = time.Now(), time.Time{}, snap.Invalid
	switch {
	case snap.Regressed:
		s.status.invalid = nil // of documents that nobody obeys
		s.status.condition = workload.Condition{
			State: workload.ConditionFailing,
			Text:  fmt.Sprintf("etcd holds an older copy of the policy, as if it was restored; revision %d stays in force", v.Edition().Number()),
			Next:  "sluice policy restore puts that back into etcd, or accept the older copy: docs/operations.md",
		}
	case len(snap.Invalid) > 0:
		s.status.condition = workload.Condition{State: workload.ConditionWarning, Text: snap.Invalid[0].String()}
	default:
		s.status.condition = workload.Condition{State: workload.ConditionOK}
	}
}

// PolicyState tells whether policy can be written, as this server last saw the store.
func (s *Service) PolicyState() (workload.Condition, time.Duration, []config.Issue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.status.condition, time.Since(s.status.heard), s.status.invalid
}

// fails reports whether the store could not be read for longer than etcd takes to elect.
func (s *Service) fails(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.status.failing.IsZero() && now.Sub(s.status.failing) >= storePatience
}

// look reads the store on a server that does not lead.
func (s *Service) look(ctx context.Context) {
	snap, err := s.source.Load(ctx)
	if ctx.Err() == nil {
		s.setState(snap, err)
	}
	if _, news := leader.Policy(s.group.View(), snap); err == nil && !news && !snap.Regressed {
		s.orders.Saw(snap)
	}
}

// Pace of looking at the policy store: after a failure, and while it is quiet,
// so that its loss is noticed when nobody changes policy.
const (
	policyRetry = 250 * time.Millisecond
	policyProbe = 2 * time.Second
)

// Lead copies every valid revision of the policy into the log. With etcd gone the last good
// one stays in force.
func (s *Service) Lead(ctx context.Context) error {
	for {
		err := s.copy(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			s.setState(config.Snapshot{}, err)
			s.Logger.Warn("the policy is not followed; trying again", "err", err)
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
func (s *Service) copy(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var changes <-chan config.Snapshot
	for {
		ordered := s.group.View().Edition().Order
		snap, err := s.source.Load(ctx)
		if err == nil {
			err = s.take(ctx, snap)
		}
		if err != nil {
			return err
		}
		if changes == nil {
			changes = s.source.Watch(ctx, snap.Revision)
		}
		if err := s.watch(ctx, changes, ordered); err != nil {
			return err
		}
	}
}

// watch takes what the store tells, until the store is to be read again: after a while, and
// after an order, so that an edit by hand which follows the order is known to be newer.
func (s *Service) watch(ctx context.Context, changes <-chan config.Snapshot, ordered uint64) error {
	probe := time.NewTimer(policyProbe)
	defer probe.Stop()
	for {
		changed := s.group.Changed()
		if s.group.View().Edition().Order != ordered {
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
			if err := s.take(ctx, snap); err != nil {
				return err
			}
		}
	}
}

// take brings the log to a revision of the store.
func (s *Service) take(ctx context.Context, snap config.Snapshot) error {
	s.setState(snap, nil)
	if snap.Regressed {
		return s.settle(ctx)
	}
	byHand := s.orders.Date(&snap)
	for {
		cmd, newer := leader.Policy(s.group.View(), snap)
		if !newer {
			break
		}
		index, _, err := s.group.Propose(ctx, cmd)
		if workload.KindOf(err) == workload.Conflict {
			continue // a former leader's copy came first
		}
		if err == nil {
			err = part.Await(ctx, s.group, func(v *state.View) bool { return v.Index >= index })
		}
		if err != nil {
			return err
		}
		s.orders.NoteLeftOut(cmd.Policy.Orders, byHand, index)
		break
	}
	s.orders.Saw(snap)
	return s.orders.Tidy(ctx, snap)
}

// settle deals with a store that holds an older copy. Where a person has to decide, the
// policy in force stays and the state of the store tells what to do.
func (s *Service) settle(ctx context.Context) error {
	settled, err := s.source.Settle(ctx)
	if settled {
		s.Logger.Info("the policy store held an older copy; it is followed again", "revision", s.group.View().Revision)
	}
	return err
}
