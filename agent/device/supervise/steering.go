package supervise

import "time"

// Steering holds the rules of the process that keeps one machine on its ordered pools. That process outlives the
// agent, so it has its own state. It writes only settings that differ, and waits without limit for a machine that
// has them and does not hash: restarts are the Supervisor's. The zero value is ready.
type Steering struct {
	resets    int
	lastReset time.Duration
}

// Steer is what that process does next.
type Steer uint8

const (
	Leave    Steer = iota // The machine starts, has no pool, or works for any of its ordered slots.
	SetAgain              // The process writes the ordered pools.
	GiveUp                // Somebody else controls the machine. The process puts it to sleep, and fails.
)

// The count of resets begins anew after resetWindow, as a machine returns from each repair with the workshop's pool.
const maxResets, resetWindow = 3, time.Hour

// Check takes one reading at a monotonic time. A machine strays if it hashes, and names a pool or user that was not ordered.
func (s *Steering) Check(now time.Duration, strays bool) Steer {
	if !strays {
		return Leave
	}
	if now-s.lastReset > resetWindow {
		s.resets = 0
	}
	s.resets, s.lastReset = s.resets+1, now
	if s.resets > maxResets {
		return GiveUp
	}
	return SetAgain
}
