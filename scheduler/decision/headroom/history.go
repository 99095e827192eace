package headroom

import (
	"math"
	"slices"
	"time"
)

const (
	// reportLag is how late devices usually report their draw, and slowReport how late a miner on the
	// network may.
	reportLag, slowReport = 4 * time.Second, 30 * time.Second
	// memory is how long a dip or an overshoot makes the loop careful.
	memory = time.Hour
	// longestDip is the longest pause of the other loads that counts as a swing instead of two steps.
	longestDip = 2 * time.Minute
)

// point is a power at a moment of the real clock.
type point struct {
	at    time.Time
	watts int64
}

// sample is what one reading says about the other loads. Nobody knows the reading's exact age, so they
// drew between low and high: the reading minus the highest and the lowest draw that it may include.
type sample struct {
	at        time.Time
	reading   int64 // It is the power from the grid, or the negative of the solar power.
	low, high int64
	answered  bool // The loop has made room for it.
}

// history holds the readings of a meter and the draws of its devices.
type history struct {
	delay time.Duration // A reading is at most this old when its source has it.

	newest     point
	unread     bool          // No sample stands for the newest reading yet.
	interval   time.Duration // It is the time between the last two readings.
	heardSince time.Time     // Readings have come without a break since then.
	draws      []point
	samples    []sample
	pending    int   // It counts the newest samples, which a late report of a device may still correct.
	peak       int64 // It is the highest confirmed draw of the other loads, and at least 0.
}

// addDraw stores a draw, and keeps those that a reading of the given age may include.
func (h *history) addDraw(at time.Time, watts int64, maxAge time.Duration) {
	h.draws = append(drawsSince(h.draws, at.Add(-maxAge-h.delay-reportLag)), point{at, watts})
	for i := len(h.samples) - h.pending; i < len(h.samples); i++ {
		s := &h.samples[i]
		s.low = min(s.low, s.reading-watts)
		if at.Sub(s.at) <= reportLag {
			s.high = max(s.high, s.reading-watts)
		}
	}
}

// drawsSince drops the draws before the one that applies at a moment.
func drawsSince(draws []point, at time.Time) []point {
	for len(draws) > 1 && !draws[1].at.After(at) {
		draws = draws[1:]
	}
	return draws
}

// addSample turns the newest reading into a sample. It needs at least one draw.
func (h *history) addSample(now time.Time, atGrid bool) {
	reading := h.newest.watts
	if !atGrid {
		reading = -max(reading, 0)
	}
	s := sample{at: now, reading: reading, low: math.MaxInt64, high: math.MinInt64}
	for _, d := range drawsSince(h.draws, h.newest.at.Add(-h.delay-reportLag)) {
		s.low, s.high = min(s.low, reading-d.watts), max(s.high, reading-d.watts)
	}
	for len(h.samples) > h.pending && now.Sub(h.samples[0].at) > memory {
		h.samples = h.samples[1:]
	}
	h.samples, h.pending, h.unread = append(h.samples, s), h.pending+1, false
}

// confirm returns the samples that no late report can correct any more, or all that are pending. It
// returns each sample once, and adds it to the peak.
func (h *history) confirm(now time.Time, all bool) []sample {
	pending := h.samples[len(h.samples)-h.pending:]
	n := 0
	for n < len(pending) && (all || now.Sub(pending[n].at) >= slowReport) {
		h.peak = max(h.peak, pending[n].low)
		n++
	}
	h.pending -= n
	return pending[:n]
}

// recentPeak returns the most that the other loads may have drawn, by the samples within a window.
func (h *history) recentPeak(now time.Time, window time.Duration) int64 {
	peak := h.samples[len(h.samples)-1].high
	for _, s := range slices.Backward(h.samples) {
		if now.Sub(s.at) > window {
			break
		}
		peak = max(peak, s.high)
	}
	return peak
}

// inDip reports whether the other loads may only be pausing below a level. That holds until they have
// stayed there half as long again as in the longest dip that the history knows, or three times as long
// if they dip again and again.
func (h *history) inDip(now time.Time, level int64) bool {
	var above, maybeAbove time.Time // The loads were last surely above the level then, and last possibly.
	var longest time.Duration
	dipped, dips := false, 0
	for _, s := range h.samples {
		if s.high <= level {
			dipped = true
			continue
		}
		maybeAbove = s.at
		if s.low <= level {
			continue
		}
		if dip := s.at.Sub(above); dipped && dip <= longestDip {
			longest, dips = max(longest, dip), dips+1
		}
		above, dipped = s.at, false
	}
	if dips > 3 {
		longest *= 2
	}
	return now.Sub(maybeAbove) < longest*3/2
}
