package openadr

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"

	"github.com/sluice-project/sluice/workload"
)

const (
	maxReportIntervals = 3000 // A month of quarter-hours fits.
	// maxDue bounds the overdue reports of one request. The newest count.
	maxDue = 200
)

// request is an event's request for reports, a reportDescriptor. A negative number is the default.
type request struct {
	Type       string  `json:"payloadType"`
	Reading    string  `json:"readingType"`
	Units      string  `json:"units"`
	Targets    targets `json:"targets"`
	Aggregate  bool    `json:"aggregate"`
	Start      int32   `json:"startInterval"`
	Count      int32   `json:"numIntervals"`
	Frequency  int32   `json:"frequency"`
	Repeat     int32   `json:"repeat"`
	Historical bool    `json:"historical"`

	malformed error
}

type requests []request

// UnmarshalJSON fills in the defaults, and keeps a malformed request from spoiling its event.
func (all *requests) UnmarshalJSON(data []byte) error {
	var texts []json.RawMessage
	if json.Unmarshal(data, &texts) != nil {
		texts = []json.RawMessage{data}
	}
	for _, text := range texts {
		r := request{Start: -1, Count: -1, Frequency: -1, Repeat: 1, Historical: true}
		r.malformed = json.Unmarshal(text, &r)
		r.Type, r.Reading, r.Units = normalize(r.Type), normalize(r.Reading), normalize(r.Units)
		*all = append(*all, r)
	}
	return nil
}

// These are the types of report that the record of a site's draw can answer.
const (
	usage   = "USAGE"
	demand  = "DEMAND"
	reading = "READING"
)

// unit returns the unit of the answer, or why there is no answer.
func (r request) unit() (string, error) {
	units := map[string][]string{usage: {"KWH", "WH", "MWH"}, demand: {"KW", "W", "MW"}, reading: {"KW", "W", "MW"}}[r.Type]
	switch {
	case r.malformed != nil:
		return "", fmt.Errorf("its request for a report is unreadable: %w", r.malformed)
	case units == nil:
		return "", fmt.Errorf("it asks for a report of %.80q, and Sluice reports only USAGE, DEMAND and READING", r.Type)
	case r.Units != "" && !slices.Contains(units, r.Units):
		return "", fmt.Errorf("it asks for a report of %s in %.20q, and Sluice has it only in %s", r.Type, r.Units, units[0])
	case !r.Historical || r.Reading == "FORECAST":
		return "", fmt.Errorf("it asks for a forecast of %s, and Sluice reports only what was drawn", r.Type)
	}
	return cmp.Or(r.Units, units[0]), nil
}

// intervalsReported returns how many implied intervals the event's reports cover.
func (e *Event) intervalsReported() int64 {
	n := int64(1)
	for _, r := range e.Requests {
		if r.Repeat < 0 {
			return math.MaxInt64
		}
		s := r.schedule(max(int(r.Count), 1))
		n = max(n, int64(s.last(s.reports-1))+1)
	}
	return n
}

// schedule says which intervals each report of a request covers.
type schedule struct {
	first, count int // They are those of the first report. The index first may be negative.
	step         int // Each further report lies this many intervals later.
	reports      int
}

func (s schedule) last(report int) int { return s.first + report*s.step + s.count - 1 }

// schedule reads the request for an event of n intervals, by section 7.5 of the user guide of version 3.1.
// The guide's examples use startInterval both for a report's last interval and for its first. It is the
// first where too few intervals precede it, or where a single report takes all that follow.
func (r request) schedule(n int) schedule {
	s := schedule{count: int(r.Count), step: int(r.Frequency), reports: max(int(r.Repeat), 1)}
	if r.Repeat < 0 {
		s.reports = math.MaxInt32
	}
	start, single := int(r.Start), s.reports == 1
	if s.count <= 0 {
		s.count = n
		if !single && s.step > 0 {
			s.count = s.step
		}
	}
	if s.step <= 0 {
		s.step = s.count
	}
	switch {
	case start < 0 && single:
		s.first = n - s.count
	case start < 0:
		s.first = max(s.step-s.count, 0)
	case single && r.Count <= 0:
		s.first, s.count = start, max(n-start, 1)
	case start+1 < s.count:
		s.first = start
	default:
		s.first = start + 1 - s.count
	}
	return s
}

// due returns the intervals of each report that fell due within the horizon, oldest first. Of the reports
// that were due before the event was created, only the last counts.
func (r request) due(t timeline, created, now workload.Instant) (reports [][]interval, err error) {
	n := len(t.once)
	if t.implied {
		n = max(int(r.Count), 1)
	}
	s := r.schedule(n)
	if s.count > maxReportIntervals {
		return nil, errors.New("it asks for a report of too many intervals")
	}
	// The event's end brings the report that it cuts short forward.
	dueAt := func(report int) workload.Instant {
		if _, begun := t.at(max(s.first+report*s.step, 0)); !begun {
			return never
		}
		if in, exists := t.at(s.last(report)); exists {
			return in.until
		}
		return t.end
	}
	passed := sort.Search(s.reports, func(report int) bool { return dueAt(report) > now })
	for report := passed - 1; report >= max(passed-maxDue, 0) && dueAt(report) > now-Horizon; report-- {
		if report+1 < passed && dueAt(report+1) <= created {
			break
		}
		var covered []interval
		for i := max(s.first+report*s.step, 0); i <= s.last(report); i++ {
			if in, exists := t.at(i); exists && in.from < in.until && in.until <= now {
				in.from = cmp.Or(in.from, created, max(in.until-Horizon, 0))
				covered = append(covered, in)
			}
		}
		covered = slices.DeleteFunc(covered, func(in interval) bool { return in.from >= in.until })
		if len(covered) > 0 {
			reports = append(reports, covered)
		}
	}
	slices.Reverse(reports)
	return reports, nil
}
