package change

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// applyTimeout limits the wait for the leader to read a stored policy. That normally takes
	// milliseconds, so a longer wait means that the leader cannot reach etcd.
	applyTimeout = 4 * time.Second
	// DeadlineMargin is how long before the caller's deadline the wait ends. The caller then still
	// learns that the policy is stored.
	DeadlineMargin = 500 * time.Millisecond
)

// waitInForce waits until a stored revision is in force. After the timeout it returns an Unavailable
// error that is marked as Kept.
func (s Store) waitInForce(ctx context.Context, revision int64, edits []config.Edit) error {
	limit := applyTimeout
	if until, ok := ctx.Deadline(); ok {
		limit = max(min(limit, time.Until(until)-DeadlineMargin), 0)
	}
	timeout := time.NewTimer(limit)
	defer timeout.Stop()
	for {
		changed := s.Cluster.Changed()
		if editsInForce(s.Cluster.View(), revision, edits) {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-timeout.C:
			return s.notInForceError(ctx, revision, edits)
		case <-changed:
		}
	}
}

// editsInForce reports whether the revision has been applied and the policy in force contains every edit.
func editsInForce(v *state.View, revision int64, edits []config.Edit) bool {
	return v.InForce(revision) && !slices.ContainsFunc(edits, func(e config.Edit) bool { return differsFromPolicy(v, e) })
}

// differsFromPolicy reports whether the document in force differs from an edit.
func differsFromPolicy(v *state.View, e config.Edit) bool {
	d, exists := v.Policy.Get(e.Key())
	if e.Put == nil {
		return exists
	}
	return !exists || !d.Equal(*e.Put)
}

func (s Store) notInForceError(ctx context.Context, revision int64, edits []config.Edit) error {
	why, next := "no server leads", "it comes into force by itself once a server leads and reads etcd; sluice doctor shows the obstacle"
	v := s.Cluster.View()
	if i := slices.IndexFunc(edits, func(e config.Edit) bool { return differsFromPolicy(v, e) }); i >= 0 && v.InForce(revision) {
		why = "another word on " + edits[i].Key().String() + " is"
		next = "somebody else changed it, or etcd was restored; sluice policy get shows the policy in force: apply again if you want another"
	} else if leader := s.Cluster.Group(ctx).Leader; leader != "" {
		why = "server " + leader + ", which leads, has not read it from etcd"
		next = "it comes into force by itself once " + leader + " reads etcd: check its connection with sluice doctor; sluice status shows the revision in force"
	}
	s.Logger.Warn("a stored policy is not in force", "revision", revision, "why", why)
	err := workload.Errorf(workload.Unavailable, "stored in etcd as revision %d, but not in force yet: %s", revision, why).Hint("%s", next)
	err.Kept = true
	return err
}
