package part

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
)

// stuckLog is the log of a follower whose leader commits, and which applies nothing.
type stuckLog struct{ SyncedLog }

func (stuckLog) Propose(context.Context, state.Command) (uint64, state.Result, error) {
	return 7, state.Result{Job: 1}, nil
}

func (stuckLog) WaitApplied(ctx context.Context, _ uint64) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestACommittedCommandIsReportedAsDoneInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, timeout := range []time.Duration{300 * time.Millisecond, 2 * time.Second, time.Hour} {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			index, r, err := Commit(ctx, stuckLog{}, state.Command{})
			if index != 7 || r.Job != 1 || err != nil || ctx.Err() != nil {
				t.Errorf("within %s: got entry %d, job %d, %v and %v, want entry 7 and job 1 before the deadline", timeout, index, r.Job, err, ctx.Err())
			}
			cancel()
		}
	})
}

func TestOnlyTheRealClockFollowsTheMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		real, demo := NewClock(Wall(), 1), NewClock(1000, 1)
		real.base.Add((48 * time.Hour).Milliseconds()) // The machine's clock has been set back since the start.
		real.Sync()
		demo.Sync()
		if real.Now() != Wall() || demo.Now() != 1000 {
			t.Errorf("got %d and %d, want %d and 1000", real.Now(), demo.Now(), Wall())
		}
	})
}
