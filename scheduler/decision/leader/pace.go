package leader

import "time"

// Rounds share the machine with the leader's other work. After each round the leader pauses for a
// multiple of the round's duration, which depends on who would notice.
const (
	pauseHurried   = 1  // A job waits, so rounds take half of the time.
	pauseChanged   = 4  // The state has changed, so they take a fifth.
	pauseUnchanged = 50 // Only dwell, calendars and tariffs can have changed.
)

// The minimum pause lets simultaneous changes share a round. The maximum pauses keep people from
// waiting long.
const (
	minPause          = 50 * time.Millisecond
	maxPause          = time.Second     // It applies once the state has changed.
	maxUnchangedPause = 5 * time.Second // It applies while nothing has changed.
)

// PauseAfter returns the pause after a round that took the given time. changed says that the state has
// changed since the round began, and hurried that a job waits for the next round.
func PauseAfter(took time.Duration, changed, hurried bool) time.Duration {
	rest := min(max(took, minPause), maxPause)
	switch {
	case !changed:
		return min(max(pauseUnchanged*took, maxPause), maxUnchangedPause)
	case !hurried:
		return min(pauseChanged*rest, maxPause)
	}
	return pauseHurried * rest
}
