package tabular

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// parseHourNumber reads the number of an hour or of a shorter period, such as 7 or "HE 05". When the clocks go
// back, 3A is the first hour 3, and 3B is the second.
func parseHourNumber(s string) (n int, repeatedHour, ok bool) {
	s = strings.ToUpper(strings.TrimSpace(s))
	s = strings.TrimSpace(strings.TrimPrefix(strings.TrimPrefix(strings.TrimPrefix(s, "HOUR"), "HE"), "H"))
	if rest := strings.TrimRight(s, "B*"); rest != s {
		s, repeatedHour = rest, true
	} else {
		s = strings.TrimSuffix(s, "A")
	}
	n, err := strconv.Atoi(strings.TrimSuffix(s, ".0"))
	return n, repeatedHour, err == nil && n >= 0 && n <= 100
}

// resolveHours finds the instants of rows that have a date and an hour in separate columns.
func (c *timeResolver) resolveHours() error {
	clockTimes, err := c.parseHours()
	if err != nil {
		return err
	}
	if clockTimes {
		return c.resolveTimesOfDay()
	}
	return c.resolveNumberedHours()
}

// parseHours reads the column of hours, and reports whether it has times of day such as 10:00 or else numbers.
func (c *timeResolver) parseHours() (clockTimes bool, err error) {
	clockTimes = true
	for i := range c.rows {
		r := &c.rows[i]
		cells := c.Table.Rows[r.index]
		text := Cell(cells, c.hour)
		secs, clock := parseTimeOfDay(text)
		n, second, ok := parseHourNumber(text)
		switch {
		case clock && (clockTimes || i == 0):
			r.secs = secs
		case ok && !clock && (!clockTimes || i == 0):
			r.number, r.inRepeatedHour, clockTimes = n, r.inRepeatedHour || second, false
		default:
			return false, c.RowError(r.index, fmt.Errorf("%q is no hour of a day", text))
		}
		if c.hourPart >= 0 {
			r.part, ok = parseHourPart(Cell(cells, c.hourPart))
			if !ok {
				return false, c.RowError(r.index, fmt.Errorf("%q is no part of an hour", Cell(cells, c.hourPart)))
			}
		}
	}
	return clockTimes, nil
}

func parseHourPart(text string) (int, bool) {
	n, err := strconv.Atoi(strings.TrimSpace(text))
	return n, err == nil && n >= 0 && n <= 12
}

// resolveTimesOfDay finds the instants of rows with a date and a time of day. The time starts an interval,
// unless the column's name says otherwise or a row has 24:00.
func (c *timeResolver) resolveTimesOfDay() error {
	name := c.Columns[c.hour]
	c.ends = namesEnd(name) || slices.ContainsFunc(c.rows, func(r parsedRow) bool { return r.secs == 86400 })
	c.sortOldestFirst(func(r parsedRow) int64 { return r.wallSeconds(c.dateOrder) })
	if err := c.detectStepAndEnds(); err != nil {
		if !c.ends || !strings.Contains(strings.ToLower(name), "hour") {
			return err
		}
		c.step = 3600
	}
	if c.ends && c.hourPart < 0 && strings.Contains(strings.ToLower(name), "hour") {
		c.step = 3600 // Each interval lasts an hour, even if some rows are missing.
	}
	return c.setInstants(func(r *parsedRow) int64 { return r.wallSeconds(c.dateOrder) })
}

// resolveNumberedHours finds the instants of rows with a date and a numbered hour or period. When the clocks
// change, the numbers either follow the wall clock or run through to 23 or 25. If the table does not show which, it
// returns an error that asks the user.
func (c *timeResolver) resolveNumberedHours() error {
	first, err := c.firstHourNumber()
	if err != nil {
		return err
	}
	length, err := c.periodSeconds()
	if err != nil {
		return err
	}
	part := c.hourPartSeconds()
	sinceMidnight := func(r parsedRow) int64 { return int64(r.number-first)*length + int64(max(r.part-1, 0))*part }
	c.sortOldestFirst(func(r parsedRow) int64 { return int64(r.day[c.dateOrder])*86400 + sinceMidnight(r) })
	c.ends = false // Subtracting the first hour's number has already turned interval ends into starts.

	shown, errShown := c.wallClockInstants(sinceMidnight)
	counted, errCounted := c.elapsedHourInstants(sinceMidnight)
	differ := -1 // This is the first row on which the two readings disagree.
	if errShown == nil && errCounted == nil {
		for i := range shown {
			if i > 0 && counted[i] == counted[i-1] && shown[i] != shown[i-1] {
				errCounted = errRepeatedHour // The table repeats an hour, as the wall clock does.
			}
			if differ < 0 && shown[i] != counted[i] {
				differ = i
			}
		}
	}
	instants := shown
	switch {
	case c.opts.Hours == "clock" || (c.opts.Hours == "" && errCounted != nil):
		err = errShown
	case c.opts.Hours == "counted" || errShown != nil:
		instants, err = counted, errCounted
	case differ >= 0:
		return ask(workload.Errorf(workload.Invalid, "%s: the clocks change on this day, and no row shows how its hours are numbered", c.RowLocation(c.rows[differ].index)),
			question{key: "hours", values: []string{"counted", "clock"}, comment: "; counted hours run through to 23 or 25, and the others follow the clock"})
	}
	if err != nil {
		return err
	}
	for i := range c.rows {
		c.rows[i].at = instants[i]
	}
	return nil
}

