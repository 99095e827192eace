package openadr

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
)

// horizon is how far ahead limits are reported, so that nodes know them even if they are cut off later.
const horizon = 48 * workload.HourMillis

// Limit is the highest draw that one event allows for a while.
type Limit struct {
	Event       string
	From, Until workload.Instant // A zero From means at once, and a zero Until means for ever.
	Watts       int64
	Why         string
}

// UnreadableEvent is an event that may bound the site, and cannot be read.
type UnreadableEvent struct {
	Event string
	Err   error
}

// claim is a span with its event and that event's priority.
type claim struct {
	span
	event *Event
	rank  int64
}

// Limits lists the limits that apply now or begin within two days, in order and without overlap.
// Where events overlap, the higher priority wins, and then the lower limit.
func Limits(events []Event, conf *config.OpenADR, now workload.Instant) (limits []Limit, unread []UnreadableEvent) {
	var claims []claim
	for i := range events {
		e := &events[i]
		if !e.concerns(conf) || (e.malformed == nil && !e.has(isLimit) && !e.has(isUnsupported)) {
			continue
		}
		spans, err := e.spans(conf.Levels, now, now+horizon)
		if e.ID == "" {
			err = errors.New("it has no id")
		}
		if err = cmp.Or(e.malformed, err); err != nil {
			unread = append(unread, UnreadableEvent{e.ID, err})
			continue
		}
		rank := int64(math.MaxInt64)
		if e.Priority != nil {
			rank = *e.Priority
		}
		for _, s := range spans {
			if s.from < s.until {
				claims = append(claims, claim{s, e, rank})
			}
		}
	}
	for _, c := range winners(claims) {
		if c.watts == unbound || c.until <= now || c.from >= now+horizon {
			continue
		}
		l := Limit{Event: c.event.ID, From: c.from, Until: c.until, Watts: c.watts, Why: c.why(conf.Program)}
		if l.Until == never {
			l.Until = 0
		}
		limits = append(limits, l)
	}
	return limits, unread
}

// winners picks the claim that applies at each time. It joins equal adjacent claims of one event.
func winners(claims []claim) (out []claim) {
	var edges []workload.Instant
	for _, c := range claims {
		edges = append(edges, c.from, c.until)
	}
	slices.Sort(edges)
	edges = slices.Compact(edges)
	slices.SortFunc(claims, func(a, b claim) int { return cmp.Compare(a.from, b.from) })
	var open []claim
	for i := 1; i < len(edges); i++ {
		from := edges[i-1]
		for ; len(claims) > 0 && claims[0].from <= from; claims = claims[1:] {
			open = append(open, claims[0])
		}
		if open = slices.DeleteFunc(open, func(c claim) bool { return c.until <= from }); len(open) == 0 {
			continue
		}
		best := slices.MinFunc(open, func(a, b claim) int {
			return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.watts, b.watts), cmp.Compare(a.event.ID, b.event.ID), cmp.Compare(a.label, b.label))
		})
		best.from, best.until = from, edges[i]
		if n := len(out); n > 0 && out[n-1].until == from && out[n-1].event == best.event && out[n-1].label == best.label {
			out[n-1].until = best.until
		} else {
			out = append(out, best)
		}
	}
	return out
}

func (c claim) why(program string) string {
	name := ""
	if c.event.Name != "" {
		name = fmt.Sprintf(" (%.80s)", c.event.Name)
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, fmt.Sprintf("OpenADR event %.128s%s of program %s: %s", c.event.ID, name, program, c.label))
}
