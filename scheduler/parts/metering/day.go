package metering

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	// SpanMillis is the length of one interval of the power history, in milliseconds of market time.
	SpanMillis = 5 * 60_000
	// maxSplits limits how often a span of SpanMillis is split, so that the history stays small.
	maxSplits = 4
	// maxPlaces limits the recorded places. Sites and halls come first.
	maxPlaces = 1000
	// recordInterval is the real time between samples. A faster market clock shortens it, down to
	// minRecordInterval.
	recordInterval    = 10 * time.Second
	minRecordInterval = time.Second
)

// dayHistory keeps the last day's power draw and cap of each site, hall and rack, as this server saw them. No
// other history has figures for racks.
type dayHistory struct {
	mu           sync.Mutex
	placeIndex   map[Place]int              // It holds the index of each place in historyInterval.worst.
	overCapSince map[Place]workload.Instant // It says since when each place has been over its cap.
	caps         map[Place]capState         // It holds the newest cap of each site and hall.
	spans        []historyInterval          // The oldest comes first.
}

// capState is the cap of a place. settling is true from a change of the cap until the draw is within it.
type capState struct {
	watts    int64
	settling bool
}

// historyInterval lasts until the next one begins, which is after SpanMillis unless a cap changes. For each place it
// keeps the reading that exceeds its cap most, or else the highest one.
type historyInterval struct {
	from  workload.Instant
	worst []Reading // It may lack the newest places.
}

// Reading is a power draw with the cap that applied at that time. CapW is negative if there was no cap.
type Reading struct{ Watts, CapW int64 }

// noReading marks a span in which nothing was recorded.
var noReading = Reading{Watts: -1, CapW: -1}

// Excess returns the watts by which a draw exceeds a cap. A negative cap means none.
func Excess(watts, capW int64) int64 {
	if capW < 0 {
		return 0
	}
	return max(watts-capW, 0)
}

func (r Reading) worseThan(other Reading) bool {
	if a, b := Excess(r.Watts, r.CapW), Excess(other.Watts, other.CapW); a != b {
		return a > b
	}
	return r.Watts >= other.Watts
}

// add records the draws of an instant.
func (l *dayHistory) add(now workload.Instant, draws []Draw) {
	l.mu.Lock()
	defer l.mu.Unlock()
	from := now - now%SpanMillis
	splits := l.updateCaps(draws)
	switch n := len(l.spans); {
	case splits && l.spans[n-1].from < now && (n <= maxSplits || l.spans[n-1-maxSplits].from < from):
		l.spans = append(l.spans, historyInterval{from: now})
	case n == 0 || l.spans[n-1].from < from:
		l.spans = append(l.spans, historyInterval{from: from})
	}
	if oldest := from - 24*workload.HourMillis; l.spans[0].from < oldest {
		l.spans = slices.DeleteFunc(l.spans, func(s historyInterval) bool { return s.from < oldest })
	}
	if l.placeIndex == nil {
		l.placeIndex = map[Place]int{}
	}
	before := l.overCapSince
	l.overCapSince = map[Place]workload.Instant{}
	for _, d := range draws {
		if Excess(d.Watts, d.CapW) > 0 {
			l.overCapSince[d.Place] = cmp.Or(before[d.Place], now)
		}
	}
	s := &l.spans[len(l.spans)-1]
	for _, racks := range []bool{false, true} { // Racks must not crowd out sites and halls.
		for _, d := range draws {
			if racks == (d.Rack != "") {
				l.keepWorst(s, d)
			}
		}
	}
}

// updateCaps reports whether the cap of a site or hall has changed, or its draw has just come within a new cap. Both
// begin a new interval. Otherwise a call that was obeyed in seconds would look broken for the whole interval.
func (l *dayHistory) updateCaps(draws []Draw) (splits bool) {
	before := l.caps
	l.caps = map[Place]capState{}
	for _, d := range draws {
		if d.Rack != "" {
			continue
		}
		old, known := before[d.Place]
		changed := known && old.watts != d.CapW
		over := Excess(d.Watts, d.CapW) > 0
		splits = splits || changed || (old.settling && !over)
		l.caps[d.Place] = capState{watts: d.CapW, settling: over && (changed || old.settling)}
	}
	return splits
}

func (l *dayHistory) keepWorst(s *historyInterval, d Draw) {
	i, ok := l.placeIndex[d.Place]
	if !ok {
		if len(l.placeIndex) >= maxPlaces {
			return
		}
		i = len(l.placeIndex)
		l.placeIndex[d.Place] = i
	}
	for len(s.worst) <= i {
		s.worst = append(s.worst, noReading)
	}
	if r := (Reading{d.Watts, d.CapW}); r.worseThan(s.worst[i]) {
		s.worst[i] = r
	}
}

// History is the recorded power draw of one place, with a reading for each interval. OverSince is when the
// place went over its cap, or 0 if it is within its cap now.
type History struct {
	Spans     []Reading
	OverSince workload.Instant
}

// Since returns the start times of the recorded intervals from an instant on, and a function that returns a
// place's readings in those intervals.
func (l *dayHistory) Since(from workload.Instant) ([]workload.Instant, func(Place) History) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var at []workload.Instant
	var spans []historyInterval
	for _, s := range l.spans {
		if s.from+SpanMillis > from {
			at = append(at, s.from)
			spans = append(spans, historyInterval{s.from, slices.Clone(s.worst)}) // The newest span still changes.
		}
	}
	return at, func(p Place) History {
		l.mu.Lock()
		defer l.mu.Unlock()
		i, known := l.placeIndex[p]
		out := History{Spans: make([]Reading, len(spans)), OverSince: l.overCapSince[p]}
		for k, s := range spans {
			out.Spans[k] = noReading
			if known && i < len(s.worst) {
				out.Spans[k] = s.worst[i]
			}
		}
		return out
	}
}
