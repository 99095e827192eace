package tabular

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// JumpFactor is the ratio between neighbouring values from which a value is refused. No price moves so far in
// an hour, while a wrong unit or a lost decimal separator gives about 1000.
const JumpFactor = 500

// checkJumps refuses a series in which a value differs from its neighbours by JumpFactor, or a whole day
// differs that much from the day before.
func (s *Series) checkJumps(name string, opts Options) error {
	if opts.Bounded || len(s.Points) < 2 {
		return nil
	}
	size := make([]float64, len(s.Points))
	free := strings.HasSuffix(s.Unit, "Wh") // Energy is often nearly free, so a small price is not suspect.
	for i, p := range s.Points {
		v, _ := strconv.ParseFloat(p.Value, 64)
		size[i], free = math.Abs(v), free || v <= 0
	}
	usual := 0.0
	if free {
		sorted := slices.Clone(size)
		slices.Sort(sorted)
		usual = sorted[len(sorted)/2]
	}
	for i, v := range size {
		neighbours := slices.Concat(size[max(i-1, 0):i], size[i+1:min(i+2, len(size))])
		reference := max(usual, slices.Max(neighbours))
		if (reference > 0 && v >= JumpFactor*reference) || (!free && v > 0 && slices.Min(neighbours) >= JumpFactor*v) || (i > 0 && s.unitChangedAt(size, i)) {
			return s.jumpError(name, i)
		}
	}
	return nil
}

// unitChangedAt reports whether the day from point i on differs from the day before by JumpFactor.
func (s *Series) unitChangedAt(size []float64, i int) bool {
	if low, high := min(size[i-1], size[i]), max(size[i-1], size[i]); high < JumpFactor*low || low == 0 {
		return false
	}
	const maxWindow, minWindow = day, 20 * workload.HourMillis
	before, after := size[i-1], size[i]
	from, to := i-1, i
	for from > 0 && s.Points[i].At-s.Points[from-1].At <= maxWindow {
		from--
		before = max(before, size[from])
	}
	for to+1 < len(size) && s.Points[to+1].At-s.Points[i].At < maxWindow {
		to++
		after = max(after, size[to])
	}
	return s.Points[i].At-s.Points[from].At >= minWindow && s.Points[to].At-s.Points[i].At >= minWindow && max(before, after) >= JumpFactor*min(before, after)
}

func (s *Series) jumpError(name string, i int) error {
	p, neighbours := s.Points[i], s.Points[max(i-1, 0)]
	if i == 0 {
		neighbours = s.Points[1]
	}
	return withHints(workload.Errorf(workload.Invalid, "%s: %s at %s is next to %s: such a leap is more likely a wrong unit, column or decimal mark", name, p.Value, formatInstant(p.At), neighbours.Value),
		"correct the line, or set a limit that allows it: gate: {max: "+p.Value+"} in the Feed", "--max "+p.Value, "")
}
