// Package tabular reads tables and time series from CSV, Excel, JSON, YAML and XML files.
//
// It detects encodings, headers, number formats, units, times and zones. Where a file leaves one
// of them open, it returns an error whose hint says how to answer: a number in the wrong hour,
// unit or currency looks like any other, so the package never guesses.
package tabular

import (
	"fmt"
	"sort"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// Point is one value as written, from an instant on.
type Point struct {
	At    workload.Instant
	Value string
}

// Series is a recorded series, ascending by instant. A value holds until the
// next one.
type Series struct {
	Points []Point
	Column string // that was read
	// Unit is what the values count and Currency their money, as the table states
	// them; both may be empty. Zone is that of times without one of their own.
	Unit, Currency, Zone string
	// Notes tell what was not in the table and how it was read.
	Notes    []string
	Timeless bool // one value without a time
}

// Gap is a time without a value of its own.
type Gap struct{ From, To workload.Instant }

// Gaps lists where values are missing.
func (s Series) Gaps() []Gap {
	var out []Gap
	step := stepOf(s.Points, func(p Point) int64 { return int64(p.At) })
	for i := 1; i < len(s.Points); i++ {
		if from, to := s.Points[i-1].At+workload.Instant(step), s.Points[i].At; from < to {
			out = append(out, Gap{from, to})
		}
	}
	return out
}

// CSV writes the series in the plainest form that is read.
func (s Series) CSV() []byte {
	b := []byte("time,value\n")
	for _, p := range s.Points {
		b = fmt.Appendf(b, "%s,%s\n", clock(p.At), p.Value)
	}
	return b
}

func clock(at workload.Instant) string { return at.Time().UTC().Format(time.RFC3339) }

const day = 24 * workload.HourMillis

// At returns the value in force at an instant. A series that is replayed is
// shifted by whole days, so that hours of the day stay what they were, and
// begins anew when it has ended.
func (s Series) At(now workload.Instant, replay bool) (Point, bool) {
	if len(s.Points) == 0 {
		return Point{}, false
	}
	var shift workload.Instant
	if first, span := s.Points[0].At, s.Span(); replay {
		shift = ((now - first) / span) * span
		if (now-first)%span < 0 {
			shift -= span
		}
	}
	i := sort.Search(len(s.Points), func(i int) bool { return s.Points[i].At+shift > now })
	if i == 0 {
		return Point{}, false
	}
	p := s.Points[i-1]
	p.At += shift
	return p, true
}

// span is the length of the series in whole days, the last value's own step
// included.
func (s Series) Span() workload.Instant {
	first, last := s.Points[0].At, s.Points[len(s.Points)-1].At
	step := workload.Instant(workload.HourMillis)
	if n := len(s.Points); n > 1 {
		step = max(s.Points[n-1].At-s.Points[n-2].At, 1)
	}
	days := (last + step - first + day - 1) / day
	return max(days, 1) * day
}

// Until is the end of the last value's own step.
func (s Series) Until() workload.Instant {
	n := len(s.Points)
	if n == 0 {
		return 0
	}
	step := workload.Instant(workload.HourMillis)
	if n > 1 {
		step = max(s.Points[n-1].At-s.Points[n-2].At, 1)
	}
	return s.Points[n-1].At + step
}
