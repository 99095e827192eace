package api

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sluice-project/sluice/workload"
)

const (
	spanMillis = 5 * 60_000 // of the market clock, for each point of the record
	recordMost = 1000       // places that are recorded; sites and halls come first
	recordWait = 10 * time.Second
	recordRush = time.Second // under a market clock that runs faster
)

// powerLog remembers for a day what every place drew and might draw, as this server
// saw it. The books cannot tell: they count what devices are ordered to draw, and
// the record of power has no racks. A server that starts recalls sites and halls from that record.
type powerLog struct {
	mu    sync.Mutex
	at    map[place]int              // positions in span.worst
	over  map[place]workload.Instant // since when places are over their caps, of those that are
	spans []span                     // ascending
}

// span holds the worst moment of each place within spanMillis.
type span struct {
	from  workload.Instant
	worst []reading // may be shorter than there are places
}

type reading struct{ watts, capW int64 }

// unread stands where nothing was recorded.
var unread = reading{watts: -1, capW: -1}

// over is by how much a draw exceeds a cap.
func over(watts, capW int64) int64 {
	if capW < 0 {
		return 0
	}
	return max(watts-capW, 0)
}

func (r reading) worseThan(other reading) bool {
	if a, b := over(r.watts, r.capW), over(other.watts, other.capW); a != b {
		return a > b
	}
	return r.watts >= other.watts
}

// note enters what is drawn at an instant.
func (l *powerLog) note(now workload.Instant, draws []draw) {
	l.mu.Lock()
	defer l.mu.Unlock()
	from := now - now%spanMillis
	if n := len(l.spans); n == 0 || l.spans[n-1].from < from {
		l.spans = append(l.spans, span{from: from})
	}
	if oldest := from - 24*workload.HourMillis; l.spans[0].from < oldest {
		l.spans = slices.DeleteFunc(l.spans, func(s span) bool { return s.from < oldest })
	}
	if l.at == nil {
		l.at = map[place]int{}
	}
	before := l.over
	l.over = map[place]workload.Instant{}
	for _, d := range draws {
		if over(d.watts, d.capW) > 0 {
			l.over[d.place] = cmp.Or(before[d.place], now)
		}
	}
	s := &l.spans[len(l.spans)-1]
	for _, racks := range []bool{false, true} { // racks cannot crowd out what is above them
		for _, d := range draws {
			if racks == (d.rack != "") {
				l.enter(s, d)
			}
		}
	}
}

func (l *powerLog) enter(s *span, d draw) {
	i, ok := l.at[d.place]
	if !ok {
		if len(l.at) >= recordMost {
			return
		}
		i = len(l.at)
		l.at[d.place] = i
	}
	for len(s.worst) <= i {
		s.worst = append(s.worst, unread)
	}
	if r := (reading{d.watts, d.capW}); r.worseThan(s.worst[i]) {
		s.worst[i] = r
	}
}

// past is what is recorded of one place: a reading for every span asked for, and
// since when it is over its cap, 0 where it is not.
type past struct {
	spans []reading
	over  workload.Instant
}

// since lists the spans from an instant on, and returns what reads a place in them.
func (l *powerLog) since(from workload.Instant) ([]workload.Instant, func(place) past) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var at []workload.Instant
	var kept []span
	for _, s := range l.spans {
		if s.from+spanMillis > from {
			at = append(at, s.from)
			kept = append(kept, span{s.from, slices.Clone(s.worst)}) // the newest goes on changing
		}
	}
	return at, func(p place) past {
		l.mu.Lock()
		defer l.mu.Unlock()
		i, known := l.at[p]
		out := past{spans: make([]reading, len(kept)), over: l.over[p]}
		for k, s := range kept {
			out.spans[k] = unread
			if known && i < len(s.worst) {
				out.spans[k] = s.worst[i]
			}
		}
		return out
	}
}

// Record notes what every place draws, until ctx ends.
func (o *operator) Record(ctx context.Context) error {
	for recalled := false; ; {
		v := o.core.View()
		now, speed := o.core.Market()
		if v.Revision != 0 && v.Devices.Len() > 0 { // before there is a policy there are no caps to tell of
			if !recalled {
				recalled = true
				if err := o.recall(ctx, now); err != nil && ctx.Err() == nil {
					o.log.Warn("the draw of the last day was not recalled", "err", err)
				}
			}
			o.power.note(now, o.fleet(v).draws(now))
		}
		wait := min(recordWait, max(recordRush, time.Duration(spanMillis/max(speed, 1))*time.Millisecond))
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}
