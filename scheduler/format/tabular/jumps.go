package tabular

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// JumpFactor is the smallest ratio between neighbouring values at which a series is refused. No price moves so far
// in an hour, while a wrong unit or a lost decimal separator gives a ratio of about 1000.
const JumpFactor = 500

// checkJumps refuses a series in which a value differs from its neighbours by JumpFactor, or a whole day
// differs that much from the day before.
func (s *Series) checkJumps(name string, opts Options) error {
	if opts.Bounded || len(s.Points) < 2 {
		return nil
	}
	magnitudes := make([]float64, len(s.Points))
	mayBeNearZero := strings.HasSuffix(s.Unit, "Wh") // Energy is often nearly free, so a small price is not suspect.
	for i, p := range s.Points {
		v, _ := strconv.ParseFloat(p.Value, 64)
		magnitudes[i], mayBeNearZero = math.Abs(v), mayBeNearZero || v <= 0
	}
	median := 0.0
	if mayBeNearZero {
		sorted := slices.Clone(magnitudes)
		slices.Sort(sorted)
		median = sorted[len(sorted)/2]
	}
	for i, v := range magnitudes {
		neighbours := slices.Concat(magnitudes[max(i-1, 0):i], magnitudes[i+1:min(i+2, len(magnitudes))])
		reference := max(median, slices.Max(neighbours))
		if (reference > 0 && v >= JumpFactor*reference) || (!mayBeNearZero && v > 0 && slices.Min(neighbours) >= JumpFactor*v) || (i > 0 && s.unitChangedAt(magnitudes, i)) {
			return s.jumpError(name, i)
		}
	}
	return nil
}

// unitChangedAt reports whether the values jump by JumpFactor at point i, and the maxima of the 24 hours before and
// after it differ as much. That suggests a change of unit.
func (s *Series) unitChangedAt(magnitudes []float64, i int) bool {
	if low, high := min(magnitudes[i-1], magnitudes[i]), max(magnitudes[i-1], magnitudes[i]); high < JumpFactor*low || low == 0 {
		return false
	}
	const maxWindow, minWindow = day, 20 * workload.HourMillis
	before, after := magnitudes[i-1], magnitudes[i]
	from, to := i-1, i
	for from > 0 && s.Points[i].At-s.Points[from-1].At <= maxWindow {
		from--
		before = max(before, magnitudes[from])
	}
	for to+1 < len(magnitudes) && s.Points[to+1].At-s.Points[i].At < maxWindow {
		to++
		after = max(after, magnitudes[to])
	}
	return s.Points[i].At-s.Points[from].At >= minWindow && s.Points[to].At-s.Points[i].At >= minWindow && max(before, after) >= JumpFactor*min(before, after)
}

func (s *Series) jumpError(name string, i int) error {
	p, neighbours := s.Points[i], s.Points[max(i-1, 0)]
	if i == 0 {
		neighbours = s.Points[1]
	}
	a, _ := strconv.ParseFloat(p.Value, 64)
	b, _ := strconv.ParseFloat(neighbours.Value, 64)
	limit := strconv.FormatFloat(max(a, b), 'f', -1, 64)
	return ask(workload.Errorf(workload.Invalid, "%s: %s at %s is next to %s: a jump this large suggests a wrong unit, column or decimal mark", name, p.Value, formatInstant(p.At), neighbours.Value),
		question{key: "max", values: []string{limit}, comment: " if the value is right", inFeed: "correct the line, or set a limit that allows it: gate: {max: " + limit + "} in the Feed"})
}
