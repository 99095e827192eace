package slurm

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// hoursOfDay are words for a time of day.
var hoursOfDay = map[string]int{"midnight": 0, "noon": 12, "elevenses": 11, "fika": 15, "teatime": 16}

var beginUnits = map[string]time.Duration{"": time.Second, "second": time.Second, "minute": time.Minute, "hour": time.Hour, "day": 24 * time.Hour, "week": 7 * 24 * time.Hour}

const century = 100 * 365 * 24 * time.Hour

// parseBegin reads --begin: now+2hours, 16:00, tomorrow, 2026-11-20T08:00. A time
// of day that has passed is tomorrow's, and a day without a year that has passed is next
// year's.
func parseBegin(text string, now time.Time) (time.Time, error) {
	if t, ok := parseMoment(text, now, false); ok {
		return t, nil
	}
	return time.Time{}, fmt.Errorf("%q is not a time to begin: write now+2hours, 16:00, tomorrow or 2026-11-20T08:00", text)
}

// parseMoment reads a time in all forms that Slurm's tools take. Where text leaves the day
// or the year open, it is the last one in the past, else the next one.
func parseMoment(text string, now time.Time, past bool) (time.Time, bool) {
	s := strings.ToLower(strings.TrimSpace(text))
	if rest, ok := strings.CutPrefix(s, "now"); ok {
		return addCount(now, strings.TrimSpace(rest))
	}
	if count, ok := strings.CutPrefix(s, "uts"); ok { // seconds of Unix
		n, err := strconv.ParseInt(count, 10, 64)
		return time.Unix(n, 0).In(now.Location()), err == nil && n >= 1_000_000 && n < 1<<40
	}
	m := moment{hour: -1}
	if !m.read(s, now) {
		return time.Time{}, false
	}
	dated, year := m.month > 0, m.year
	if !dated {
		_, month, day := now.Date()
		m.month, m.day = int(month), day
	}
	if m.year == 0 {
		year = now.Year()
	}
	at := func(year, days int) time.Time {
		return time.Date(year, time.Month(m.month), m.day+days, max(m.hour, 0), m.minute, m.second, 0, now.Location())
	}
	t := at(year, 0)
	if dated && (t.Day() != m.day || int(t.Month()) != m.month) {
		return time.Time{}, false // there is no such day
	}
	switch {
	case !dated && past && t.After(now):
		t = at(year, -1)
	case !dated && !past && t.Before(now):
		t = at(year, 1)
	case dated && m.year == 0 && past && t.After(now):
		t = at(year-1, 0)
	case dated && m.year == 0 && !past && t.Before(now):
		t = at(year+1, 0)
	}
	return t, true
}

// addCount reads what stands behind now: nothing, +2hours, -3days.
func addCount(now time.Time, text string) (time.Time, bool) {
	if text == "" {
		return now, true
	}
	sign := map[byte]time.Duration{'+': 1, '-': -1}[text[0]]
	count := strings.TrimSpace(text[1:])
	digits := strings.TrimRight(count, "abcdefghijklmnopqrstuvwxyz ")
	unit, known := beginUnits[strings.TrimSuffix(strings.TrimSpace(count[len(digits):]), "s")]
	n, err := strconv.ParseUint(digits, 10, 63)
	if sign == 0 || err != nil || !known || n >= uint64(century/unit) {
		return time.Time{}, false
	}
	return now.Add(sign * time.Duration(n) * unit), true
}

// moment is what a text says of a time.
type moment struct {
	year, month, day     int // without a year, without a date: 0
	hour, minute, second int // without a time of day: hour -1
}

// read takes dates and times of day in any order. Between them stand blanks, T or a minus.
func (m *moment) read(s string, now time.Time) bool {
	for {
		if s = strings.TrimLeft(s, " \t-"); s == "" {
			return m.hour >= 0 || m.month > 0
		}
		word := s[:len(s)-len(strings.TrimLeft(s, "abcdefghijklmnopqrstuvwxyz"))]
		if hour, named := hoursOfDay[word]; named {
			m.hour, m.minute, m.second = hour, 0, 0
		} else if word == "today" || word == "tomorrow" {
			t := now
			if word == "tomorrow" {
				t = now.AddDate(0, 0, 1)
			}
			year, month, day := t.Date()
			m.year, m.month, m.day = year, int(month), day
		} else if word != "" && word != "t" {
			return false
		}
		if word != "" {
			s = s[len(word):]
			continue
		}
		rest, ok := m.readClock(s)
		if !ok {
			rest, ok = m.readDate(s)
		}
		if !ok {
			return false
		}
		s = rest
	}
}

// upTo reads a number of that many digits at most; none is -1.
func upTo(s string, most int) (n int, rest string) {
	for i := 0; i <= len(s); i++ {
		if i == len(s) || i == most || s[i] < '0' || s[i] > '9' {
			if i == 0 {
				return -1, s
			}
			return n, s[i:]
		}
		n = n*10 + int(s[i]-'0')
	}
	return n, ""
}

// readClock takes 8:15, 08:15:30, 8:15pm and 8pm.
func (m *moment) readClock(s string) (rest string, ok bool) {
	hour, s := upTo(s, 2)
	minute, second, colon := 0, 0, false
	if s, colon = strings.CutPrefix(s, ":"); colon {
		digits := len(s)
		if minute, s = upTo(s, 2); digits-len(s) != 2 {
			return "", false
		}
		if after, more := strings.CutPrefix(s, ":"); more {
			if second, s = upTo(after, 2); len(after)-len(s) != 2 {
				return "", false
			}
		}
	}
	half := strings.TrimLeft(s, " ")
	am, pm := strings.HasPrefix(half, "am"), strings.HasPrefix(half, "pm")
	if am || pm {
		if hour < 1 || hour > 12 {
			return "", false
		}
		hour %= 12
		if s = half[2:]; pm {
			hour += 12
		}
	}
	if !colon && !am && !pm || hour < 0 || hour > 23 || minute > 59 || second > 59 {
		return "", false
	}
	m.hour, m.minute, m.second = hour, minute, second
	return s, true
}

// readDate takes 2026-11-20, 11/20, 11/20/26, 11.20.26, 1120 and 112026.
func (m *moment) readDate(s string) (rest string, ok bool) {
	if len(s) > 7 && s[4] == '-' && (s[6] == '-' || s[7] == '-') {
		m.year, s = upTo(s, 4)
		m.month, s = upTo(s[1:], 2)
		s, ok = strings.CutPrefix(s, "-")
		m.day, s = upTo(s, 2)
		return s, ok && m.year > 0 && m.month >= 1 && m.month <= 12 && m.day >= 1
	}
	between := func(s string) string {
		if s != "" && (s[0] == '/' || s[0] == '.') {
			return s[1:]
		}
		return s
	}
	m.month, s = upTo(s, 2)
	m.day, s = upTo(between(s), 2)
	if s = between(s); s != "" && s[0] >= '0' && s[0] <= '9' {
		digits := len(s)
		if m.year, s = upTo(s, 2); digits-len(s) != 2 {
			return "", false
		}
		m.year += 2000
	}
	return s, m.month >= 1 && m.month <= 12 && m.day >= 1
}
