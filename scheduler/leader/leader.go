// Package leader holds the rules of the leading server: what it decides and when, whom
// it believes to speak for a node, what it tells nodes and which of their words it
// has the log keep. It is pure, so that the server and the simulator play the same
// rules: package scheduler surrounds it with loops, locks, gRPC and Raft, package
// sim with drawn ones. The agent's side is package reconcile.
//
// Its types are separate, as each stands under a lock of its own in the server: who
// is heard must not wait for a plan that is being committed.
package leader

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Now is one instant on all the clocks that a leader goes by.
type Now struct {
	Steady time.Duration    // since some instant of this server's life; nobody sets it
	Real   workload.Instant // as its machine has it
	Market workload.Instant // see MarketAt
	Speed  int64            // market milliseconds in a real one
}

// MarketAt is the market clock of a leader that reads clock: never behind the log's,
// which an earlier leader may have carried further.
func MarketAt(v *state.View, clock workload.Instant) workload.Instant { return max(clock, v.At) }

// ago is the market's instant some real milliseconds before.
func (n Now) ago(millis int64) workload.Instant {
	return max(n.Market-workload.Instant(n.market(max(millis, 0), workload.Down)), 0)
}

// market converts a span of real milliseconds.
func (n Now) market(millis int64, r workload.Rounding) int64 {
	return workload.MulDiv(millis, max(n.Speed, 1), 1, r)
}
