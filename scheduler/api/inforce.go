package api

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
	// forceMargin is how long before the caller gives up it is told: who hears
	// nothing does not know that the policy is stored.
	forceMargin = 500 * time.Millisecond
)

// Patience with servers that have no leader: an election is over by then, and a leader
// that was stopped has been replaced.
const (
	electionWait = 3 * time.Second
	caughtUpIn   = time.Second // each try
	caughtUpRest = 50 * time.Millisecond
)

// newest returns the state with all that any server has acknowledged. A person changes
// the policy in force: a server that is behind would refuse to take back what another has
// just taken, and write over words that it has not heard.
func (o *operator) newest(ctx context.Context) (*state.View, error) {
	for giveUp := time.Now().Add(electionWait); ; {
		try, cancel := context.WithTimeout(ctx, caughtUpIn)
		err := o.core.CaughtUp(try)
		cancel()
		if err == nil {
			return o.core.View(), nil
		}
		if ctx.Err() != nil || !time.Now().Before(giveUp) {
			return nil, err
		}
		select {
		case <-ctx.Done():
		case <-time.After(caughtUpRest):
		}
	}
}

// awaitForce waits until a revision that was stored is in force, and returns an
// error of kind Unavailable, and Kept, where it is not: "applied" means that the
// cluster goes by it.
func (o *operator) awaitForce(ctx context.Context, revision int64, edits []config.Edit) error {
	limit := forceWithin
	if until, some := ctx.Deadline(); some {
		limit = max(min(limit, time.Until(until)-forceMargin), 0)
	}
	late := time.NewTimer(limit)
	defer late.Stop()
	for {
		changed := o.core.Changed()
		if inForce(o.core.View(), revision, edits) {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-late.C:
			return o.notInForce(ctx, revision, edits)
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

func (o *operator) notInForce(ctx context.Context, revision int64, edits []config.Edit) error {
	why, next := "no server leads", "it comes into force by itself once a server leads and reads etcd; sluice doctor shows the obstacle"
	v := o.core.View()
	if i := slices.IndexFunc(edits, func(e config.Edit) bool { return otherwise(v, e) }); i >= 0 && v.InForce(revision) {
		why = "another word on " + edits[i].Key().String() + " is"
		next = "somebody else changed it, or etcd was restored; sluice policy get shows the policy in force: apply again if you want another"
	} else if leader := o.core.Group(ctx).Leader; leader != "" {
		why = "server " + leader + ", which leads, has not read it from etcd"
		next = "it comes into force by itself once " + leader + " reads etcd: check its connection with sluice doctor; sluice status shows the revision in force"
	}
	o.log.Warn("a stored policy is not in force", "revision", revision, "why", why)
	err := workload.Errorf(workload.Unavailable, "stored in etcd as revision %d, but not in force yet: %s", revision, why).Hint("%s", next)
	err.Kept = true
	return err
}
