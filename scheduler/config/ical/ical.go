// Package ical reads the events of an iCalendar file (RFC 5545) as the days of a policy document.
// Only the command line uses it: a document holds the days themselves, so no server needs the file.
package ical

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	ics "github.com/arran4/golang-ical"
	"github.com/teambition/rrule-go"

	"github.com/sluice-project/sluice/scheduler/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

const (
	// maxEntries is the maximum length of a list of days.
	maxEntries = 1000
	// maxSteps bounds the walk through the repetitions of all events.
	maxSteps = 200_000
	// barrenSteps is the charge for a rule without a further day, which the library seeks until the year 9999.
	barrenSteps = maxSteps / 4
	// maxTimesOfDay and maxRuleBytes bound one rule. The library lists all times of a year before it returns one.
	maxTimesOfDay = 96
	maxRuleBytes  = 2000
)

// Entry is a day, a range of days, or a day with hours, and the event that it comes from.
type Entry struct {
	Day     config.Day
	Summary string
}

var lineEnd = pattern.New(`[ \t]*(\r\n?|\n)`)

// Days lists the events that touch the days from first to last, both of the zone, in order.
func Days(data []byte, zone *time.Location, first, last config.Date) ([]Entry, error) {
	data = lineEnd.Get().ReplaceAll(bytes.TrimSpace(bytes.TrimPrefix(data, []byte("\ufeff"))), []byte("\n"))
	if upper := bytes.ToUpper(data); !bytes.HasPrefix(upper, []byte("BEGIN:VCALENDAR")) || !bytes.HasSuffix(upper, []byte("END:VCALENDAR")) {
		return nil, workload.Errorf(workload.Invalid, "is no whole iCalendar file: it must reach from BEGIN:VCALENDAR to END:VCALENDAR")
	}
	cal, err := ics.ParseCalendar(bytes.NewReader(data))
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "is no iCalendar file: %.200s", err)
	}
	r := reader{zone: zone, first: string(first), last: string(last), moved: map[string][]time.Time{}}
	for _, visit := range []func(*ics.VEvent) error{r.noteMoved, r.event} {
		for i, e := range cal.Events() {
			if err := visit(e); err != nil {
				return nil, workload.Errorf(workload.Invalid, "event %d (%.60q): %.200s", i+1, text(e, ics.ComponentPropertySummary), err)
			}
		}
	}
	slices.SortStableFunc(r.out, func(a, b Entry) int { return cmp.Compare(a.Day, b.Day) })
	return slices.CompactFunc(r.out, func(a, b Entry) bool { return a.Day == b.Day }), nil
}

type reader struct {
	zone        *time.Location
	first, last string
	moved       map[string][]time.Time // For each UID, it lists the occurrences that a separate event replaces.
	steps       int
	out         []Entry
}

func text(e *ics.VEvent, name ics.ComponentProperty) string {
	if p := e.GetProperty(name); p != nil {
		return strings.TrimSpace(p.Value)
	}
	return ""
}

// times reads all values of a property. Whole days are midnights of UTC, and times without a
// zone are those of the site.
func (r *reader) times(e *ics.VEvent, name ics.ComponentProperty) (list []time.Time, wholeDays bool, err error) {
	for _, p := range e.GetProperties(name) {
		zone := r.zone
		if id := p.ICalParameters["TZID"]; len(id) > 0 {
			if zone, err = time.LoadLocation(id[0]); err != nil || id[0] == "Local" {
				return nil, false, fmt.Errorf("%s: the zone %q is no IANA name: export the calendar with times in UTC", name, id[0])
			}
		}
		for value := range strings.SplitSeq(strings.TrimSpace(p.Value), ",") {
			layout, in := "20060102T150405", zone
			if wholeDays = len(value) == len("20060102"); wholeDays {
				layout, in = "20060102", time.UTC
			} else if strings.HasSuffix(value, "Z") {
				layout, in = layout+"Z", time.UTC
			}
			t, err := time.ParseInLocation(layout, value, in)
			if err != nil {
				return nil, false, fmt.Errorf("%s: %q is no date or time such as 20261224 or 20261224T170000", name, value)
			}
			list = append(list, t)
		}
	}
	return list, wholeDays, nil
}

func (r *reader) noteMoved(e *ics.VEvent) error {
	if p := e.GetProperty("RECURRENCE-ID"); p != nil && p.ICalParameters["RANGE"] != nil {
		return errors.New("RECURRENCE-ID with RANGE is not read: export the series as two")
	}
	was, _, err := r.times(e, "RECURRENCE-ID")
	uid := text(e, ics.ComponentPropertyUniqueId)
	r.moved[uid] = append(r.moved[uid], was...)
	return err
}

func (r *reader) event(e *ics.VEvent) error {
	if strings.EqualFold(text(e, ics.ComponentPropertyStatus), "CANCELLED") {
		return nil
	}
	starts, whole, err := r.times(e, ics.ComponentPropertyDtStart)
	if err != nil || len(starts) != 1 {
		return cmp.Or(err, errors.New("needs one DTSTART"))
	}
	length, err := r.length(e, starts[0], whole)
	if err != nil {
		return err
	}
	more, _, errMore := r.times(e, "RDATE")
	skipped, _, errSkipped := r.times(e, "EXDATE")
	repeated, errRule := r.repetitions(e, starts[0])
	if err := cmp.Or(errMore, errSkipped, errRule); err != nil {
		return err
	}
	if e.GetProperty("RECURRENCE-ID") == nil {
		skipped = append(skipped, r.moved[text(e, ics.ComponentPropertyUniqueId)]...)
	}
	if err := r.step(len(skipped)); err != nil {
		return err
	}
	skips := map[int64]bool{}
	for _, t := range skipped {
		skips[t.Unix()] = true
	}
	for _, t := range slices.Concat(starts, more, repeated) {
		if skips[t.Unix()] {
			continue
		}
		skips[t.Unix()] = true // The rule repeats the first occurrence.
		if err := r.add(t, t.Add(length), whole, text(e, ics.ComponentPropertySummary)); err != nil {
			return err
		}
	}
	return nil
}

