package tabular

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// aLeap is a factor that no price makes from one hour to the next, and that a wrong
// unit or a lost decimal mark does: they make about a thousand.
const JumpFactor = 500

// leap refuses a series in which a value is hundreds of times its neighbours, or a day
// hundreds of times the day before.
func (s *Series) leap(name string, ask Options) error {
	if ask.Bounded || len(s.Points) < 2 {
		return nil
	}
	size := make([]float64, len(s.Points))
	free := strings.HasSuffix(s.Unit, "Wh") // energy is often nearly free: there a small value says nothing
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
		beside := slices.Concat(size[max(i-1, 0):i], size[i+1:min(i+2, len(size))])
		most := max(usual, slices.Max(beside))
		if most > 0 && v >= JumpFactor*most || !free && v > 0 && slices.Min(beside) >= JumpFactor*v || i > 0 && s.turned(size, i) {
			return s.leapAt(name, i)
		}
	}
	return nil
}

// turned reports that a whole day from a point on is hundreds of times less, or more,
// than the one before: the unit has changed.
func (s *Series) turned(size []float64, i int) bool {
	if low, high := min(size[i-1], size[i]), max(size[i-1], size[i]); high < JumpFactor*low || low == 0 {
		return false
	}
	const most, least = day, 20 * workload.HourMillis
	before, after := size[i-1], size[i]
	from, to := i-1, i
	for from > 0 && s.Points[i].At-s.Points[from-1].At <= most {
		from--
		before = max(before, size[from])
	}
	for to+1 < len(size) && s.Points[to+1].At-s.Points[i].At < most {
		to++
		after = max(after, size[to])
	}
	return s.Points[i].At-s.Points[from].At >= least && s.Points[to].At-s.Points[i].At >= least && max(before, after) >= JumpFactor*min(before, after)
}

func (s *Series) leapAt(name string, i int) error {
	p, beside := s.Points[i], s.Points[max(i-1, 0)]
	if i == 0 {
		beside = s.Points[1]
	}
	return workload.Errorf(workload.Invalid, "%s: %s at %s is next to %s: such a leap is more likely a wrong unit, column or decimal mark", name, p.Value, clock(p.At), beside.Value).
		Hint("correct the line, or set a limit that allows it: gate: {max: %s} in the Feed (sluice feed check: --max %s)", p.Value, p.Value)
}
