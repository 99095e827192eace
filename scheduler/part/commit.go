package part

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/identity"
	"github.com/sluice-project/sluice/scheduler/state"
)

// SyncedLog is a Log on which a caller can wait for its own writes and for those of others.
type SyncedLog interface {
	Log
	// WaitApplied returns once this server has applied an index.
	WaitApplied(ctx context.Context, index uint64) error
	// CaughtUp returns once View holds all that was committed before the call. The error is
	// Unavailable if no leader is known or heard.
	CaughtUp(ctx context.Context) error
}

// Commit proposes a command for the caller. It waits until this server has applied it, so that the
// next answer shows it.
func Commit(ctx context.Context, log SyncedLog, c state.Command) (uint64, state.Result, error) {
	c.Actor, c.Via = identity.CallerFrom(ctx).Actor(), Via(ctx)
	if c.Request != "" {
		c.Content = Content(ctx, log.View())
	}
	index, r, err := log.Propose(ctx, c)
	if err != nil {
		return index, r, err
	}
	return index, r, log.WaitApplied(ctx, index)
}

const (
	electionWait   = 3 * time.Second // An election is over by then.
	catchUpTimeout = time.Second     // It limits each attempt.
	catchUpPause   = 50 * time.Millisecond
)

// Newest returns a view with every command that any server has acknowledged. It waits for a running
// election. A change based on an older view could undo another person's change.
func Newest(ctx context.Context, log SyncedLog) (*state.View, error) {
	for giveUp := time.Now().Add(electionWait); ; {
		try, cancel := context.WithTimeout(ctx, catchUpTimeout)
		err := log.CaughtUp(try)
		cancel()
		if err == nil {
			return log.View(), nil
		}
		if ctx.Err() != nil || !time.Now().Before(giveUp) {
			return nil, err
		}
		select {
		case <-ctx.Done():
		case <-time.After(catchUpPause):
		}
	}
}
