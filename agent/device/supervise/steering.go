package supervise

import (
	"fmt"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Steering holds the rules by which a machine is kept on its ordered pools. The process that does so outlives the
// agent, and stores this value with the machine for its successors. It writes only settings that differ, and waits
// without limit for a machine that has them and does not hash: restarts are the Supervisor's. The zero value is ready.
type Steering struct {
	Resets    int              `json:"resets,omitempty"`
	LastReset workload.Instant `json:"last_reset,omitempty"` // real clock of the node
	Stray     string           `json:"stray,omitempty"`      // The machine then worked for this user and pool.
	StrayUser string           `json:"stray_user,omitempty"` // StrayUser is that user alone.
	// Yielded says that the pools are left to somebody else, until a person releases the machine.
	Yielded bool `json:"yielded,omitempty"`
}

// Steer is what that process does next.
type Steer uint8

const (
	Leave    Steer = iota // The process leaves the pools as they are.
	SetAgain              // The process writes the ordered pools.
	GiveUp                // The machine must not work for a stranger. The process puts it to sleep, and fails.
)

// The count of resets begins anew after resetWindow, as a machine returns from each repair with the workshop's pool.
const maxResets, resetWindow = 3, time.Hour

// UndoneFor is how long a device shows that Sluice has undone a change.
const UndoneFor = 10 * time.Minute

// Strayed takes a reading in which the machine hashes for a user or pool that was not ordered. stray is empty if it has no pool.
func (s *Steering) Strayed(now workload.Instant, stray workload.PoolSlot, yields bool) Steer {
	if now.Sub(s.LastReset) > resetWindow {
		s.Resets = 0
	}
	s.Yielded = yields && (s.Yielded || s.Resets > 0) // Each further round would cost the machine two starts.
	if s.Yielded {
		return Leave
	}
	s.Resets++
	s.LastReset = now
	s.Stray = stray.User + " at " + stray.Pool
	if stray == (workload.PoolSlot{}) {
		s.Stray = "no pool"
	}
	s.StrayUser = stray.User
	if s.Resets > maxResets {
		return GiveUp
	}
	return SetAgain
}

// Outside describes the resets for people. Each has its own text, so that each enters the cluster's log.
func (s Steering) Outside(now workload.Instant) workload.Outside {
	seen := workload.Outside{Contested: s.Yielded}
	if s.Resets > 0 && now.Sub(s.LastReset) < UndoneFor {
		seen.Undone = fmt.Sprintf("somebody set it to work for %s, and Sluice has undone that (change %d)", s.Stray, s.Resets)
		seen.UndoneUser = s.StrayUser
	}
	return seen
}
