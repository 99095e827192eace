package tabular

import (
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload/pattern"
)

// timestamp is a time as it was written: a date, a wall-clock time and perhaps a zone.
type timestamp struct {
	// day counts the days since 1970 under both readings of 01/02/2026, dayFirst and monthFirst. Both are
	// equal if the form allows only one reading. A reading that gives no valid date is noDay.
	day      [2]int32
	secs     int32 // These are the seconds since midnight, and 86400 is the end of the day.
	hasClock bool  // A time of day was written.
	// zone is the name or the offset after the time, such as "CEST" or "+02:00".
	zone string
	// repeated is set if the time is marked as lying in the hour that repeats when the clocks go back.
	repeated bool
}

const noDay = -1 << 31

// These are the two orders in which 01/02/2026 can be read.
const (
	dayFirst = iota
	monthFirst
)

// wallSeconds returns the wall-clock time in seconds since 1970, ignoring the zone.
func (m timestamp) wallSeconds(dateOrder int) int64 {
	return int64(m.day[dateOrder])*86400 + int64(m.secs)
}

// hasAmbiguousDate reports whether the order of day and month changes the date.
func (m timestamp) hasAmbiguousDate() bool { return m.day[0] != m.day[1] }

// IsTime reports whether s is a date, with or without a time of day. A plain number does not count.
func IsTime(s string) bool {
	_, ok := parseTimestamp(s)
	return ok
}

// parseTimestamp reads the dates and times that publishers and spreadsheets write. For an interval it returns
// the start.
func parseTimestamp(s string) (m timestamp, ok bool) {
	r := timeScanner{rest: strings.Trim(plainBlanks(s), " \t'\"")}
	r.rest, m.repeated = strings.CutSuffix(r.rest, "*")
	if len(r.rest) > 80 || !r.scanDate(&m) {
		return m, false
	}
	if !r.scanTimeOfDay(&m) {
		return m, false
	}
	return m, r.scanZoneSuffix(&m)
}

// plainBlanks replaces the non-breaking spaces that web pages put into times.
func plainBlanks(s string) string {
	return strings.ReplaceAll(strings.ReplaceAll(s, "\u00a0", " "), "\u202f", " ")
}

// timeScanner consumes the text of a time from left to right.
type timeScanner struct{ rest string }

func (r *timeScanner) skip(chars string) { r.rest = strings.TrimLeft(r.rest, chars) }

// scanNumber consumes up to nine digits, and returns their value and their count.
func (r *timeScanner) scanNumber() (n, width int) {
	for width < len(r.rest) && r.rest[width] >= '0' && r.rest[width] <= '9' && width < 9 {
		n = n*10 + int(r.rest[width]-'0')
		width++
	}
	r.rest = r.rest[width:]
	return n, width
}

// accept consumes and returns the next byte if it is one of chars. Otherwise it returns 0.
func (r *timeScanner) accept(chars string) (c byte) {
	if r.rest != "" && strings.IndexByte(chars, r.rest[0]) >= 0 {
		c, r.rest = r.rest[0], r.rest[1:]
	}
	return c
}

// scanWord consumes letters and returns them.
func (r *timeScanner) scanWord() string {
	n := strings.IndexFunc(r.rest, func(c rune) bool { return c < 'A' || (c > 'Z' && c < 'a') || (c > 'z' && c < 0xc0) })
	if n < 0 {
		n = len(r.rest)
	}
	w := r.rest[:n]
	r.rest = r.rest[n:]
	return w
}

// months maps the first three letters of English and German month names to their numbers.
var months = map[string]int{"jan": 1, "feb": 2, "mar": 3, "m\u00e4r": 3, "mrz": 3, "apr": 4, "may": 5, "mai": 5, "jun": 6, "jul": 7, "aug": 8, "sep": 9, "oct": 10, "okt": 10, "nov": 11, "dec": 12, "dez": 12}

func parseMonthName(word string) int {
	runes := []rune(strings.ToLower(word))
	return months[string(runes[:min(3, len(runes))])]
}

