package reconcile

import (
	"math"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Drift is how wrong the rate of a machine's clock may be: one part in Drift. Two
// machines may then differ by two parts, which the leader's margin after a lease
// covers (nodeplan.Margin).
const Drift = 120

// drift is how far a clock may have gone wrong in a span, rounded up.
func drift(span time.Duration) time.Duration { return span/Drift + 1 }

// Clock is what a node knows of the leader's clocks: their reading at one instant
// of its own. Within a boot it is carried on by the boot clock alone, so that
// somebody who sets the node's real clock moves neither a ban nor an expiry.
type Clock struct {
	Boot workload.BootID  `json:"boot,omitempty"` // whose clock At is
	At   time.Duration    `json:"at,omitempty"`   // CLOCK_BOOTTIME when the leader's word arrived
	Wall workload.Instant `json:"wall"`           // the node's real clock then, as it is set now
	// Market and Real are the leader's word: the market clock and its real clock,
	// 0 where it was not told. Speed is market milliseconds per real one.
	Market workload.Instant `json:"market"`
	Real   workload.Instant `json:"real,omitempty"`
	Speed  int64            `json:"speed"`
	// Age is how old the word may have been when it arrived, in real milliseconds.
	Age workload.Instant `json:"age,omitempty"`
}

// Reading is what a node's own clocks show.
type Reading struct {
	BootID workload.BootID
	Boot   time.Duration    // CLOCK_BOOTTIME
	Wall   workload.Instant // real clock
}

// now of all clocks. Across a boot only the real clock is left to bridge the time
// without power; one that has gone back tells nothing, so that all bans count as
// open and every plan as expired.
func (c Clock) now(r Reading) Now {
	now := Now{Wall: r.Wall, Real: r.Wall, Boot: r.Boot, Speed: max(c.Speed, 1)}
	if c.Speed == 0 {
		return now // no leader has spoken yet
	}
	elapsed, ok := c.elapsed(r)
	if !ok {
		now.Real = math.MaxInt64
		return now
	}
	wrong := workload.Instant(drift(elapsed).Milliseconds())
	ms := workload.Instant(elapsed.Milliseconds())
	speed := workload.Instant(c.Speed)
	if c.Market != 0 {
		now.Market, now.Late = c.Market+(ms-wrong)*speed, (c.Age+2*wrong)*speed
	}
	if c.Real != 0 {
		now.Real = c.Real + ms + wrong + c.Age
	}
	return now
}

// elapsed is the time since the leader's word arrived.
func (c Clock) elapsed(r Reading) (time.Duration, bool) {
	if c.Boot == r.BootID {
		return r.Boot - c.At, r.Boot >= c.At
	}
	return time.Duration(r.Wall-c.Wall) * time.Millisecond, r.Wall >= c.Wall
}

// doubt is how far apart the earliest and the latest time are that it may be.
func (c Clock) doubt(r Reading) time.Duration {
	elapsed, ok := c.elapsed(r)
	if c.Speed == 0 || c.Boot != r.BootID || !ok {
		return math.MaxInt64
	}
	return time.Duration(c.Age)*time.Millisecond + 2*drift(elapsed)
}

// never is an instant that no clock reaches.
const never = workload.Instant(1 << 62)

// carried is the clock at the start of an agent process: over a boot by the real
// clock, this once. Should somebody set that one afterwards, nothing moves.
func (c Clock) carried(r Reading) Clock {
	if c.Speed == 0 || c.Boot == r.BootID {
		return c
	}
	now := c.now(r)
	if now.Real == math.MaxInt64 { // it cannot be told: until a leader speaks nothing is allowed
		return Clock{Boot: r.BootID, At: r.Boot, Wall: r.Wall, Real: never, Speed: c.Speed}
	}
	next := Clock{Boot: r.BootID, At: r.Boot, Wall: r.Wall, Market: now.Market, Speed: c.Speed, Age: now.Late / workload.Instant(c.Speed)}
	if c.Real != 0 {
		next.Real = now.Real - next.Age
	}
	return next
}

// word is what a leader says, in answer to what was sent at asked.
func word(r Reading, asked time.Duration, market, real workload.Instant, speed int64) Clock {
	return Clock{Boot: r.BootID, At: r.Boot, Wall: r.Wall, Market: market, Real: real, Speed: max(speed, 1),
		Age: workload.Instant((r.Boot - asked + time.Millisecond - 1).Milliseconds())}
}

// surer is the one of two words of a leader that leaves less doubt.
func (c Clock) surer(other Clock, r Reading) Clock {
	if other.doubt(r) < c.doubt(r) {
		return other
	}
	return c
}

// stepped is how far a real clock has to be set for it to be noticed.
const stepped = workload.Instant(500)

// follow notes that the node's real clock was set, for the time after the next
// boot. It reports whether it was.
func (c Clock) follow(r Reading) (Clock, bool) {
	if c.Speed == 0 || c.Boot != r.BootID || r.Boot < c.At {
		return c, false
	}
	wall := r.Wall - workload.Instant((r.Boot - c.At).Milliseconds())
	if d := wall - c.Wall; d < stepped && d > -stepped {
		return c, false
	}
	c.Wall = wall
	return c, true
}
