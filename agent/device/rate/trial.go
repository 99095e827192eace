package rate

import (
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// The sources of a trial's figures.
const (
	FromMiner  = "miner"
	FromShares = "shares"
	FromDriver = "driver"
)

// Trial measures one run of a miner in two ways: by the rate that the miner reports, and by the
// shares that its pool accepts.
type Trial struct {
	// Shares is empty if the miner reports neither the work nor the difficulty of its shares.
	Shares             Estimate
	Accepted, Rejected int64

	rate, driverWatts, minerWatts mean
	ms                            int64
	since, at                     workload.Instant
	last                          mining.Stats
	begun                         bool
}

// mean averages readings, and keeps the lowest and the highest.
type mean struct{ value, count, low, high int64 }

// add ignores a negative reading, which is unknown. It keeps no sum, because the rates of an ASIC
// would overflow one.
func (m *mean) add(v int64) {
	if v < 0 {
		return
	}
	if m.count == 0 {
		m.low = v
	}
	m.count++
	m.value += (v - m.value) / m.count
	m.low, m.high = min(m.low, v), max(m.high, v)
}

// Add takes one reply of the miner, ms milliseconds after the one before. The watts are the
// driver's, or -1. The trial begins when the miner first works, and omits time without a pool.
func (t *Trial) Add(s mining.Stats, watts, ms int64, at workload.Instant) {
	done, before := s.Minus(t.last), t.begun
	t.last = s
	t.begun = t.begun || s.Hashrate > 0 || s.Work > 0
	if !before || s.Idle {
		return
	}
	if t.since == 0 {
		t.since = at
	}
	t.at = at
	t.ms += ms
	t.rate.add(s.Hashrate)
	t.driverWatts.add(watts * 1000)
	t.minerWatts.add(s.Power)
	t.Accepted += max(done.Accepted, 0)
	t.Rejected += max(done.Rejected, 0)
	look := Look{MS: ms, Work: done.Work, Shares: done.Accepted, Rejected: max(done.Rejected, 0), EnergyMJ: -1, At: at}
	if watts >= 0 {
		look.EnergyMJ = watts * ms
	}
	t.Shares.Add(look)
}

// Millis is how long the trial has measured.
func (t *Trial) Millis() int64 { return t.ms }

// Result is the outcome of a trial.
type Result struct {
	// Benchmark is the measurement. If the miner is its source, Low and High are the lowest and
	// the highest reading.
	workload.Benchmark
	Source      string `json:"source"`
	PowerSource string `json:"power_source,omitempty"`
	Check       *Check `json:"check,omitempty"`
}

// Check is the rate by accepted shares, with its 95 % interval.
type Check struct {
	Hashrate int64 `json:"hashrate"`
	Low      int64 `json:"low"`
	High     int64 `json:"high"`
	Agrees   bool  `json:"agrees"`
}

// checkMargin widens the interval of a check. A developer's fee and stale shares take that much
// of an honest rate.
const checkMargin workload.PPM = 100_000

// Result gives the miner's own rate, or the rate by shares if the caller wants that or the miner
// reports none. It returns false while neither is known.
func (t *Trial) Result(wantShares bool) (Result, bool) {
	b, counted := t.Shares.Benchmark()
	reported := t.rate.value > 0
	r := Result{Benchmark: b, Source: FromShares}
	if reported && (!wantShares || !counted) {
		r.Source, r.Hashrate, r.Low, r.High = FromMiner, t.rate.value, t.rate.low, t.rate.high
		r.Shares, r.Seconds, r.Since, r.At = t.Accepted, t.ms/1000, t.since, t.at
		if counted {
			slack := checkMargin.Of(r.Hashrate, workload.Up)
			r.Check = &Check{b.Hashrate, b.Low, b.High, b.Low-slack <= r.Hashrate && r.Hashrate <= b.High+slack}
		}
	}
	milliwatts, source := t.driverWatts.value, FromDriver
	if milliwatts == 0 {
		milliwatts, source = t.minerWatts.value, FromMiner
	}
	if milliwatts > 0 {
		r.Watts, r.PowerSource = (milliwatts+500)/1000, source
		r.PerJoule = workload.MulDiv(r.Hashrate, 1000, milliwatts, workload.Down)
	}
	return r, reported || counted
}