var duration = pattern.New(`^\+?P(?:(\d{1,3})W)?(?:(\d{1,4})D)?(?:T(?:(\d{1,5})H)?(?:(\d{1,6})M)?(?:(\d{1,7})S)?)?$`)

func (r *reader) length(e *ics.VEvent, start time.Time, whole bool) (length time.Duration, err error) {
	ends, endsWhole, err := r.times(e, ics.ComponentPropertyDtEnd)
	switch lasts := text(e, "DURATION"); {
	case err != nil:
		return 0, err
	case len(ends) > 0 && endsWhole != whole:
		return 0, errors.New("DTSTART and DTEND must both be dates, or both times")
	case len(ends) > 0:
		length = ends[0].Sub(start)
	case lasts != "":
		parts := duration.FindStringSubmatch(lasts)
		if parts == nil {
			return 0, fmt.Errorf("DURATION: %q is no duration such as PT2H", lasts)
		}
		for i, unit := range []time.Duration{7 * 24 * time.Hour, 24 * time.Hour, time.Hour, time.Minute, time.Second} {
			n, _ := strconv.Atoi(parts[i+1])
			length += time.Duration(n) * unit
		}
	}
	if whole && length == 0 { // Some publishers give a whole day the same start and end.
		length = 24 * time.Hour
	}
	if length <= 0 {
		return 0, errors.New("does not end after it begins")
	}
	return length, nil
}

func (r *reader) repetitions(e *ics.VEvent, start time.Time) ([]time.Time, error) {
	if e.GetProperty("EXRULE") != nil {
		return nil, errors.New("EXRULE is not read: list the days in EXDATE")
	}
	end, _ := time.Parse(time.DateOnly, r.last)
	end = end.AddDate(0, 0, 2)
	var out []time.Time
	for _, p := range e.GetProperties(ics.ComponentPropertyRrule) {
		option, err := parseRule(p.Value, start)
		if err != nil {
			return nil, err
		}
		// The loop below ends the rule, so that the library ends only a rule that has no further day.
		count, until := option.Count, end
		if !option.Until.IsZero() && option.Until.Before(end) {
			until = option.Until
		}
		option.Count, option.Until = 0, time.Date(9999, time.December, 31, 0, 0, 0, 0, time.UTC)
		rule, err := rrule.NewRRule(*option)
		if err != nil {
			return nil, fmt.Errorf("RRULE: %w", err)
		}
		next := rule.Iterator()
		for n := 0; count <= 0 || n < count; n++ {
			t, more := next()
			if !more {
				r.steps += barrenSteps
			}
			if err := r.step(1); err != nil {
				return nil, err
			}
			if !more || t.After(until) {
				break
			}
			out = append(out, t)
		}
	}
	return out, nil
}

func parseRule(text string, start time.Time) (*rrule.ROption, error) {
	if len(text) > maxRuleBytes {
		return nil, fmt.Errorf("RRULE is longer than %d bytes", maxRuleBytes)
	}
	option, err := rrule.StrToROptionInLocation(text, start.Location())
	switch {
	case err != nil:
		return nil, fmt.Errorf("RRULE: %w", err)
	case option.Freq > rrule.DAILY:
		return nil, errors.New("RRULE repeats more often than daily: write such hours as a window")
	case max(len(option.Byhour), 1)*max(len(option.Byminute), 1)*max(len(option.Bysecond), 1) > maxTimesOfDay:
		return nil, fmt.Errorf("RRULE repeats more than %d times a day: write such hours as a window", maxTimesOfDay)
	}
	option.Dtstart = start
	return option, nil
}

// step counts work on repetitions, and refuses a file that needs too much.
func (r *reader) step(n int) error {
	r.steps += n
	if r.steps > maxSteps {
		return fmt.Errorf("the events repeat more than %d times, or by rules that name no day", maxSteps)
	}
	return nil
}

// add enters one occurrence. Its hours are rounded outwards to the minute.
func (r *reader) add(from, until time.Time, whole bool, summary string) error {
	if !whole { // Convert to the site's wall clock.
		from, until = wallClock(from.In(r.zone)).Truncate(time.Minute), wallClock(until.In(r.zone).Add(time.Minute-1)).Truncate(time.Minute)
	}
	day := func(t time.Time) string { return t.Format(time.DateOnly) }
	if day(until.Add(-1)) < r.first || day(from) > r.last {
		return nil
	}
	for from.Before(until) {
		midnight := time.Date(from.Year(), from.Month(), from.Day(), 0, 0, 0, 0, time.UTC)
		entry, next := day(from), until
		switch days := int(until.Sub(from) / (24 * time.Hour)); {
		case days == 0:
			entry += from.Format(" 15:04") + until.Format("-15:04")
		case from.After(midnight):
			entry, next = entry+from.Format(" 15:04")+"-24:00", midnight.AddDate(0, 0, 1)
		default:
			next = from.AddDate(0, 0, days)
			if days > 1 {
				entry += "/" + day(next.Add(-1))
			}
		}
		parsed, err := config.ParseDay(entry)
		if err != nil {
			return err
		}
		r.out, from = append(r.out, Entry{parsed, summary}), next
		if len(r.out) > maxEntries {
			return fmt.Errorf("the file has more than %d entries in these days: ask for fewer", maxEntries)
		}
	}
	return nil
}

func wallClock(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}
