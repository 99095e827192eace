package part

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/leader"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// Clock is the clock of quotes, tariffs, calendars, dwell, horizon and
// ledger. It runs Speed times as fast as real time from a base instant.
// Leases, heartbeats, grace and timeouts never use it.
type Clock struct {
	base  workload.Instant
	since time.Time
	speed int64
}

// NewClock starts a market clock at an instant. A speed below 1 counts
// as 1.
func NewClock(base workload.Instant, speed int64) *Clock {
	return &Clock{base: base, since: time.Now(), speed: max(speed, 1)}
}

// Now is the market time. It uses the monotonic clock, so it never runs back.
func (c *Clock) Now() workload.Instant {
	return c.base + workload.Instant(time.Since(c.since).Milliseconds()*c.speed)
}

// Speed is market milliseconds per real millisecond.
func (c *Clock) Speed() int64 { return c.speed }

// Wall is the real clock as an instant.
func Wall() workload.Instant { return workload.InstantOf(time.Now()) }

// At returns the market time, which is never behind the log's.
func (c *Clock) At(v *state.View) workload.Instant { return leader.MarketAt(v, c.Now()) }

// Steady returns the monotonic time since the clock was made. Nobody can set it, so it measures node silence.
func (c *Clock) Steady() time.Duration { return time.Since(c.since) }

// Read reads all clocks for a decision on a view.
func (c *Clock) Read(v *state.View) leader.Now {
	return leader.Now{Steady: c.Steady(), Real: Wall(), Market: c.At(v), Speed: c.speed}
}

// Market is a source of the market clock and its speed.
type Market interface {
	Market() (now workload.Instant, speed int64)
}

// Now returns the market time, never behind that of the log, and the real time.
func Now(m Market, v *state.View) (market, wall workload.Instant) {
	now, _ := m.Market()
	return max(now, v.At), Wall()
}
