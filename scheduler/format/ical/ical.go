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

	"github.com/sluice-project/sluice/scheduler/model/config"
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

	dateLayout = "20060102"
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
		return nil, workload.Errorf(workload.Invalid, "is not a complete iCalendar file: it must start with BEGIN:VCALENDAR and end with END:VCALENDAR")
	}
	cal, err := ics.ParseCalendar(bytes.NewReader(data))
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "is not an iCalendar file: %.200s", err)
	}
	r := newReader(cal, zone, first, last)
	for _, visit := range []func(*ics.ComponentBase) error{r.noteMoved, r.event} {
		for i, e := range cal.Events() {
			if err := visit(&e.ComponentBase); err != nil {
				return nil, workload.Errorf(workload.Invalid, "event %d (%.60q): %.200s", i+1, text(&e.ComponentBase, ics.ComponentPropertySummary), err)
			}
		}
	}
	slices.SortStableFunc(r.out, func(a, b Entry) int { return cmp.Compare(a.Day, b.Day) })
	return slices.CompactFunc(r.out, func(a, b Entry) bool { return a.Day == b.Day }), nil
}

type reader struct {
	zone        *time.Location
	first, last string
	begin, end  time.Time           // They enclose the days in every zone.
	moved       map[string][]moment // For each UID, it lists the occurrences that a separate event replaces.
	zoneIDs     []string            // They are in the order of the file.
	definitions map[string]*ics.VTimezone
	zones       map[string]*time.Location
	home        []*time.Location // It caches homeZones.
	steps       int
	out         []Entry
}

func newReader(cal *ics.Calendar, zone *time.Location, first, last config.Date) *reader {
	begin, _ := time.Parse(time.DateOnly, string(first))
	end, _ := time.Parse(time.DateOnly, string(last))
	r := &reader{zone: zone, first: string(first), last: string(last), begin: begin.AddDate(0, 0, -2), end: end.AddDate(0, 0, 2),
		moved: map[string][]moment{}, definitions: map[string]*ics.VTimezone{}, zones: map[string]*time.Location{}}
	for _, definition := range cal.Timezones() {
		id := text(&definition.ComponentBase, "TZID")
		r.zoneIDs, r.definitions[id] = append(r.zoneIDs, id), definition
	}
	return r
}

func text(e *ics.ComponentBase, name ics.ComponentProperty) string {
	if p := e.GetProperty(name); p != nil {
		return strings.TrimSpace(p.Value)
	}
	return ""
}

// moment is a date or a time of the file.
type moment struct {
	time.Time
	whole bool // It is a date, held as midnight of UTC.
	utc   bool // It is a time that was written in UTC.
}

// parseMoments reads a list of dates and times. Times that do not end in Z are those of the zone.
func parseMoments(text string, zone *time.Location) (list []moment, err error) {
	for value := range strings.SplitSeq(strings.TrimSpace(text), ",") {
		m := moment{whole: len(value) == len(dateLayout), utc: strings.HasSuffix(value, "Z")}
		layout, in := dateLayout+"T150405", zone
		switch {
		case m.whole:
			layout, in = dateLayout, time.UTC
		case m.utc:
			layout, in = layout+"Z", time.UTC
		}
		if m.Time, err = time.ParseInLocation(layout, value, in); err != nil {
			return nil, fmt.Errorf("%q is no date or time such as 20261224 or 20261224T170000", value)
		}
		list = append(list, m)
	}
	return list, nil
}

// times reads all values of a property. Times without a zone are those of the site.
func (r *reader) times(e *ics.ComponentBase, name ics.ComponentProperty) (list []moment, err error) {
	for _, p := range e.GetProperties(name) {
		zone := r.zone
		if id := p.ICalParameters["TZID"]; len(id) > 0 {
			if zone, err = r.location(strings.Join(id, ",")); err != nil { // The library splits a name at its commas.
				return nil, fmt.Errorf("%s: %w", name, err)
			}
		}
		more, err := parseMoments(p.Value, zone)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		list = append(list, more...)
	}
	return list, nil
}

