// Package leader holds the rules of the leading server: what it decides and when, which session
// represents a node, what it sends to nodes and which of their reports it logs. It is pure, so the
// server and the fault simulator run the same rules. The server adds loops, locks, gRPC and Raft, and
// the simulator adds simulated ones. The agent's side is package reconcile.
//
// Its types are separate because the server guards each with its own lock: a heartbeat must not wait
// for a plan that is being committed.
package leader

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Now is one instant on each of the leader's clocks.
type Now struct {
	Steady time.Duration    // It is monotonic, with an arbitrary origin.
	Real   workload.Instant // It is the machine's wall clock.
	Market workload.Instant // See MarketAt.
	Speed  int64            // It counts market milliseconds per real one.
}

// MarketAt returns the leader's market time for a clock reading. It is never behind the log's time,
// which an earlier leader may have advanced further.
func MarketAt(v *state.View, clock workload.Instant) workload.Instant { return max(clock, v.At) }

// ago returns the market time a number of real milliseconds ago.
func (n Now) ago(millis int64) workload.Instant {
	return max(n.Market-workload.Instant(n.toMarket(max(millis, 0), workload.Down)), 0)
}

// toMarket converts real milliseconds to market milliseconds.
func (n Now) toMarket(millis int64, r workload.Rounding) int64 {
	return workload.MulDiv(millis, max(n.Speed, 1), 1, r)
}
