package leader

import (
	"cmp"

	"github.com/sluice-project/sluice/workload"
)

// unknown stands for a figure that nobody measured.
const unknown = -1

const (
	// firstWindow is the number of samples behind the first figure, and laterWindow of those
	// behind each later one.
	firstWindow = 3
	laterWindow = 6
	// maxMissing is the number of missing samples in a row after which a figure is unknown.
	maxMissing = 3
	// jump is the change of a window's mean that is booked at once.
	jump workload.PPM = 100_000
	// confirmation is the distance within which a longer mean confirms a rough figure, which saves an entry in the log.
	confirmation workload.PPM = 10_000
	// maxDrift is the error, in samples' worth of the figure, that a smaller change may add up to.
	maxDrift = 3
)

// A tracker keeps a booked figure close to a series of samples, with few changes. A lasting
// error is corrected however small it is, while noise cancels out.
type tracker struct {
	window  mean
	since   mean // It holds the full windows since the figure last changed.
	missing int
	// rough counts the means that will soon check the booked figure. After a warm-up it rests on one sample.
	rough int
}

// add takes a sample and returns the figure that should be booked from now on.
func (t *tracker) add(sample, booked int64) int64 {
	if sample < 0 {
		t.missing++
		if t.missing < maxMissing {
			return booked
		}
		return t.reset(unknown)
	}
	t.missing = 0
	stopped := sample == 0 && booked != 0
	started := sample > 0 && booked == 0
	if stopped {
		return t.reset(sample)
	}
	if started { // The rate may still rise, and a small error would last for long.
		return t.restart(sample)
	}
	t.window.add(sample)
	if (booked == unknown || t.rough > 1) && t.window.count >= firstWindow {
		return t.reset(t.window.value)
	}
	if t.window.count < laterWindow {
		return booked
	}
	if differs(t.window.value, booked, jump) {
		t.rough = 2 // The window may hold samples from before the jump, so a later mean replaces it.
		return t.reset(t.window.value)
	}
	t.since.add(t.window.value)
	t.window = mean{}
	drift := workload.MulDiv(distance(t.since.value, booked), t.since.count*laterWindow, maxDrift, workload.Down)
	beyondNoise := differs(t.since.value, booked, 3*confirmation)
	checksRough := t.rough > 0 && (t.since.count > 1 || beyondNoise)
	if drift > booked || (checksRough && differs(t.since.value, booked, confirmation)) {
		return t.reset(t.since.value)
	}
	if checksRough {
		t.rough = 0
	}
	return booked
}

// addWatts is add for a draw. Nothing that runs draws nothing, so 0 stands for an unknown figure.
func (t *tracker) addWatts(sample, booked workload.BoardWatts) workload.BoardWatts {
	return workload.BoardWatts(max(t.add(int64(cmp.Or(sample, unknown)), int64(cmp.Or(booked, unknown))), 0))
}

// follow is add for a figure that still moves. It books each jump at once.
func (t *tracker) follow(sample, booked int64) int64 {
	t.rough = 2
	if differs(sample, booked, jump) {
		return sample
	}
	return booked
}

// followRate is follow for a hashrate. That rises during a start, so a small fall is only the noise of two samples.
func (t *tracker) followRate(sample, booked int64) int64 {
	if sample < booked && !differs(sample, booked, 2*jump) {
		sample = booked
	}
	return t.follow(sample, booked)
}

// followWatts is follow for a draw.
func (t *tracker) followWatts(sample, booked workload.BoardWatts) workload.BoardWatts {
	if sample <= 0 {
		return t.addWatts(sample, booked) // It drops a figure that stays missing.
	}
	t.missing = 0
	if distance(sample, booked) < minWatts {
		return booked
	}
	return workload.BoardWatts(t.follow(int64(sample), int64(booked)))
}

// restart books one sample as a rough figure, and forgets the samples before it.
func (t *tracker) restart(sample int64) int64 {
	*t = tracker{rough: 2}
	return sample
}

func (t *tracker) reset(figure int64) int64 {
	t.window, t.since = mean{}, mean{}
	t.rough = max(t.rough-1, 0)
	return figure
}

// mean is a running mean. It keeps the remainder instead of the sum, which large hashrates
// would overflow.
type mean struct{ value, remainder, count int64 }

func (m *mean) add(sample int64) {
	m.count++
	excess := sample - m.value + m.remainder
	m.value += excess / m.count
	m.remainder = excess % m.count
}

func distance[T ~int64](a, b T) T { return max(a-b, b-a) }

// differs reports whether a figure lies more than a share away from a base.
func differs[T ~int64](figure, base T, share workload.PPM) bool {
	return distance(figure, base) > T(share.Of(int64(base), workload.Down))
}
