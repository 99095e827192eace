package change

import (
	"context"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// forceWithin is how long an answer waits for the leader to put in force what
	// was stored. It takes milliseconds; longer means that the leader cannot read
	// the store, which no waiting mends.
	forceWithin = 4 * time.Second
	// DeadlineMargin is how long before the caller gives up it is told: who hears
	// nothing does not know that the policy is stored.
	DeadlineMargin = 500 * time.Millisecond
)

// awaitForce waits until a revision that was stored is in force, and returns an
// error of kind Unavailable, and Kept, where it is not: "applied" means that the
// cluster goes by it.
func (s Store) awaitForce(ctx context.Context, revision int64, edits []config.Edit) error {
	limit := forceWithin
	if until, some := ctx.Deadline(); some {
		limit = max(min(limit, time.Until(until)-DeadlineMargin), 0)
	}
	late := time.NewTimer(limit)
	defer late.Stop()
	for {
		changed := s.Cluster.Changed()
		if inForce(s.Cluster.View(), revision, edits) {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-late.C:
			return s.notInForce(ctx, revision, edits)
		case <-changed:
		}
	}
}

// inForce reports whether the cluster goes by edits that the store has under a revision:
// the log has it, and of each document it says the same.
func inForce(v *state.View, revision int64, edits []config.Edit) bool {
	return v.InForce(revision) && !slices.ContainsFunc(edits, func(e config.Edit) bool { return otherwise(v, e) })
}

// otherwise reports whether another word than an edit's is in force on its document.
func otherwise(v *state.View, e config.Edit) bool {
	d, there := v.Policy.Get(e.Key())
	return there != (e.Put != nil) || there && !d.Equal(*e.Put)
}

func (s Store) notInForce(ctx context.Context, revision int64, edits []config.Edit) error {
	why, next := "no server leads", "it comes into force by itself once a server leads and reads etcd; sluice doctor shows the obstacle"
	v := s.Cluster.View()
	if i := slices.IndexFunc(edits, func(e config.Edit) bool { return otherwise(v, e) }); i >= 0 && v.InForce(revision) {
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
