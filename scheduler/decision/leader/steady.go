package leader

import (
	"slices"

	"github.com/sluice-project/sluice/workload"
)

const (
	// steadyWindow is the number of samples in a reading: with the warm-up, about a minute.
	steadyWindow = 5
	// longWindows is the number of windows in ten minutes.
	longWindows = 12
	// creep is the change of a ten-minute mean that replaces a reading.
	creep workload.PPM = 30_000
	// agreement is the distance from their mean within which samples end a trial early.
	agreement workload.PPM = 20_000
	// minWatts is the least change of a draw that counts. A resting GPU wavers by a few watts.
	minWatts = 5
)

// figures are a hashrate and a draw. The draw is 0 if it is unknown.
type figures struct{ hashrate, watts int64 }

func (f figures) differs(base figures, share workload.PPM) bool {
	if differs(f.hashrate, base.hashrate, share) {
		return true
	}
	return f.watts > 0 && distance(f.watts, base.watts) >= minWatts && differs(f.watts, base.watts, share)
}

// meanOf averages figures. The draw is the mean of those that have one.
func meanOf(list []figures) figures {
	var hashrate, watts mean
	for _, f := range list {
		hashrate.add(f.hashrate)
		if f.watts > 0 {
			watts.add(f.watts)
		}
	}
	return figures{hashrate.value, watts.value}
}

// steady finds the level of a series for the decision. It waits for the end of a warm-up, and
// changes its answer so seldom that noise moves no device.
type steady struct {
	samples []figures
	windows []figures // They hold the means since the level last changed.
}

// agreed returns the mean of the first three samples if they hardly differ, as two more would add nothing.
func (s *steady) agreed() (figures, bool) {
	level := meanOf(s.samples)
	differs := func(f figures) bool { return f.differs(level, agreement) }
	return level, len(s.samples) == firstWindow && !slices.ContainsFunc(s.samples, differs)
}

// add takes a sample. It returns a new level if there is none yet, if two windows in a row lie
// far from the present level, or if ten minutes do so by a little.
func (s *steady) add(sample, level figures, known bool) (figures, bool) {
	s.samples = append(s.samples, sample)
	if len(s.samples) < steadyWindow {
		return level, false
	}
	if meanOf(s.samples[steadyWindow-2:]).differs(meanOf(s.samples[:2]), jump) { // It still rises or falls.
		s.samples = slices.Delete(s.samples, 0, 1)
		return level, false
	}
	s.windows = append(s.windows, meanOf(s.samples))
	s.samples = s.samples[:0]

	n := len(s.windows)
	jumped := n >= 2 && s.windows[n-1].differs(level, jump) && s.windows[n-2].differs(level, jump)
	if known && !jumped && n < longWindows {
		return level, false
	}
	next := meanOf(s.windows)
	if jumped {
		next = s.windows[n-1]
	}
	s.windows = s.windows[:0]
	return next, !known || next.differs(level, creep)
}
