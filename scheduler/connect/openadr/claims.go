package openadr

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

const (
	maxClaims = 10_000 // It bounds one event.
	// maxPastRounds bounds how far back a repeating event is expanded.
	maxPastRounds = 100
)

// claim is a period in which an event gives one value.
type claim struct {
	from, until workload.Instant
	watts       int64
	label       string
	kind        string // Only claims of one kind conflict.
	rank        uint64 // The lowest rank wins a conflict.
	round       *round
}

// round is an event, or one repetition of it.
type round struct {
	event       *Event
	number      int64            // It is 0 unless the event repeats.
	from, until workload.Instant // They enclose the round's limits.
}

// claims returns what can be read of an event around an instant. The notice, unless nil, tells of the rest.
func (e *Event) claims(conf *config.OpenADR, now workload.Instant) ([]claim, *Notice) {
	unreadable := func(err error) *Notice { return &Notice{Event: e.ID, Err: err, Unreadable: true} }
	harmless := e.harmless(conf)
	if e.malformed == nil && e.onlyInforms(harmless) {
		return nil, nil
	}
	t, err := e.timeline(now)
	if e.ID == "" || len(e.ID) > maxID {
		err = fmt.Errorf("it has no id of 1 to %d bytes", maxID)
	}
	if err = cmp.Or(e.malformed, err); err != nil {
		if e.overAt(now) {
			return nil, nil
		}
		return nil, unreadable(err)
	}
	if t.implied && t.end > now {
		return nil, unreadable(errors.New("it has no intervals"))
	}
	var once []claim
	var misread, unknown error
	for _, in := range t.once {
		matters := t.end > now && (in.until > now || t.cycle > 0)
		for _, p := range in.payloads {
			switch {
			case harmless(p.Type) || in.until == in.from:
			case isLimit(p.Type):
				more, err := e.divide(in, p, conf.Levels, maxClaims-len(once))
				once = append(once, more...)
				if matters {
					misread = cmp.Or(misread, err)
				}
			case matters && unknown == nil:
				unknown = fmt.Errorf("it says %.80s %.80q, which names no highest draw", p.Type, fmt.Sprint(p.Values...))
			}
		}
	}
	all, err := e.expand(once, t, now)
	switch {
	case misread != nil || err != nil:
		return all, unreadable(cmp.Or(misread, err))
	case unknown != nil:
		return all, &Notice{Event: e.ID, Err: unknown}
	}
	return all, nil
}

// onlyInforms reports whether the event asks for nothing but, perhaps, reports.
func (e *Event) onlyInforms(harmless func(string) bool) bool {
	if len(e.Intervals) == 0 {
		asks := slices.ContainsFunc(e.Descriptors, func(d descriptor) bool { return !harmless(normalize(d.Type)) })
		return !asks && len(e.Descriptors)+len(e.Requests) > 0
	}
	return !slices.ContainsFunc(e.Intervals, func(in listedInterval) bool {
		return slices.ContainsFunc(in.Payloads, func(p values) bool { return !harmless(p.Type) })
	})
}

// divide gives each value of a payload an equal part of its interval. It returns the readable ones, and
// the first error.
func (e *Event) divide(in interval, p values, levels []int64, room int) (claims []claim, first error) {
	if len(p.Values) == 0 || (len(p.Values) > 1 && in.until == never) || len(p.Values) > room {
		return nil, fmt.Errorf("%s has %d values", p.Type, len(p.Values))
	}
	kind, rank := p.Type, uint64(math.MaxInt64)
	if e.Priority != nil {
		rank = uint64(max(*e.Priority, 0))
	}
	if kind == subscription { // It yields to an import limit of any priority.
		kind, rank = importLimit, rank+1<<63
	}
	cut := func(k int) workload.Instant {
		return in.from + workload.Instant(workload.MulDiv(int64(in.until-in.from), int64(k), int64(len(p.Values)), workload.Down))
	}
	for k, value := range p.Values {
		watts, label, err := e.watts(p.Type, value, levels)
		first = cmp.Or(first, err)
		if err == nil {
			claims = append(claims, claim{from: cut(k), until: cut(k + 1), watts: watts, label: label, kind: kind, rank: rank})
		}
	}
	return claims, first
}

// expand repeats the claims of an event's first round up to the horizon, and ends them with the event.
func (e *Event) expand(once []claim, t timeline, now workload.Instant) (all []claim, err error) {
	first := t.once[0].from
	switch {
	case len(once) == 0:
		return nil, nil
	case t.cycle == 0 || first+t.cycle >= t.end:
		return e.newRound(once, 0, 0, t.end), nil
	case isConstant(once, first, first+t.cycle):
		whole := once[0]
		whole.until = t.end
		return e.newRound([]claim{whole}, 0, 0, t.end), nil
	}
	back := min(Horizon/t.cycle+1, maxPastRounds, workload.Instant(maxClaims/len(once)))
	limit := int(back)*len(once) + maxClaims
	for n := max((now-first)/t.cycle-back, 0); first+n*t.cycle < min(t.end, now+Horizon); n++ {
		if len(all) > limit {
			return all, fmt.Errorf("it repeats into more than %d intervals", maxClaims)
		}
		all = append(all, e.newRound(once, int64(n)+1, n*t.cycle, t.end)...)
	}
	return all, nil
}

// isConstant reports whether claims say the same from one instant to another, without a gap.
func isConstant(claims []claim, from, until workload.Instant) bool {
	for _, c := range claims {
		if c.from != from || c.label != claims[0].label {
			return false
		}
		from = c.until
	}
	return from == until
}

// newRound returns the claims of one round, which lies shift after the first.
func (e *Event) newRound(once []claim, number int64, shift, end workload.Instant) (claims []claim) {
	r := &round{event: e, number: number, from: never}
	for _, c := range once {
		c.from, c.until, c.round = c.from+shift, min(c.until+shift, end), r
		if c.from >= c.until {
			continue
		}
		claims = append(claims, c)
		if c.watts != unbound {
			r.from, r.until = min(r.from, c.from), max(r.until, c.until)
		}
	}
	return claims
}
