package openadr

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

const (
	// Horizon is how far ahead limits are listed, so that nodes know them even if they are cut off later.
	// It is also how far back limits and reports count.
	Horizon = 48 * workload.HourMillis
	maxID   = 256 // The specification allows half as much.
)

// Limit is the highest draw that one event allows for a while.
type Limit struct {
	Event       string
	From, Until workload.Instant // A zero From means at once, and a zero Until means for ever.
	Watts       int64
	Why         string
	// Whole describes the event, or this round of a repeating one. Its Signal is not set.
	Whole config.Event
}

// Notice tells of something that an event asks for and does not get.
type Notice struct {
	Event string
	Err   error
	// Unreadable says that limits of the event may be missing.
	Unreadable bool
}

// Limits lists the limits within the horizon before and after an instant, in the order of their starts.
//
// Limits of different payload types hold side by side. Within one type the higher priority wins, and then
// the lower limit. The limits of one event never overlap.
func Limits(events []Event, conf *config.OpenADR, now workload.Instant) (limits []Limit, notices []Notice) {
	byKind := map[string][]claim{}
	for i := range events {
		if !events[i].concerns(conf) {
			continue
		}
		claims, notice := events[i].claims(conf, now)
		if notice != nil {
			notices = append(notices, *notice)
		}
		for _, c := range claims {
			byKind[c.kind] = append(byKind[c.kind], c)
		}
	}
	// The final sort makes the order of both maps irrelevant.
	byEvent := map[string][]claim{}
	for _, claims := range byKind {
		for _, c := range winners(claims) {
			c.rank = 0
			byEvent[c.round.event.ID] = append(byEvent[c.round.event.ID], c)
		}
	}
	for _, claims := range byEvent {
		for _, c := range winners(claims) {
			if c.watts != unbound && c.until > now-Horizon && c.from < now+Horizon {
				limits = append(limits, c.limit(conf.Program))
			}
		}
	}
	slices.SortFunc(limits, func(a, b Limit) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Event, b.Event)) })
	return limits, notices
}

func (c claim) limit(program string) Limit {
	end := func(at workload.Instant) workload.Instant {
		if at >= year9999 {
			return 0
		}
		return at
	}
	e := c.round.event
	whole := config.Event{ID: e.ID, From: c.round.from, Until: end(c.round.until), Created: instantOrZero(e.Created), Modified: e.ModifiedAt()}
	if c.round.number > 0 {
		whole.ID = fmt.Sprintf("%s#%d", e.ID, c.round.number)
	}
	return Limit{Event: e.ID, From: c.from, Until: end(c.until), Watts: c.watts, Why: c.why(program), Whole: whole}
}

// winners picks the claim that applies at each time. It joins equal adjacent claims of one round.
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
			return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.watts, b.watts), cmp.Compare(a.round.event.ID, b.round.event.ID), cmp.Compare(a.label, b.label))
		})
		best.from, best.until = from, edges[i]
		if n := len(out); n > 0 && out[n-1].until == from && out[n-1].round == best.round && out[n-1].label == best.label {
			out[n-1].until = best.until
		} else {
			out = append(out, best)
		}
	}
	return out
}

func (c claim) why(program string) string {
	e, name := c.round.event, ""
	if e.Name != "" {
		name = fmt.Sprintf(" (%.80s)", e.Name)
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, fmt.Sprintf("OpenADR event %.128s%s of program %s: %s", e.ID, name, program, c.label))
}
