// Package shortfall finds devices that mine below their usual rate. It is pure.
//
// The usual rate is the best mean that a device has held for ten minutes under its present setting.
// It is at least what the device says it should do, or else what its profile says: a machine may
// join with a dead board. Neither counts where a power mode or target holds the machine lower.
package shortfall

import (
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

const (
	// ReportAfter is how long a device must be low before it is reported.
	ReportAfter = 10 * time.Minute
	// lowBelow is the share of the usual rate below which a device is low. Short averages
	// scatter by a few percent.
	lowBelow workload.PPM = 900_000
	// recoveredAfter is how long a device must be at its usual rate before it no longer counts as low.
	recoveredAfter = time.Minute
	// maxSampleGap is the longest time between two samples that still counts as observed.
	maxSampleGap = 2 * time.Minute
	// maxEfficiencyGain is the multiple of the profile's efficiency above which a rate is not believed. A
	// machine that is tuned for efficiency gains about a half.
	maxEfficiencyGain = 2
)

// Watch is the state of one device. The zero value is ready.
type Watch struct {
	setting setting
	best    int64
	last    time.Duration // This is the time of the newest sample with a rate.
	window  mean          // This mean is the next candidate for best.
	low     mean          // This is the mean since the device became low.
	since   workload.Instant
	dipped  time.Duration // It was last low at this time.
}

// setting is all that changes a device's rate on purpose.
type setting struct {
	algorithm, own string
	cap            int64
	clocks         workload.Clocks
}

// mean is a rate weighted by time.
type mean struct {
	rate int64
	over time.Duration
}

func (m *mean) add(rate int64, d time.Duration) {
	if m.over += d; m.over.Milliseconds() == 0 {
		m.rate = rate
		return
	}
	m.rate += workload.MulDiv(rate-m.rate, d.Milliseconds(), m.over.Milliseconds(), workload.Down)
}

// Observe takes a sample of a device at a monotonic time; order is nil if it is not mining. It returns the
// sample with its shortfall, and without a rate that the draw cannot explain.
func (w *Watch) Observe(s workload.Sample, order *workload.MineOrder, now time.Duration) workload.Sample {
	if order == nil {
		w.window, w.since = mean{}, 0
		return s
	}
	rate := s.Hashrate
	if mining.ControlsDevice(*order) && s.Watts >= 0 && order.Watts > 0 && order.Hashrate > 0 {
		explained := workload.MulDiv(order.Hashrate, min(s.Watts, order.Watts*100), order.Watts, workload.Down)
		if rate/maxEfficiencyGain > explained || (rate < 0 && s.Watts < order.Watts/maxEfficiencyGain) {
			s.Hashrate, rate = -1, explained
		}
	}
	if rate < 0 {
		return s // An unknown rate is not zero.
	}
	is := setting{order.Algorithm, s.Setting, order.PowerCap, order.Clocks}
	if rate == 0 {
		is.own = w.setting.own // Sleep hides the mode.
	}
	if is != w.setting {
		*w = Watch{setting: is, last: now}
	}
	passed := now - w.last
	w.last = now
	if passed > maxSampleGap {
		w.window, w.since, passed = mean{}, 0, 0
	}
	w.window.add(rate, passed)
	if w.window.over >= ReportAfter {
		w.best, w.window = max(w.best, w.window.rate), mean{}
	}
	usual := max(w.best, s.Rated)
	if s.Rated == 0 && (rate > 0 || w.best == 0) {
		usual = max(usual, order.Hashrate)
	}
	bound := lowBelow.Of(usual, workload.Down)
	if rate < bound {
		w.dipped = now
		if w.since == 0 {
			w.since, w.low, passed = max(s.At, 1), mean{}, 0
		}
	}
	if w.since == 0 {
		return s
	}
	w.low.add(rate, passed)
	if w.low.rate >= bound || now-w.dipped >= recoveredAfter {
		w.since = 0
	} else if w.low.over >= ReportAfter && rate < usual {
		s.Shortfall = workload.Shortfall{Usual: usual, Missing: usual - rate, Since: w.since}
	}
	return s
}