// bounds reads DTSTART or DTEND. Outlook may write a whole day as the time from midnight to midnight.
func (r *reader) bounds(e *ics.ComponentBase, name ics.ComponentProperty) ([]moment, error) {
	list, err := r.times(e, name)
	if len(list) == 1 && strings.EqualFold(text(e, "X-MICROSOFT-CDO-ALLDAYEVENT"), "TRUE") {
		list[0] = moment{Time: r.dayOf(list[0]), whole: true}
	}
	return list, err
}

func (r *reader) noteMoved(e *ics.ComponentBase) error {
	if p := e.GetProperty("RECURRENCE-ID"); p != nil && p.ICalParameters["RANGE"] != nil {
		return errors.New("RECURRENCE-ID with RANGE is not read: export the series as two")
	}
	was, err := r.times(e, "RECURRENCE-ID")
	uid := text(e, ics.ComponentPropertyUniqueId)
	r.moved[uid] = append(r.moved[uid], was...)
	return err
}

// outside reports whether an event's dates alone show that it misses the days. Its faults then do not matter.
func (r *reader) outside(e *ics.ComponentBase) bool {
	date := func(text string) (time.Time, bool) {
		t, err := time.Parse(dateLayout, text[:min(len(text), len(dateLayout))])
		return t, err == nil
	}
	start, known := date(text(e, ics.ComponentPropertyDtStart))
	if !known || e.GetProperty("RDATE") != nil {
		return false
	}
	end, known := date(cmp.Or(text(e, ics.ComponentPropertyDtEnd), text(e, ics.ComponentPropertyDtStart)))
	once := known && e.GetProperty(ics.ComponentPropertyRrule) == nil && e.GetProperty("DURATION") == nil
	return start.After(r.end) || (once && start.Before(r.begin) && end.Before(r.begin))
}

func (r *reader) event(e *ics.ComponentBase) error {
	if strings.EqualFold(text(e, ics.ComponentPropertyStatus), "CANCELLED") || r.outside(e) {
		return nil
	}
	starts, err := r.bounds(e, ics.ComponentPropertyDtStart)
	if err != nil || len(starts) != 1 {
		return cmp.Or(err, errors.New("needs one DTSTART"))
	}
	start := starts[0]
	length, err := r.length(e, start)
	if err != nil {
		return err
	}
	more, errMore := r.times(e, "RDATE")
	skipped, errSkipped := r.times(e, "EXDATE")
	repeated, errRule := r.repetitions(e, start, r.end)
	if err := cmp.Or(errMore, errSkipped, errRule); err != nil {
		return err
	}
	if e.GetProperty("RECURRENCE-ID") == nil {
		skipped = append(skipped, r.moved[text(e, ics.ComponentPropertyUniqueId)]...)
	}
	if err := r.step(len(skipped)); err != nil {
		return err
	}
	occurrences := []time.Time{start.Time}
	for _, m := range more {
		occurrences = append(occurrences, r.inSeries(m, start))
	}
	for _, t := range r.without(skipped, append(occurrences, repeated...), start) {
		if err := r.add(t, t.Add(length), start.whole, text(e, ics.ComponentPropertySummary)); err != nil {
			return err
		}
	}
	return nil
}

// inSeries converts a moment to the kind of a series' start. A date takes the start's time of day.
func (r *reader) inSeries(m, start moment) time.Time {
	switch {
	case start.whole:
		return r.dayOf(m)
	case m.whole:
		return time.Date(m.Year(), m.Month(), m.Day(), start.Hour(), start.Minute(), start.Second(), 0, start.Location())
	}
	return m.Time
}

