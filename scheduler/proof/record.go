package proof

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

const minute = 60_000

// Look is what a place draws at one moment, in watts at the meter. The parts are those of state.Span.
type Look struct {
	state.Place
	Watts, Estimated, Mining, Pooled int64
	Source                           state.Source
	state.Count
	rise int64
}

// Recorder makes spans of looks. A look holds until the next. A span ends with its minute, and
// wherever the draw crosses a bound, so that the record has both to the look. The zero value is ready.
type Recorder struct {
	at     workload.Instant
	tracks []*track
	closed []state.Span
}

// track is one place.
type track struct {
	look     Look
	bounds   []bound
	lows     lows // under a ramp
	open     state.Span
	constant Look // the only look of the open span, or zero
}

type bound struct {
	Subject
	Terms
}

// Look takes the draws and the obligations of an instant. The looks before count up to here,
// unless they are older than hold: nobody knows what was drawn meanwhile. It reports whether an
// obligation began, changed or ended.
func (r *Recorder) Look(at workload.Instant, hold int64, looks []Look, holds []Obligation) (changed bool) {
	if at <= r.at {
		return false
	}
	bounds, before := map[state.Place][]bound{}, map[state.Place]*track{}
	for _, o := range holds {
		bounds[o.Place] = append(bounds[o.Place], bound{o.Subject, o.Terms})
	}
	for _, t := range r.tracks {
		before[t.look.Place] = t
	}
	var tracks []*track
	for _, l := range looks {
		t := before[l.Place]
		delete(before, l.Place)
		fresh := t == nil
		if fresh {
			t = &track{}
		}
		if int64(at-r.at) > hold || l.Source != t.look.Source || !slices.ContainsFunc(bounds[l.Place], func(b bound) bool { return b.Kind == Rise }) {
			t.lows = nil // no ramp holds, or the looks cannot be compared
		}
		l.rise = t.lows.rise(at, l.Watts)
		switch {
		case fresh:
		case int64(at-r.at) > hold:
			r.close(t)
		case !slices.Equal(t.bounds, bounds[l.Place]):
			// The edge lies somewhere between the two looks. A constant span divides exactly.
			r.close(t)
			r.add(t, at)
			r.close(t)
			changed = true
		default:
			r.add(t, at)
			if l.Source != t.look.Source || l.Count != t.look.Count || slices.ContainsFunc(t.bounds, func(b bound) bool { return b.brokenBy(l) != b.brokenBy(t.look) }) {
				r.close(t)
			}
		}
		t.look, t.bounds = l, bounds[l.Place]
		tracks = append(tracks, t)
	}
	for _, t := range r.tracks {
		if before[t.look.Place] != nil {
			r.close(t)
		}
	}
	r.at, r.tracks = at, tracks
	return changed
}

func (b bound) brokenBy(l Look) bool {
	return b.broken(b.Kind, state.Span{Low: l.Watts, High: l.Watts, Rise: l.rise, Mining: l.Mining, Pooled: l.Pooled, Count: l.Count})
}

// add enters a track's last look, from its instant up to another.
func (r *Recorder) add(t *track, until workload.Instant) {
	l, s := t.look, &t.open
	for from := r.at; from < until; {
		to, end := until, s.From-s.From%minute+minute
		switch {
		case s.Millis == 0:
			*s, t.constant = state.Span{Place: l.Place, From: from, Low: l.Watts, High: l.Watts, Source: l.Source, Count: l.Count}, l
		case t.constant == l:
		case from < end:
			to, t.constant = min(until, end), Look{}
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

// Take returns the spans up to the last look. Without all it keeps those that began in the
// present minute, so that a quiet minute is one span.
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
