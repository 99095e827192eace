package tabular

import (
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload/pattern"
)

// moment is a time as written: a day, what a clock showed, and what stands beside
// it about the zone.
type moment struct {
	// day counts from 1970, for either order of the numbers in 01/02/2026: the day
	// first, and the month first. Where only one can be meant both are the same;
	// noDay is an order that gives none.
	day   [2]int32
	secs  int32 // since midnight; 86400 is the end of the day
	clock bool  // a time of day was written
	// zone is a name or an offset that was written behind: "CEST", "+02:00".
	zone string
	// again: it is marked as the second of two with this name, as clocks go back.
	again bool
}

const noDay = -1 << 31

// Orders of the numbers in 01/02/2026.
const (
	dayFirst = iota
	monthFirst
)

// wall is the moment as seconds since 1970 of a clock without a zone.
func (m moment) wall(order int) int64 { return int64(m.day[order])*86400 + int64(m.secs) }

// ordered reports that the order of day and month makes a difference.
func (m moment) ordered() bool { return m.day[0] != m.day[1] }

// isTime reports a day, with or without a clock; a plain number is none.
func IsTime(s string) bool {
	_, ok := readMoment(s)
	return ok
}

// readMoment reads the days and times that publishers and spreadsheets write. Of
// an interval it reads the beginning.
func readMoment(s string) (m moment, ok bool) {
	r := reader{rest: strings.Trim(s, " \t\u00a0\u202f'\"")}
	r.rest, m.again = strings.CutSuffix(r.rest, "*")
	if len(r.rest) > 80 || !r.date(&m) {
		return m, false
	}
	if !r.timeOfDay(&m) {
		return m, false
	}
	return m, r.ending(&m)
}

// reader walks through a time.
type reader struct{ rest string }

func (r *reader) skip(marks string) { r.rest = strings.TrimLeft(r.rest, marks) }

// number takes digits; width is how many there were.
func (r *reader) number() (n, width int) {
	for width < len(r.rest) && r.rest[width] >= '0' && r.rest[width] <= '9' && width < 9 {
		n = n*10 + int(r.rest[width]-'0')
		width++
	}
	r.rest = r.rest[width:]
	return n, width
}

func (r *reader) mark(marks string) (c byte) {
	if r.rest != "" && strings.IndexByte(marks, r.rest[0]) >= 0 {
		c, r.rest = r.rest[0], r.rest[1:]
	}
	return c
}

// word takes letters.
func (r *reader) word() string {
	n := strings.IndexFunc(r.rest, func(c rune) bool { return c < 'A' || c > 'Z' && c < 'a' || c > 'z' && c < 0xc0 })
	if n < 0 {
		n = len(r.rest)
	}
	w := r.rest[:n]
	r.rest = r.rest[n:]
	return w
}

// months by the first letters of their names, in English and German.
var months = map[string]int{"jan": 1, "feb": 2, "mar": 3, "m\u00e4r": 3, "mrz": 3, "apr": 4, "may": 5, "mai": 5, "jun": 6, "jul": 7, "aug": 8, "sep": 9, "oct": 10, "okt": 10, "nov": 11, "dec": 12, "dez": 12}

func monthOf(word string) int {
	letters := []rune(strings.ToLower(word))
	return months[string(letters[:min(3, len(letters))])]
}

func (r *reader) date(m *moment) bool {
	if w := r.word(); w != "" {
		month := monthOf(w)
		if month == 0 { // a day of the week, as in Tue, 3 Nov 2026 and Tue Nov 03 2026
			parted := r.mark(".,") != 0
			r.skip(" ")
			if len(w) > 3 || r.rest == "" {
				return false
			}
			if r.rest[0] >= '0' && r.rest[0] <= '9' {
				return parted && r.date(m)
			}
			if month = monthOf(r.word()); month == 0 {
				return false
			}
		}
		r.skip(". ")
		day, _ := r.number()
		r.skip(", ")
		year, width := r.number()
		return width == 4 && m.set(year, month, day, false)
	}
	first, width := r.number()
	if width == 8 && r.rest != "" && strings.IndexByte("T ", r.rest[0]) >= 0 { // 20260715T00
		return m.set(first/10000, first/100%100, first%100, false)
	}
	between := r.mark("-./ ")
	if width == 0 || width > 4 || between == 0 {
		return false
	}
	r.skip(" ")
	if month := monthOf(r.word()); month > 0 {
		r.skip("-./, ")
		year, wide := r.number()
		return m.set(full(year, wide), month, first, false)
	}
	second, wide := r.number()
	if wide == 0 || wide > 2 || between == ' ' || r.mark(string(between)) == 0 {
		return false
	}
	if width == 4 {
		day, wide := r.number()
		return wide > 0 && wide <= 2 && m.set(first, second, day, false)
	}
	if between == '.' {
		r.skip(" ")
	}
	year, wide := r.number()
	return m.set(full(year, wide), second, first, between != '.')
}

// full is a year of four digits, or of two: 26 is 2026.
func full(year, width int) int {
	if width == 2 {
		return 2000 + year
	}
	return year
}

// set fills in the day; where either order is possible, both.
func (m *moment) set(year, month, day int, either bool) bool {
	m.day = [2]int32{dayOf(year, month, day), noDay}
	if either {
		m.day[monthFirst] = dayOf(year, day, month)
	} else {
		m.day[monthFirst] = m.day[dayFirst]
	}
	return m.day[0] != noDay || m.day[1] != noDay
}

func dayOf(year, month, day int) int32 {
	if year < 1990 || year >= 2100 || month < 1 || month > 12 || day < 1 || day > 31 {
		return noDay
	}
	t := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	if t.Day() != day {
		return noDay
	}
	return int32(t.Unix() / 86400)
}

