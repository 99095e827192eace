package config

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Day names one or more days in a site's zone: 2026-12-24, 2026-12-24/2027-01-01, 12-24 and
// 12-24/01-01 of every year, or holidays/DE-BB. Hours may follow after a blank.
type Day string

// Days is the union of its entries.
type Days []Day

// maxDays bounds a list of days, because every evaluation of a calendar reads the whole list.
const maxDays = 1000

const holidaysPrefix = "holidays/"

// ParseDay checks an entry of a list of days.
func ParseDay(text string) (Day, error) {
	days, hours, timed := strings.Cut(text, " ")
	if timed {
		h, err := ParseHours(hours)
		if err != nil {
			return "", err
		}
		text = days + " " + h.String()
	}
	if region, ok := strings.CutPrefix(days, holidaysPrefix); ok {
		return Day(text), checkRegion(region)
	}
	first, last := Day(days).bounds()
	unit := "date"
	if len(first) == len("12-24") {
		unit = "monthDay"
	}
	for _, day := range []string{first, last} {
		if _, err := readText(unit, "", day); err != nil {
			return "", bad("%q names no days: write 2026-12-24, 2026-12-24/2027-01-01, 12-24/01-01 for every year, or holidays/DE", text)
		}
	}
	if unit == "date" && first > last {
		return "", bad("%q ends before it begins", text)
	}
	return Day(text), nil
}

// bounds returns the first and the last day, as written.
func (e Day) bounds() (first, last string) {
	days, _, _ := strings.Cut(string(e), " ")
	first, last, ranged := strings.Cut(days, "/")
	if !ranged {
		last = first
	}
	return first, last
}

// hasYear reports whether the entry names its years.
func (e Day) hasYear() bool { first, _ := e.bounds(); return len(first) == len(time.DateOnly) }

// hours returns the entry's own hours, or nil.
func (e Day) hours() *Hours {
	if _, text, timed := strings.Cut(string(e), " "); timed {
		if h, err := ParseHours(text); err == nil {
			return &h
		}
	}
	return nil
}

func (e Day) has(d civilDate) bool {
	first, last := e.bounds()
	switch {
	case len(first) == len(time.DateOnly):
		return d.text >= first && d.text <= last
	case first+"/" == holidaysPrefix:
		return isHoliday(last, d)
	}
	return inYear(first, last, d)
}

func (l Days) has(d civilDate) bool {
	return slices.ContainsFunc(l, func(e Day) bool { return e.has(d) })
}

// inYear reports whether a day lies in an annual range, which may span New Year.
func inYear(start, end string, d civilDate) bool {
	day := d.text[len(d.text)-len("12-24"):]
	if start <= end {
		return day >= start && day <= end
	}
	return day >= start || day <= end
}

// checkExcept checks days that are left out.
func checkExcept(path string, l Days, bad report) {
	if len(l) > maxDays {
		bad(path, "has %d entries, and %d are the most: leave out the past ones", len(l), maxDays)
	}
	for i, e := range l {
		if e.hours() != nil {
			bad(fmt.Sprintf("%s[%d]", path, i), "leaves out whole days: write it without hours")
		}
	}
}

// civilDate is a calendar date without a time zone.
type civilDate struct {
	time.Time // The time is the date's midnight in UTC.
	text      string
}

// civilDateOf returns the local date of t, moved back by a number of days.
func civilDateOf(t time.Time, back int) civilDate {
	y, m, d := t.Date()
	day := time.Date(y, m, d-back, 0, 0, 0, 0, time.UTC)
	text, _, _ := strings.Cut(day.Format(time.RFC3339), "T") // Go has a fast path for this layout alone.
	return civilDate{day, text}
}

// weekday counts from Monday.
func (d civilDate) weekday() int { return (int(d.Weekday()) + 6) % 7 }

// holdsAt calls holds for the local day of t and for the day before, whose hours may reach past
// midnight. The minute counts from the start of the day that is passed.
func holdsAt(t time.Time, holds func(d civilDate, minute int) bool) bool {
	minute := t.Hour()*60 + t.Minute()
	return holds(civilDateOf(t, 0), minute) || holds(civilDateOf(t, 1), minute+1440)
}