// scanDate consumes a date and stores it in m. It reports whether the date is valid.
func (r *timeScanner) scanDate(m *timestamp) bool {
	if w := r.scanWord(); w != "" {
		month := parseMonthName(w)
		if month == 0 { // The word is a weekday, as in Tue, 3 Nov 2026 or Tue Nov 03 2026.
			hasPunctuation := r.accept(".,") != 0
			r.skip(" ")
			if len(w) > 3 || r.rest == "" {
				return false
			}
			if r.rest[0] >= '0' && r.rest[0] <= '9' {
				return hasPunctuation && r.scanDate(m)
			}
			month = parseMonthName(r.scanWord())
			if month == 0 {
				return false
			}
		}
		r.skip(". ")
		day, _ := r.scanNumber()
		r.skip(", ")
		year, width := r.scanNumber()
		return width == 4 && m.setDate(year, month, day, false)
	}
	first, width := r.scanNumber()
	if width == 8 && r.rest != "" && strings.IndexByte("T ", r.rest[0]) >= 0 { // The form is 20260715T00.
		return m.setDate(first/10000, first/100%100, first%100, false)
	}
	separator := r.accept("-./ ")
	if width == 0 || width > 4 || separator == 0 {
		return false
	}
	r.skip(" ")
	if month := parseMonthName(r.scanWord()); month > 0 {
		r.skip("-./, ")
		year, wide := r.scanNumber()
		return m.setDate(fullYear(year, wide), month, first, false)
	}
	second, wide := r.scanNumber()
	if wide == 0 || wide > 2 || separator == ' ' || r.accept(string(separator)) == 0 {
		return false
	}
	if width == 4 {
		day, wide := r.scanNumber()
		return wide > 0 && wide <= 2 && m.setDate(first, second, day, false)
	}
	if separator == '.' {
		r.skip(" ")
	}
	year, wide := r.scanNumber()
	return m.setDate(fullYear(year, wide), second, first, separator != '.')
}

// fullYear expands a year of two digits, so that 26 is 2026.
func fullYear(year, digits int) int {
	if digits == 2 {
		return 2000 + year
	}
	return year
}

// setDate stores the date and reports whether it is valid. If maySwap is true, it also stores the date with day and
// month swapped, and one valid date is enough.
func (m *timestamp) setDate(year, month, day int, maySwap bool) (valid bool) {
	m.day = [2]int32{daysSinceEpoch(year, month, day), noDay}
	if maySwap {
		m.day[monthFirst] = daysSinceEpoch(year, day, month)
	} else {
		m.day[monthFirst] = m.day[dayFirst]
	}
	return m.day[0] != noDay || m.day[1] != noDay
}

func daysSinceEpoch(year, month, day int) int32 {
	if year < 1990 || year >= 2100 || month < 1 || month > 12 || day < 1 || day > 31 {
		return noDay
	}
	t := time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
	if t.Day() != day {
		return noDay
	}
	return int32(t.Unix() / 86400)
}