// timeOfDay reads 00:30, 00:30:15.250, 12:30 AM, 24:00 or the hour alone, and
// nothing where nothing is written.
func (r *reader) timeOfDay(m *moment) bool {
	r.skip("T, ")
	before := r.rest
	hour, width := r.number()
	if width == 0 {
		return true
	}
	if width == 4 && r.mark(":") == 0 { // 20260715T0030
		hour, width, r.rest = hour/100, 2, ":"+before[2:]
	}
	minute, second := 0, 0
	if r.mark(":h") != 0 {
		minute, _ = r.number()
		if r.mark(":") != 0 {
			second, _ = r.number()
			if r.mark(".,") != 0 {
				r.number()
			}
		}
	}
	r.skip(" ")
	if half := strings.ToLower(strings.ReplaceAll(r.rest, ".", "")); strings.HasPrefix(half, "am") || strings.HasPrefix(half, "pm") {
		if hour < 1 || hour > 12 {
			return false
		}
		hour %= 12
		if half[0] == 'p' {
			hour += 12
		}
		r.rest = strings.TrimLeft(r.rest, "aApPmM.")
	}
	m.secs, m.clock = int32(hour*3600+minute*60+second), true
	return width <= 2 && minute < 60 && second < 60 && m.secs <= 86400
}

// ending reads what follows a time: its zone, and the other end of an interval,
// which does not matter.
func (r *reader) ending(m *moment) bool {
	rest := strings.TrimSpace(r.rest)
	if len(rest) <= 1 { // nothing, or Z
		m.zone = rest
		return rest == "" || rest == "Z" || rest == "z"
	}
	for _, part := range []string{" - ", " \u2013 ", " to ", " bis ", " / "} {
		if before, _, found := strings.Cut(" "+rest+" ", part); found {
			rest = strings.TrimSpace(before)
		}
	}
	if before, after, found := strings.Cut(rest, "/"); found && (before == "" || before == "Z") && IsTime(after) { // an interval of ISO 8601
		rest = before
	}
	if offset, _, found := strings.Cut(rest, " ("); found && strings.ContainsAny(offset, "+-") { // GMT+0100 (Central European Standard Time)
		rest = offset
	}
	rest = strings.TrimSpace(strings.TrimSuffix(strings.Trim(rest, "()[] "), "Uhr"))
	if strings.HasPrefix(rest, "GMT") || strings.HasPrefix(rest, "UTC") {
		if offset := strings.TrimSpace(rest[3:]); offset != "" && (offset[0] == '+' || offset[0] == '-') {
			rest = offset
		}
	}
	if rest == "" {
		return true
	}
	m.zone = rest
	return len(rest) <= 40 && (rest[0] == '+' || rest[0] == '-' || strings.IndexFunc(rest, func(c rune) bool { return c == ' ' || c >= '0' && c <= '9' }) < 0)
}

// readClock reads a time of day alone, "13:00", or the beginning of "13:00-14:00"
// and "13 - 14".
func readClock(s string) (secs int32, ok bool) {
	s = strings.TrimSpace(s)
	parted := false
	for _, mark := range []string{"-", "\u2013"} {
		if before, after, found := strings.Cut(s, mark); found {
			if _, ok := readClock(after); !ok && !wholeHour(after) {
				return 0, false
			}
			s, parted = strings.TrimSpace(before), true
		}
	}
	if !strings.Contains(s, ":") && (!parted || !wholeHour(s)) {
		return 0, false
	}
	var m moment
	r := reader{rest: s}
	if s == "" || !r.timeOfDay(&m) || !m.clock || r.rest != "" {
		return 0, false
	}
	return m.secs, true
}

func wholeHour(s string) bool {
	n, err := strconv.Atoi(strings.TrimSpace(s))
	return err == nil && n >= 0 && n <= 24
}

// readNumber reads a time that is a number: digits without marks between them
// (2026071500), Unix time in seconds or parts of them, or the days of a spreadsheet.
func readNumber(s string) (m moment, ok bool) {
	s = strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(s), "/Date("), ")/")
	whole, part, _ := strings.Cut(strings.Replace(s, ",", ".", 1), ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || n <= 0 {
		return m, false
	}
	const layout = "20060102150405"
	if len(whole) >= 8 && len(whole) <= len(layout) && len(whole)%2 == 0 && part == "" { // as Unix time 2026071500 would be in 2034
		if t, err := time.Parse(layout[:len(whole)], whole); err == nil && t.Year() >= 1990 && t.Year() < 2100 {
			return unix(t.Unix(), len(whole) > 8, ""), true
		}
	}
	if n >= 30_000 && n < 80_000 { // days since the end of 1899
		days, err := strconv.ParseFloat(whole+"."+part+"0", 64)
		if err != nil {
			return m, false
		}
		secs := int64(days*86400+0.5) - 25569*86400
		return unix(secs, part != "", ""), true
	}
	for n >= 1e11 {
		n /= 1000
	}
	if n < 6e8 || n > 4e9 {
		return m, false
	}
	return unix(n, true, "Z"), true
}

func unix(secs int64, clock bool, zone string) moment {
	day := int32(secs / 86400)
	return moment{day: [2]int32{day, day}, secs: int32(secs % 86400), clock: clock, zone: zone}
}

var unconfirmed = pattern.New(`(?i)^\s*(unconfirmed|pending)\s*$`)

// isUnconfirmed reports whether a cell has the word that wallets write in place of a time.
func IsUnconfirmed(cell string) bool { return unconfirmed.MatchString(cell) }
