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

// Point is a decimal value and the instant from which it applies.
type Point struct {
	At    workload.Instant
	Value string
}

// Series is a list of points in ascending order of time. Each value applies until the next point.
type Series struct {
	Points []Point
	Column string // The values come from this column.
	// Unit and Currency describe the values, and both may be empty. Zone was used for times that state none.
	Unit, Currency, Zone string
	// UnitKnown is set if the file or the source's configuration states the unit. Otherwise Unit is the requested one.
	UnitKnown bool
	// Notes tell what the reader assumed or left out.
	Notes    []string
	Timeless bool // The series is a single value whose source gave no time.
}

// Gap is a period in which a series lacks values.
type Gap struct{ From, To workload.Instant }

// Gaps returns the periods in which points lie further apart than the series' usual step.
func (s Series) Gaps() []Gap {
	var out []Gap
	step := mostFrequentStep(s.Points, func(p Point) int64 { return int64(p.At) })
	for i := 1; i < len(s.Points); i++ {
		if from, to := s.Points[i-1].At+workload.Instant(step), s.Points[i].At; from < to {
			out = append(out, Gap{from, to})
		}
	}
	return out
}

// CSV returns the series with the columns time and value, in a form that ParseSeries accepts.
func (s Series) CSV() []byte {
	b := []byte("time,value\n")
	for _, p := range s.Points {
		b = fmt.Appendf(b, "%s,%s\n", formatInstant(p.At), p.Value)
	}
	return b
}

func formatInstant(at workload.Instant) string { return at.Time().UTC().Format(time.RFC3339) }

const day = 24 * workload.HourMillis

// At returns the value in force at an instant. With replay the series repeats without end, shifted by whole
// days so that each value keeps its hour of the day.
func (s Series) At(now workload.Instant, replay bool) (Point, bool) {
	if len(s.Points) == 0 {
		return Point{}, false
	}
	var shift workload.Instant
	if replay {
		first, span := s.Points[0].At, s.Span()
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

// Span returns the time from the first point to the end of the last interval, rounded up to whole days. The series
// must not be empty.
func (s Series) Span() workload.Instant {
	first, last := s.Points[0].At, s.Points[len(s.Points)-1].At
	step := workload.Instant(workload.HourMillis)
	if n := len(s.Points); n > 1 {
		step = max(s.Points[n-1].At-s.Points[n-2].At, 1)
	}
	days := (last + step - first + day - 1) / day
	return max(days, 1) * day
}

// Until returns the instant at which the series ends, or 0 if it is empty. The last value lasts as long as the one
// before it, and a single value lasts an hour.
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