var errRepeatedHour = errors.New("an hour is there twice")

// wallClockInstants returns the rows' instants if their hours follow the wall clock.
func (c *timeResolver) wallClockInstants(sinceMidnight func(parsedRow) int64) ([]int64, error) {
	rows := slices.Clone(c.rows)
	for i := range rows {
		if sinceMidnight(rows[i]) >= 86400 {
			return nil, c.invalidHourError(rows[i])
		}
	}
	other := *c
	other.rows = rows
	if err := other.setInstants(func(r *parsedRow) int64 { return int64(r.day[c.dateOrder])*86400 + sinceMidnight(*r) }); err != nil {
		return nil, err
	}
	out := make([]int64, len(rows))
	for i, r := range rows {
		out[i] = r.at
	}
	return out, nil
}

// elapsedHourInstants returns the rows' Unix times if their hour numbers count the hours elapsed since midnight.
func (c *timeResolver) elapsedHourInstants(sinceMidnight func(parsedRow) int64) ([]int64, error) {
	out := make([]int64, len(c.rows))
	for i, r := range c.rows {
		midnight, _ := c.zoneOffsets.instantsForWallTime(int64(r.day[c.dateOrder]) * 86400)
		next, _ := c.zoneOffsets.instantsForWallTime(int64(r.day[c.dateOrder]+1) * 86400)
		out[i] = midnight[0] + sinceMidnight(r)
		if out[i] >= next[0] || r.inRepeatedHour {
			return nil, c.invalidHourError(r)
		}
	}
	return out, nil
}

func (c *timeResolver) invalidHourError(r parsedRow) error {
	cells := c.Table.Rows[r.index]
	return c.RowError(r.index, fmt.Errorf("%q is no hour of %s", Cell(cells, c.hour), strings.TrimSpace(Cell(cells, c.Roles.Time))))
}

// firstHourNumber returns the number of the hour that begins at midnight. That is 0, or 1 if hours are named by
// their end.
func (c *timeResolver) firstHourNumber() (int, error) {
	lowest, highest := 100, 0
	for _, cells := range c.Table.Rows { // This includes the rows without a value, which c.rows lacks.
		if n, _, ok := parseHourNumber(Cell(cells, c.hour)); ok {
			lowest, highest = min(lowest, n), max(highest, n)
		}
	}
	switch {
	case c.opts.Times == "start":
		return 0, nil
	case lowest == 0:
		return 0, nil
	case c.opts.Times == "end", highest >= 24, endName.MatchString(c.Columns[c.hour]), c.publisher != nil && c.publisher.times == "end":
		return 1, nil
	}
	answers := []string{"start", "end"}
	if lowest == 1 { // Most files begin at midnight.
		slices.Reverse(answers)
	}
	return 0, ask(workload.Errorf(workload.Invalid, "%s: cannot tell whether hour %d begins or ends at %d:00: no row has hour 0 or 24", c.RowLocation(c.rows[0].index), highest, highest),
		question{key: "times", values: answers})
}

var periodName = pattern.New(`(?i)p[eé]riod|interval|quarter|viertel|block|\bmtu\b|\bisp\b`)

// periodSeconds returns the length of a numbered period of a day.
func (c *timeResolver) periodSeconds() (int64, error) {
	highest := 0
	for _, r := range c.rows {
		highest = max(highest, r.number)
	}
	switch name := c.Columns[c.hour]; {
	case highest > 50:
		return 900, nil
	case highest > 25:
		return 1800, nil
	case periodName.MatchString(name) && highest < 23:
		return 0, workload.Errorf(workload.Invalid, "%s: cannot infer the length of a %q from a partial day", c.HeaderLocation(), name).Hint("use a file with a whole day")
	case periodName.MatchString(name):
		c.AddNote("%q counts hours", name)
	}
	return 3600, nil
}

// hourPartSeconds returns the length of the parts into which another column divides an hour.
func (c *timeResolver) hourPartSeconds() int64 {
	highest := 1
	for _, r := range c.rows {
		highest = max(highest, r.part)
	}
	for _, n := range []int{2, 4, 6} {
		if highest <= n {
			return int64(3600 / n)
		}
	}
	return 300
}
