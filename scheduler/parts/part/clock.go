package part

import (
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Clock is the clock of quotes, tariffs, calendars, dwell, horizon and
// ledger. It runs Speed times as fast as real time from a base instant.
// Leases, heartbeats, grace and timeouts never use it.
type Clock struct {
	base  atomic.Int64 // It is the market time at since.
	read  func() time.Time
	since time.Time
	speed int64
	real  bool // The market time is the real time.
}

// realWithin is how near to the real time a clock of real speed must start to count as the real clock.
const realWithin = time.Second

// NewClock starts a market clock at an instant. A speed below 1 counts
// as 1.
func NewClock(base workload.Instant, speed int64) *Clock { return NewClockOn(time.Now, base, speed) }

// NewClockOn is NewClock on another source of real time, such as a simulator's.
func NewClockOn(read func() time.Time, base workload.Instant, speed int64) *Clock {
	now := read()
	c := &Clock{read: read, since: now, speed: max(speed, 1), real: speed <= 1 && base.Sub(workload.InstantOf(now)).Abs() < realWithin}
	c.base.Store(int64(base))
	return c
}

// Now is the market time. It uses the monotonic clock, so only Sync can make it jump.
func (c *Clock) Now() workload.Instant {
	return workload.Instant(c.base.Load() + c.Steady().Milliseconds()*c.speed)
}

// syncWithin is the difference below which Sync leaves the clock alone.
const syncWithin = 100 * time.Millisecond

// Sync sets the real clock to the machine's time, which the caller has found to be right. A server
// that started with a wrong clock would otherwise keep that time until its next start.
func (c *Clock) Sync() {
	base := c.base.Load()
	now := c.read()
	right := now.UnixMilli() - now.Sub(c.since).Milliseconds()
	if c.real && (time.Duration(right-base)*time.Millisecond).Abs() > syncWithin {
		c.base.CompareAndSwap(base, right)
	}
}

// Wall is the real time that nodes are told. It ignores a jump of the machine's clock until Sync.
func (c *Clock) Wall() workload.Instant {
	if c.real {
		return c.Now()
	}
	return workload.InstantOf(c.read())
}

// Time reads the machine's clock.
func (c *Clock) Time() time.Time { return c.read() }

// Speed is market milliseconds per real millisecond.
func (c *Clock) Speed() int64 { return c.speed }

// Wall is the real clock as an instant.
func Wall() workload.Instant { return workload.InstantOf(time.Now()) }

// At returns the market time, which is never behind the log's.
func (c *Clock) At(v *state.View) workload.Instant { return leader.MarketAt(v, c.Now()) }

// Steady returns the monotonic time since the clock was made. Nobody can set it, so it measures node silence.
func (c *Clock) Steady() time.Duration { return c.read().Sub(c.since) }

// Read reads all clocks for a decision on a view.
func (c *Clock) Read(v *state.View) leader.Now {
	return leader.Now{Steady: c.Steady(), Real: c.Wall(), Market: c.At(v), Speed: c.speed}
}

// Market is a source of the market clock and its speed.
type Market interface {
	Market() (now workload.Instant, speed int64)
	// Wall returns the real time.
	Wall() workload.Instant
}

// Now returns the market time, never behind that of the log, and the real time.
func Now(m Market, v *state.View) (market, wall workload.Instant) {
	now, _ := m.Market()
	return max(now, v.At), m.Wall()
}
