package proof

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	minute = 60_000
	// At a site on Standby, a span also ends before its draw would vary by more than one part in spanSpread. A
	// restless meter ends at most maxCuts spans a minute in this way.
	spanSpread, maxCuts = 10, 12
)

// Sample is the draw of a place at one moment, in watts at the meter. Its parts are those of state.Span.
type Sample struct {
	state.Place
	Watts, Estimated, Mining, Pooled int64
	Source                           state.Source
	state.Count
	rise int64
}

// Recorder turns samples into spans. A sample holds until the next. A span ends with its minute, and
// when the draw crosses a bound, so that crossings are exact to one sample. The zero value is ready.
type Recorder struct {
	at     workload.Instant
	tracks []*track
	closed []state.Span
}

// track is the recording state of one place.
type track struct {
	sample   Sample
	bounds   []bound
	lows     lows // It is kept only under a ramp limit.
	open     state.Span
	constant Sample           // It is the open span's only sample value, or zero.
	cutIn    workload.Instant // The spread of the draw ended cuts spans in this minute.
	cuts     int
}

type bound struct {
	Subject
	Terms
}

// Look records the draws and the obligations of an instant. The previous samples count up to it, unless
// they are older than hold, in which case the time between is unknown. It reports whether an obligation
// began, changed or ended.
func (r *Recorder) Look(at workload.Instant, hold int64, looks []Sample, holds []Obligation) (changed bool) {
	if at <= r.at {
		return false
	}
	bounds, before := map[state.Place][]bound{}, map[state.Place]*track{}
	for _, o := range holds {
		bounds[o.Place] = append(bounds[o.Place], bound{o.Subject, o.Terms})
	}
	for _, t := range r.tracks {
		before[t.sample.Place] = t
	}
	var tracks []*track
	for _, l := range looks {
		t := before[l.Place]
		delete(before, l.Place)
		fresh := t == nil
		if fresh {
			t = &track{}
		}
		if int64(at-r.at) > hold || l.Source != t.sample.Source || !slices.ContainsFunc(bounds[l.Place], func(b bound) bool { return b.Kind == Rise }) {
			t.lows = nil // No ramp limit applies, or the samples are not comparable.
		}
		l.rise = t.lows.rise(at, l.Watts)
		switch {
		case fresh:
		case int64(at-r.at) > hold:
			r.close(t)
		case !slices.Equal(t.bounds, bounds[l.Place]):
			// The edge lies somewhere between the two samples. A constant span divides exactly.
			r.close(t)
			r.add(t, at)
			r.close(t)
			changed = true
		default:
			r.add(t, at)
			if l.Source != t.sample.Source || l.Count != t.sample.Count || slices.ContainsFunc(t.bounds, func(b bound) bool { return b.brokenBy(l) != b.brokenBy(t.sample) }) || t.cutsBefore(l.Watts, at) {
				r.close(t)
			}
		}
		t.sample, t.bounds = l, bounds[l.Place]
		tracks = append(tracks, t)
	}
	for _, t := range r.tracks {
		if before[t.sample.Place] != nil {
			r.close(t)
		}
	}
	r.at, r.tracks = at, tracks
	return changed
}

// cutsBefore reports whether the open span ends because a draw differs too much from it, and counts that.
func (t *track) cutsBefore(watts int64, at workload.Instant) bool {
	low, high := min(t.open.Low, watts), max(t.open.High, watts)
	if high-low <= high/spanSpread || !slices.ContainsFunc(t.bounds, func(b bound) bool { return b.Kind == Standby }) {
		return false
	}
	if at/minute != t.cutIn {
		t.cutIn, t.cuts = at/minute, 0
	}
	t.cuts++
	return t.cuts <= maxCuts
}

func (b bound) brokenBy(l Sample) bool {
	return b.broken(b.Kind, state.Span{Low: l.Watts, High: l.Watts, Rise: l.rise, Mining: l.Mining, Pooled: l.Pooled, Count: l.Count})
}

// add extends a track's last sample from its instant up to another.
func (r *Recorder) add(t *track, until workload.Instant) {
	l, s := t.sample, &t.open
	for from := r.at; from < until; {
		to, end := until, s.From-s.From%minute+minute
		switch {
		case s.Millis == 0:
			*s, t.constant = state.Span{Place: l.Place, From: from, Low: l.Watts, High: l.Watts, Source: l.Source, Count: l.Count}, l
		case t.constant == l:
		case from < end:
			to, t.constant = min(until, end), Sample{}
		default:
			r.close(t)
			continue
		}
		ms := int64(to - from)
		s.Millis, s.Low, s.High, s.Rise = s.Millis+ms, min(s.Low, l.Watts), max(s.High, l.Watts), max(s.Rise, l.rise)
		s.WattMillis, s.Estimated, s.Mining, s.Pooled = s.WattMillis+l.Watts*ms, s.Estimated+l.Estimated*ms, s.Mining+l.Mining*ms, s.Pooled+l.Pooled*ms
		from = to
	}
}

func (r *Recorder) close(t *track) {
	if t.open.Millis > 0 {
		r.closed = append(r.closed, t.open)
	}
	t.open = state.Span{}
}

// Take returns the spans up to the last sample. Unless all is set, it keeps those that began in the
// current minute, so that a quiet minute is one span.
func (r *Recorder) Take(all bool) []state.Span {
	for _, t := range r.tracks {
		if all || t.open.From < r.at-r.at%minute {
			r.close(t)
		}
	}
	out := r.closed
	r.closed = nil
	return out
}
