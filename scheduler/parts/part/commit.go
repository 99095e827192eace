package part

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/scheduler/auth/identity"
	"github.com/sluice-project/sluice/scheduler/model/state"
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

// Commit proposes a command for the caller. It lets this server apply the command, so that the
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
	AwaitCommitted(ctx, log, index)
	return index, r, nil
}

// Applier is a log on which a caller can wait for an entry.
type Applier interface {
	WaitApplied(ctx context.Context, index uint64) error
}

const (
	// appliedTimeout bounds the wait of a server for a command that the leader has committed.
	appliedTimeout = 5 * time.Second
	// answerMargin is the time that an answer needs before the caller's deadline.
	answerMargin = 500 * time.Millisecond
)

// AwaitCommitted gives this server time to apply a committed command. It returns no error: the
// command is done even if this server lags, and a caller who heard otherwise would repeat it.
func AwaitCommitted(ctx context.Context, log Applier, index uint64) {
	limit := appliedTimeout
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, max(time.Until(deadline)-answerMargin, time.Until(deadline)/2))
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_ = log.WaitApplied(ctx, index)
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
