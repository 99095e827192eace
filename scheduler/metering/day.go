package metering

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	// SpanMillis is the market time that one point of the record covers.
	SpanMillis = 5 * 60_000
	// maxPlaces limits the recorded places. Sites and halls come first.
	maxPlaces = 1000
	// recordInterval is the real time between samples. A faster market clock shortens it, down to
	// minRecordInterval.
	recordInterval    = 10 * time.Second
	minRecordInterval = time.Second
)

// dayLog keeps a day of each place's draw and cap, as this server saw them. It is the only
// record that has figures for each rack.
type dayLog struct {
	mu    sync.Mutex
	at    map[Place]int              // It holds the index of each place in span.worst.
	over  map[Place]workload.Instant // It holds the start of each present excess.
	spans []span                     // The oldest comes first.
}

// span holds the worst moment of each place within SpanMillis.
type span struct {
	from  workload.Instant
	worst []Reading // It may lack the newest places.
}

// Reading is a draw with the cap of its moment. CapW is negative if there was no cap.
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
func (l *dayLog) add(now workload.Instant, draws []Draw) {
	l.mu.Lock()
	defer l.mu.Unlock()
	from := now - now%SpanMillis
	if n := len(l.spans); n == 0 || l.spans[n-1].from < from {
		l.spans = append(l.spans, span{from: from})
	}
	if oldest := from - 24*workload.HourMillis; l.spans[0].from < oldest {
		l.spans = slices.DeleteFunc(l.spans, func(s span) bool { return s.from < oldest })
	}
	if l.at == nil {
		l.at = map[Place]int{}
	}
	before := l.over
	l.over = map[Place]workload.Instant{}
	for _, d := range draws {
		if Excess(d.Watts, d.CapW) > 0 {
			l.over[d.Place] = cmp.Or(before[d.Place], now)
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

func (l *dayLog) keepWorst(s *span, d Draw) {
	i, ok := l.at[d.Place]
	if !ok {
		if len(l.at) >= maxPlaces {
			return
		}
		i = len(l.at)
		l.at[d.Place] = i
	}
	for len(s.worst) <= i {
		s.worst = append(s.worst, noReading)
	}
	if r := (Reading{d.Watts, d.CapW}); r.worseThan(s.worst[i]) {
		s.worst[i] = r
	}
}

// History is the record of one place, with a reading for each span. OverSince is the start of its
// present excess, or 0.
type History struct {
	Spans     []Reading
	OverSince workload.Instant
}

// Since returns the starts of the spans from an instant on, and a function that reads a place's
// history in them.
func (l *dayLog) Since(from workload.Instant) ([]workload.Instant, func(Place) History) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var at []workload.Instant
	var spans []span
	for _, s := range l.spans {
		if s.from+SpanMillis > from {
			at = append(at, s.from)
			spans = append(spans, span{s.from, slices.Clone(s.worst)}) // The newest span still changes.
		}
	}
	return at, func(p Place) History {
		l.mu.Lock()
		defer l.mu.Unlock()
		i, known := l.at[p]
		out := History{Spans: make([]Reading, len(spans)), OverSince: l.over[p]}
		for k, s := range spans {
			out.Spans[k] = noReading
			if known && i < len(s.worst) {
				out.Spans[k] = s.worst[i]
			}
		}
		return out
	}
}
