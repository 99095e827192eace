package reconcile

import (
	"math"
	"time"
)

// CurfewTimeout is how long a replica in a curfew waits for a leader. It covers an election and the restart of an
// agent, because a replica's stop costs more than a miner's.
const CurfewTimeout = 30 * time.Second

// replicaCurfew is when a replica must begin to stop for the caps ahead, by the boot clock. A leader that is still
// there keeps the cap in its own way, and its word moves the time.
func (s State) replicaCurfew(run Run, now Now) time.Duration {
	at := time.Duration(math.MaxInt64)
	for _, c := range s.Plan.Curfews {
		if c.Job != run.Train.Job || now.Market >= c.Until {
			continue
		}
		stop := s.Heard + CurfewTimeout
		if s.Heard < 0 { // A new agent must not move what the last one has set.
			stop = min(run.Deadline, now.Boot+CurfewTimeout)
		}
		ahead := early(max(c.From-now.Market-now.Late, 0), now.Speed) - run.StopGrace
		if ahead > 0 && now.Market != 0 {
			stop = max(stop, now.Boot+ahead)
		}
		at = min(at, stop)
	}
	return at
}
