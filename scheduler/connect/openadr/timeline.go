package openadr

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

const (
	// atOnce is the start of an event that applies as soon as it is read. never is the end of an endless one.
	atOnce workload.Instant = 0
	never  workload.Instant = math.MaxInt64
	// year9999 is as good as never, and a document can hold no later year.
	year9999 workload.Instant = 253_370_764_800_000
	// openInterval is the length of the intervals in a report whose event leaves them to the client.
	openInterval = 15 * 60_000
)

// interval is an event's interval in absolute time.
type interval struct {
	id          int64
	from, until workload.Instant
	payloads    []values
}

// timeline holds the intervals of an event.
type timeline struct {
	once    []interval
	cycle   workload.Instant // The intervals repeat after this time, unless it is 0.
	end     workload.Instant // The event's own duration may cut intervals short.
	implied bool             // The event lists no intervals, and its reports count them.
}

// at returns the i-th interval, counting on through the repetitions.
func (t timeline) at(i int) (in interval, exists bool) {
	in, round := t.once[i%len(t.once)], workload.Instant(i/len(t.once))
	if round > 0 && (t.cycle == 0 || round > year9999/t.cycle) {
		return in, false
	}
	in.from, in.until = in.from+round*t.cycle, min(in.until+round*t.cycle, t.end)
	if t.implied {
		in.id = int64(i)
	}
	return in, in.from < t.end
}

// overAt reports whether the event is known to have ended by an instant.
func (e *Event) overAt(at workload.Instant) bool {
	t, err := e.timeline(at)
	return err == nil && t.end <= at && (e.malformed == nil || !t.implied)
}

func (e *Event) begunAt(at workload.Instant) bool {
	t, err := e.timeline(at)
	return err == nil && t.once[0].from <= at
}

// timeline converts the intervals to absolute times, by section 7.3 of the user guide of version 3.1.
func (e *Event) timeline(now workload.Instant) (timeline, error) {
	t, listed := timeline{implied: len(e.Intervals) == 0}, e.Intervals
	if t.implied {
		listed = []listedInterval{{Period: e.impliedPeriod()}}
	}
	var next workload.Instant
	for i, in := range listed {
		start := next
		text := in.Period.Start
		if i == 0 && (text == "" || beginningOfTime(text)) {
			if text = cmp.Or(e.Period.Start, text); text == "" {
				return t, errors.New("it has no start")
			}
		}
		if text != "" && !beginningOfTime(text) {
			at, err := parseInstant(text)
			if err != nil {
				return t, fmt.Errorf("its start %.40q is no instant with a zone", text)
			}
			start = min(max(workload.InstantOf(at), atOnce), year9999)
		}
		end, err := addDuration(start, cmp.Or(in.Period.Duration, e.Period.Duration))
		switch {
		case err != nil:
			return t, err
		case start == atOnce && end == start: // This is how an event is cancelled.
		case end == start && start != never && start >= now-Horizon:
			return t, errors.New("an interval lasts no time, which may also mean for good")
		case start == atOnce && end != never:
			return t, errors.New("it begins at once and has a duration, so its end is unknown")
		}
		id, numbered := in.ID.(float64)
		if !numbered {
			id = float64(i)
		}
		t.once = append(t.once, interval{int64(id), start, end, in.Payloads})
		next, t.end = end, max(t.end, end)
	}
	err := e.repeat(&t)
	return t, err
}

// impliedPeriod returns the first interval of an event that lists none. If the event gives it no end,
// its reports cover quarter-hours from its start or creation on.
func (e *Event) impliedPeriod() period {
	start := cmp.Or(instantOrZero(e.Period.Start), instantOrZero(e.Created))
	if end, _ := addDuration(start, e.Period.Duration); end != never || start == 0 {
		return e.Period
	}
	start -= start % openInterval
	return period{start.Time().UTC().Format(time.RFC3339), formatDuration(openInterval)}
}

// repeat lets the intervals fill the event's own duration. Implied intervals go on for as long as the
// reports need them.
func (e *Event) repeat(t *timeline) error {
	first, last := t.once[0].from, t.once[len(t.once)-1].until
	if last <= first {
		return nil
	}
	end, err := addDuration(first, cmp.Or(e.Duration, "PT0S")) // PT0S is the specification's default, and means no duration.
	switch {
	case err != nil:
		return err
	case end != first:
		t.end = end
	case t.implied && last != never:
		t.end = never
		if n := e.intervalsReported(); n < int64(year9999/(last-first)) {
			t.end = first + workload.Instant(n)*(last-first)
		}
	default:
		return nil
	}
	if !slices.ContainsFunc(t.once, func(in interval) bool { return in.until == never }) {
		t.cycle = last - first
	}
	return nil
}

// instantOrZero reads a time stamp that the event can do without.
func instantOrZero(value any) workload.Instant {
	text, _ := value.(string)
	t, err := parseInstant(text)
	if at := workload.InstantOf(t); err == nil && at > 0 && at < year9999 {
		return at
	}
	return 0
}

func formatDuration(length workload.Instant) string {
	return "PT" + strconv.FormatFloat(float64(length)/1000, 'f', -1, 64) + "S"
}

// parseInstant reads RFC 3339, also with a space before the time or an offset without a colon.
func parseInstant(text string) (time.Time, error) {
	text = strings.Replace(text, " ", "T", 1)
	if t, err := time.Parse("2006-01-02T15:04:05Z0700", text); err == nil {
		return t, nil
	}
	return time.Parse(time.RFC3339, text)
}

func beginningOfTime(start string) bool { return strings.HasPrefix(start, "0001-01-01") }

var duration = pattern.New(`^P(?:(\d{1,9})Y)?(?:(\d{1,9})M)?(?:(\d{1,9})W)?(?:(\d{1,9})D)?(?:T(?:(\d{1,9})H)?(?:(\d{1,9})M)?(?:(\d{1,10}(?:\.\d+)?)S)?)?$`)

// addDuration adds an ISO 8601 duration. A century or more, such as P9999Y, means no end. So does a
// missing duration, as in the Linux Foundation's OpenLEADR.
func addDuration(start workload.Instant, text string) (workload.Instant, error) {
	if text == "" || start == never {
		return never, nil
	}
	parts := duration.FindStringSubmatch(text)
	if parts == nil || strings.HasSuffix(text, "P") || strings.HasSuffix(text, "T") {
		return 0, fmt.Errorf("its duration %.40q is not of the form PT1H30M", text)
	}
	var n [7]float64
	for i := range n {
		n[i], _ = strconv.ParseFloat(parts[i+1], 64) // An empty part is 0.
	}
	seconds := ((n[2]*7+n[3])*24+n[4])*3600 + n[5]*60 + n[6]
	if n[0]+n[1]/12+seconds/(365*86400) >= 100 {
		return never, nil
	}
	end := workload.InstantOf(start.Time().UTC().AddDate(int(n[0]), int(n[1]), 0)) + workload.Instant(math.Round(seconds*1000))
	if end >= year9999 {
		return never, nil
	}
	return end, nil
}