// without returns the occurrences of a series that are not skipped, each once. A date skips its whole day.
// So does a midnight at which nothing occurs, which is how Exchange may name a day.
func (r *reader) without(skipped []moment, occurrences []time.Time, start moment) []time.Time {
	open := map[int64]bool{}
	for _, t := range occurrences {
		open[t.Unix()] = true
	}
	zone := start.Location()
	if start.utc {
		zone = r.zone
	}
	skippedDays := map[time.Time]bool{}
	for _, m := range skipped {
		_, occurs := open[m.Unix()]
		switch {
		case m.whole || start.whole:
			skippedDays[r.dayOf(m)] = true
		case occurs:
			open[m.Unix()] = false
		case isMidnight(m.In(zone)):
			skippedDays[dateOf(m.In(zone))] = true
		}
	}
	return slices.DeleteFunc(occurrences, func(t time.Time) bool {
		stays := open[t.Unix()] && !skippedDays[dateOf(t.In(zone))]
		open[t.Unix()] = false // The rule repeats the first occurrence.
		return !stays
	})
}

var duration = pattern.New(`^\+?P(?:(\d{1,3})W)?(?:(\d{1,4})D)?(?:T(?:(\d{1,5})H)?(?:(\d{1,6})M)?(?:(\d{1,7})S)?)?$`)

func (r *reader) length(e *ics.ComponentBase, start moment) (length time.Duration, err error) {
	ends, err := r.bounds(e, ics.ComponentPropertyDtEnd)
	switch lasts := text(e, "DURATION"); {
	case err != nil:
		return 0, err
	case len(ends) > 0 && ends[0].whole != start.whole:
		return 0, errors.New("DTSTART and DTEND must both be dates, or both times")
	case len(ends) > 0:
		length = ends[0].Sub(start.Time)
	case lasts != "":
		parts := duration.FindStringSubmatch(lasts)
		if parts == nil {
			return 0, fmt.Errorf("DURATION: %q is not a duration such as PT2H", lasts)
		}
		for i, unit := range []time.Duration{7 * 24 * time.Hour, 24 * time.Hour, time.Hour, time.Minute, time.Second} {
			n, _ := strconv.Atoi(parts[i+1])
			length += time.Duration(n) * unit
		}
	}
	if start.whole && length == 0 { // Some publishers give a whole day the same start and end.
		length = 24 * time.Hour
	}
	return length, nil
}

// repetitions lists the times that the rules of a component give, up to an end.
func (r *reader) repetitions(e *ics.ComponentBase, start moment, end time.Time) ([]time.Time, error) {
	if e.GetProperty("EXRULE") != nil {
		return nil, errors.New("EXRULE is not read: list the days in EXDATE")
	}
	var out []time.Time
	for _, p := range e.GetProperties(ics.ComponentPropertyRrule) {
		option, err := parseRule(p.Value, start.Time)
		if err != nil {
			return nil, err
		}
		// The loop below ends the rule, so that the library ends only a rule that has no further day.
		count, until := option.Count, end
		if last, ends := r.until(p.Value, start); ends && last.Before(end) {
			until = last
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

var ruleEnd = pattern.New(`UNTIL=([0-9TZ]+)`)

// until returns the last time that a valid rule allows. A date includes its whole day.
func (r *reader) until(rule string, start moment) (last time.Time, ends bool) {
	found := ruleEnd.FindStringSubmatch(rule)
	if found == nil {
		return last, false
	}
	list, err := parseMoments(found[1], start.Location())
	if err != nil {
		return last, false
	}
	switch m := list[0]; {
	case start.whole:
		return r.dayOf(m), true
	case m.whole:
		return time.Date(m.Year(), m.Month(), m.Day(), 23, 59, 59, 0, start.Location()), true
	default:
		return m.Time, true
	}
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
	empty := !until.After(from)
	if empty {
		until = from.Add(time.Second)
	}
	if !whole { // Convert to the site's wall clock.
		from, until = wallClock(from.In(r.zone)).Truncate(time.Minute), wallClock(until.In(r.zone).Add(time.Minute-1)).Truncate(time.Minute)
	}
	day := func(t time.Time) string { return t.Format(time.DateOnly) }
	if day(until.Add(-1)) < r.first || day(from) > r.last {
		return nil
	}
	if empty {
		return errors.New("does not end after it begins")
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
