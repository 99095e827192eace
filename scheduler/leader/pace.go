package leader

import "time"

// Rounds share the machine with everything else a leader does. How much of the time
// they may take depends on who would notice: one round, and then a rest of so many
// times as long.
const (
	restHurried   = 1  // a job waits for a round: half of the time
	restChanged   = 4  // something has changed: a fifth
	restUnchanged = 50 // nothing has, but dwell, calendars and tariffs move with the clock
)

// Whatever a round takes, changes that come together share one, and none waits for
// longer than a person would.
const (
	restLeast     = 50 * time.Millisecond
	restMost      = time.Second     // once something has changed
	unchangedMost = 5 * time.Second // while nothing has
)

// RestAfter is how long the leader lets its rounds rest after one that took so long,
// for as long as no more is known: whether the state has changed since the round began,
// and whether some job waits for the next.
func RestAfter(took time.Duration, changed, hurried bool) time.Duration {
	rest := min(max(took, restLeast), restMost)
	switch {
	case !changed:
		return min(max(restUnchanged*took, restMost), unchangedMost)
	case !hurried:
		return min(restChanged*rest, restMost)
	}
	return restHurried * rest
}