// scanTimeOfDay consumes 00:30, 00:30:15.250, 12:30 AM, 24:00 or an hour alone. It also succeeds if there is no
// time.
func (r *timeScanner) scanTimeOfDay(m *timestamp) bool {
	r.skip("T, ")
	before := r.rest
	hour, width := r.scanNumber()
	if width == 0 {
		return true
	}
	if width == 4 && r.accept(":") == 0 { // The form is 20260715T0030.
		hour, width, r.rest = hour/100, 2, ":"+before[2:]
	}
	if width == 2 && len(r.rest) == 3 && r.rest[0] == '.' { // Danes and Finns write 00.30.
		r.rest = ":" + r.rest[1:]
	}
	minute, second := 0, 0
	if r.accept(":h") != 0 {
		minute, _ = r.scanNumber()
		if r.accept(":") != 0 {
			second, _ = r.scanNumber()
			if r.accept(".,") != 0 {
				r.scanNumber()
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
	m.secs, m.hasClock = int32(hour*3600+minute*60+second), true
	return width <= 2 && minute < 60 && second < 60 && m.secs <= 86400
}

// scanZoneSuffix reads the zone after a time, and ignores the end of an interval.
func (r *timeScanner) scanZoneSuffix(m *timestamp) bool {
	rest := strings.TrimSpace(r.rest)
	if len(rest) <= 1 { // Only Z or nothing can be this short.
		m.zone = rest
		return rest == "" || rest == "Z" || rest == "z"
	}
	for _, part := range []string{" - ", " \u2013 ", " to ", " bis ", " / "} {
		if before, _, found := strings.Cut(" "+rest+" ", part); found {
			rest = strings.TrimSpace(before)
		}
	}
	// This is an ISO 8601 interval.
	if before, after, found := strings.Cut(rest, "/"); found && (before == "" || before == "Z") && IsTime(after) {
		rest = before
	}
	// Browsers write GMT+0100 (Central European Standard Time).
	if offset, _, found := strings.Cut(rest, " ("); found && strings.ContainsAny(offset, "+-") {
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
	return len(rest) <= 40 && (rest[0] == '+' || rest[0] == '-' || strings.IndexFunc(rest, func(c rune) bool { return c == ' ' || (c >= '0' && c <= '9') }) < 0)
}

// parseTimeOfDay reads a time without a date, such as "13:00", or the start of "13:00-14:00" or "13 - 14".
func parseTimeOfDay(s string) (secs int32, ok bool) {
	s = strings.TrimSpace(plainBlanks(s))
	isRange := false
	for _, mark := range []string{"-", "\u2013"} {
		if before, after, found := strings.Cut(s, mark); found {
			if _, ok := parseTimeOfDay(after); !ok && !isWholeHour(after) {
				return 0, false
			}
			s, isRange = strings.TrimSpace(before), true
		}
	}
	if !strings.Contains(s, ":") && (!isRange || !isWholeHour(s)) {
		return 0, false
	}
	var m timestamp
	r := timeScanner{rest: s}
	if s == "" || !r.scanTimeOfDay(&m) || !m.hasClock || r.rest != "" {
		return 0, false
	}
	return m.secs, true
}

func isWholeHour(s string) bool {
	n, err := strconv.Atoi(strings.TrimSpace(s))
	return err == nil && n >= 0 && n <= 24
}

// parseNumericTime reads a time that is a number: compact digits such as 2026071500, Unix time in seconds or
// smaller units, or a spreadsheet's serial date.
func parseNumericTime(s string) (m timestamp, ok bool) {
	s = strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(s), "/Date("), ")/")
	whole, part, _ := strings.Cut(strings.Replace(s, ",", ".", 1), ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	if err != nil || n <= 0 {
		return m, false
	}
	const layout = "20060102150405"
	// Compact digits come first: as Unix time, 2026071500 would be in 2034.
	if len(whole) >= 8 && len(whole) <= len(layout) && len(whole)%2 == 0 && part == "" {
		if t, err := time.Parse(layout[:len(whole)], whole); err == nil && t.Year() >= 1990 && t.Year() < 2100 {
			return unixTimestamp(t.Unix(), len(whole) > 8, ""), true
		}
	}
	if n >= 30_000 && n < 80_000 { // Spreadsheets count the days since the end of 1899.
		days, err := strconv.ParseFloat(whole+"."+part+"0", 64)
		if err != nil {
			return m, false
		}
		secs := int64(days*86400+0.5) - 25569*86400
		return unixTimestamp(secs, part != "", ""), true
	}
	for n >= 1e11 {
		n /= 1000
	}
	if n < 6e8 || n > 4e9 {
		return m, false
	}
	return unixTimestamp(n, true, "Z"), true
}

func unixTimestamp(unixSeconds int64, withClock bool, zone string) timestamp {
	day := int32(unixSeconds / 86400)
	return timestamp{day: [2]int32{day, day}, secs: int32(unixSeconds % 86400), hasClock: withClock, zone: zone}
}

var unconfirmed = pattern.New(`(?i)^\s*(unconfirmed|pending)\s*$`)

// IsUnconfirmed reports whether a cell says "unconfirmed" or "pending", which wallets write in place of a time.
func IsUnconfirmed(cell string) bool { return unconfirmed.MatchString(cell) }
