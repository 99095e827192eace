package config

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

var dayNames = [7]string{"mon", "tue", "wed", "thu", "fri", "sat", "sun"}

var monthNames = [12]string{"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"}

var ordinals = [5]string{"first", "second", "third", "fourth", "last"}

const everyWeek Weekdays = 1<<7 - 1

// ParseWeekdays reads "mon-fri", "sat,sun", "fri-mon", "first-tue".
func ParseWeekdays(s string) (Weekdays, error) {
	var set Weekdays
	for part := range strings.SplitSeq(s, ",") {
		nth, day, _ := strings.Cut(strings.TrimSpace(part), "-")
		if n, d := slices.Index(ordinals[:], nth), slices.Index(dayNames[:], day); n >= 0 && d >= 0 {
			set |= 1 << (7*(n+1) + d)
			continue
		}
		days, ok := parseRanges(part, dayNames[:])
		if !ok {
			return 0, bad("days %q are not weekdays such as mon-fri or sat,sun, or days of the month such as first-tue or last-fri", s)
		}
		set |= Weekdays(days)
	}
	return set, nil
}

// ParseMonths reads "jun-sep", "jan,jul", "nov-mar".
func ParseMonths(s string) (Months, error) {
	months, ok := parseRanges(s, monthNames[:])
	if !ok {
		return 0, bad("months %q are not months such as jun-sep or jan,jul", s)
	}
	return Months(months), nil
}

// parseRanges reads names and ranges of them as bits. A range may wrap around.
func parseRanges(s string, names []string) (set uint, ok bool) {
	for part := range strings.SplitSeq(s, ",") {
		first, last, ranged := strings.Cut(strings.TrimSpace(part), "-")
		if !ranged {
			last = first
		}
		a, b := slices.Index(names, first), slices.Index(names, last)
		if a < 0 || b < 0 {
			return 0, false
		}
		for set |= 1 << a; a != b; set |= 1 << a {
			a = (a + 1) % len(names)
		}
	}
	return set, true
}

func showRanges(set uint, names []string) string {
	var parts []string
	for i := 0; i < len(names); i++ {
		if set&(1<<i) == 0 {
			continue
		}
		j := i
		for j < len(names)-1 && set&(1<<(j+1)) != 0 {
			j++
		}
		switch {
		case j == i:
			parts = append(parts, names[i])
		default:
			parts = append(parts, names[i]+"-"+names[j])
		}
		i = j
	}
	return strings.Join(parts, ",")
}

// Has reports whether the set holds a day of every week; 0 is Monday.
func (d Weekdays) Has(day int) bool { return d == 0 || d&(1<<day) != 0 }

func (d Weekdays) on(day civilDate) bool {
	if d <= everyWeek {
		return d.Has(day.weekday())
	}
	weeks := d >> day.weekday()
	nth := (day.Day()-1)/7 + 1
	return weeks&1 != 0 || nth < len(ordinals) && weeks>>(7*nth)&1 != 0 || day.AddDate(0, 0, 7).Month() != day.Month() && weeks>>(7*len(ordinals))&1 != 0
}

// Since is the version of the log that can hold the set.
func (d Weekdays) Since() int {
	if d > everyWeek {
		return 11
	}
	return 0
}

func (d Weekdays) String() string {
	parts := []string{showRanges(uint(d&everyWeek), dayNames[:])}
	for bit := 7; bit < 7*(len(ordinals)+1); bit++ {
		if d>>bit&1 != 0 {
			parts = append(parts, ordinals[bit/7-1]+"-"+dayNames[bit%7])
		}
	}
	return strings.TrimPrefix(strings.Join(parts, ","), ",")
}

// Has reports whether the set holds a month.
func (m Months) Has(month time.Month) bool { return m == 0 || m&(1<<(month-1)) != 0 }

func (m Months) String() string { return showRanges(uint(m), monthNames[:]) }

// maxParts bounds the parts of one day: a quarter of an hour on, a quarter off.
const maxParts = 48

// ParseHours reads "17:00-21:00", "23:00-07:00", "00:00-24:00", and several with commas between.
func ParseHours(s string) (Hours, error) {
	var all []Hours
	for part := range strings.SplitSeq(s, ",") {
		h, err := parsePart(strings.TrimSpace(part))
		if err != nil {
			return Hours{}, err
		}
		if all = append(all, h); len(all) > maxParts {
			return Hours{}, bad("hours have more than %d parts", maxParts)
		}
	}
	if len(all) > 1 {
		all[0].More = all[1:]
	}
	return all[0], nil
}

// parts yields the first minute of each part and the one after its last, which may lie past 1440.
func (h *Hours) parts(yield func(from, to int) bool) {
	for i := 0; h != nil && i <= len(h.More); i++ {
		part := h
		if i > 0 {
			part = &h.More[i-1]
		}
		to := part.To
		if to <= part.From {
			to += 1440
		}
		if !yield(part.From, to) {
			return
		}
	}
}

// has reports whether the hours cover a minute, counted from the midnight before they begin. No
// hours are the whole day.
func (h *Hours) has(minute int) bool {
	for from, to := range h.parts {
		if minute >= from && minute < to {
			return true
		}
	}
	return h == nil && minute < 1440
}

func parsePart(s string) (Hours, error) {
	from, to, ok := strings.Cut(s, "-")
	a, okA := clockMinutes(strings.TrimSpace(from))
	b, okB := clockMinutes(strings.TrimSpace(to))
	if !ok || !okA || !okB || a == 1440 || a == b {
		return Hours{}, bad("hours %q are not a part of the day such as 23:00-07:00; leave them out for the whole day", s)
	}
	if b == 0 {
		b = 1440
	}
	return Hours{From: a, To: b}, nil
}

func clockMinutes(s string) (int, bool) {
	if len(s) != 5 || s[2] != ':' {
		return 0, false
	}
	for _, i := range []int{0, 1, 3, 4} {
		if s[i] < '0' || s[i] > '9' {
			return 0, false
		}
	}
	h, m := int(s[0]-'0')*10+int(s[1]-'0'), int(s[3]-'0')*10+int(s[4]-'0')
	return h*60 + m, m < 60 && (h < 24 || h == 24 && m == 0)
}

func (h Hours) String() string {
	text := fmt.Sprintf("%02d:%02d-%02d:%02d", h.From/60, h.From%60, h.To/60, h.To%60)
	for _, more := range h.More {
		text += "," + more.String()
	}
	return text
}
