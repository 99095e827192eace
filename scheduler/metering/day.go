package metering

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	SpanMillis = 5 * 60_000 // of the market clock, for each point of the record
	recordMost = 1000       // places that are recorded; sites and halls come first
	recordWait = 10 * time.Second
	recordRush = time.Second // under a market clock that runs faster
)

// powerLog remembers for a day what every place drew and might draw, as this server
// saw it. The books cannot tell: they count what devices are ordered to draw, and
// the record of power has no racks. A server that starts recalls sites and halls from that record.
type powerLog struct {
	mu    sync.Mutex
	at    map[Place]int              // positions in span.worst
	over  map[Place]workload.Instant // since when places are over their caps, of those that are
	spans []span                     // ascending
}

// span holds the worst moment of each place within SpanMillis.
type span struct {
	from  workload.Instant
	worst []Reading // may be shorter than there are places
}

type Reading struct{ Watts, CapW int64 }

// unread stands where nothing was recorded.
var unread = Reading{Watts: -1, CapW: -1}

// Excess is by how much a draw exceeds a cap.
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

// note enters what is drawn at an instant.
func (l *powerLog) note(now workload.Instant, draws []Draw) {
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
	for _, racks := range []bool{false, true} { // racks cannot crowd out what is above them
		for _, d := range draws {
			if racks == (d.Rack != "") {
				l.enter(s, d)
			}
		}
	}
}

func (l *powerLog) enter(s *span, d Draw) {
	i, ok := l.at[d.Place]
	if !ok {
		if len(l.at) >= recordMost {
			return
		}
		i = len(l.at)
		l.at[d.Place] = i
	}
	for len(s.worst) <= i {
		s.worst = append(s.worst, unread)
	}
	if r := (Reading{d.Watts, d.CapW}); r.worseThan(s.worst[i]) {
		s.worst[i] = r
	}
}

// past is what is recorded of one place: a reading for every span asked for, and
// since when it is over its cap, 0 where it is not.
type Past struct {
	Spans []Reading
	Over  workload.Instant
}

// Since lists the spans from an instant on, and returns what reads a place in them.
func (l *powerLog) Since(from workload.Instant) ([]workload.Instant, func(Place) Past) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var at []workload.Instant
	var kept []span
	for _, s := range l.spans {
		if s.from+SpanMillis > from {
			at = append(at, s.from)
			kept = append(kept, span{s.from, slices.Clone(s.worst)}) // the newest goes on changing
		}
	}
	return at, func(p Place) Past {
		l.mu.Lock()
		defer l.mu.Unlock()
		i, known := l.at[p]
		out := Past{Spans: make([]Reading, len(kept)), Over: l.over[p]}
		for k, s := range kept {
			out.Spans[k] = unread
			if known && i < len(s.worst) {
				out.Spans[k] = s.worst[i]
			}
		}
		return out
	}
}
