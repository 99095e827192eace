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

// maxDays bounds a list of days: every look at a calendar reads all of it.
const maxDays = 1000

const holidaysOf = "holidays/"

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
	if region, ok := strings.CutPrefix(days, holidaysOf); ok {
		return Day(text), checkRegion(region)
	}
	first, last := Day(days).ends()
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

// ends are the first and the last day, as written.
func (e Day) ends() (first, last string) {
	days, _, _ := strings.Cut(string(e), " ")
	first, last, ranged := strings.Cut(days, "/")
	if !ranged {
		last = first
	}
	return first, last
}

// dated reports whether the entry names its years.
func (e Day) dated() bool { first, _ := e.ends(); return len(first) == len(time.DateOnly) }

// hours are the entry's own; nil where it has none.
func (e Day) hours() *Hours {
	if _, text, timed := strings.Cut(string(e), " "); timed {
		if h, err := ParseHours(text); err == nil {
			return &h
		}
	}
	return nil
}

func (e Day) has(d civil) bool {
	first, last := e.ends()
	switch {
	case len(first) == len(time.DateOnly):
		return d.text >= first && d.text <= last
	case first+"/" == holidaysOf:
		return isHoliday(last, d)
	}
	return inYear(first, last, d)
}

func (l Days) has(d civil) bool { return slices.ContainsFunc(l, func(e Day) bool { return e.has(d) }) }

// inYear reports whether a part of every year holds a day. The part may span new year.
func inYear(start, end string, d civil) bool {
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

// civil is a day of the calendar, in no zone.
type civil struct {
	time.Time // its beginning in UTC
	text      string
}

// civilOf is the local day of a time, or one so many days before.
func civilOf(t time.Time, back int) civil {
	y, m, d := t.Date()
	day := time.Date(y, m, d-back, 0, 0, 0, 0, time.UTC)
	return civil{day, day.Format(time.DateOnly)}
}

// weekday counts from Monday.
func (d civil) weekday() int { return (int(d.Weekday()) + 6) % 7 }

// begun asks about the local day of a time, and about the day before, whose hours may reach
// past midnight. The minute counts from the beginning of the day that is asked about.
func begun(t time.Time, holds func(d civil, minute int) bool) bool {
	minute := t.Hour()*60 + t.Minute()
	return holds(civilOf(t, 0), minute) || holds(civilOf(t, 1), minute+1440)
}

// during reports whether hours that begin on some days cover a local time.
func during(days Weekdays, h *Hours, except Days, t time.Time) bool {
	if days == 0 && except == nil {
		minute := t.Hour()*60 + t.Minute()
		return h.has(minute) || h.has(minute+1440)
	}
	return begun(t, func(d civil, minute int) bool { return h.has(minute) && days.on(d) && !except.has(d) })
}
