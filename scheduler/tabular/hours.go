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

// hourNumber reads the number of an hour, or of a shorter part of a day: 1 to 25, 3A
// and 3B on the day when the clocks go back, "HE 05".
func hourNumber(s string) (n int, second, ok bool) {
	s = strings.ToUpper(strings.TrimSpace(s))
	s = strings.TrimSpace(strings.TrimPrefix(strings.TrimPrefix(strings.TrimPrefix(s, "HOUR"), "HE"), "H"))
	if rest := strings.TrimRight(s, "B*"); rest != s {
		s, second = rest, true
	} else {
		s = strings.TrimSuffix(s, "A")
	}
	n, err := strconv.Atoi(strings.TrimSuffix(s, ".0"))
	return n, second, err == nil && n >= 0 && n <= 100
}

// byHours settles rows that have a day and an hour.
func (c *clocks) byHours() error {
	written := true // as times of day, such as 10:00
	for i := range c.rows {
		r := &c.rows[i]
		cells := c.Table.Rows[r.index]
		text := Cell(cells, c.hour)
		secs, clock := readClock(text)
		n, second, ok := hourNumber(text)
		switch {
		case clock && (written || i == 0):
			r.secs = secs
		case ok && !clock && (!written || i == 0):
			r.number, r.second, written = n, r.second || second, false
		default:
			return c.RowError(r.index, fmt.Errorf("%q is no hour of a day", text))
		}
		if c.quarter >= 0 {
			if r.part, ok = partOf(Cell(cells, c.quarter)); !ok {
				return c.RowError(r.index, fmt.Errorf("%q is no part of an hour", Cell(cells, c.quarter)))
			}
		}
	}
	if written {
		return c.byClock()
	}
	return c.byNumber()
}

func partOf(text string) (int, bool) {
	n, err := strconv.Atoi(strings.TrimSpace(text))
	return n, err == nil && n >= 0 && n <= 12
}

// byClock settles days with a time of day beside them. It is the beginning of an
// interval, unless the column says otherwise or has 24:00.
func (c *clocks) byClock() error {
	name := c.Columns[c.hour]
	c.ends = endName.MatchString(name) || slices.ContainsFunc(c.rows, func(r row) bool { return r.secs == 86400 })
	c.turn(func(r row) int64 { return r.wall(c.order) })
	if err := c.setEnds(); err != nil {
		if !c.ends || !strings.Contains(strings.ToLower(name), "hour") {
			return err
		}
		c.step = 3600
	}
	if c.ends && c.quarter < 0 && strings.Contains(strings.ToLower(name), "hour") {
		c.step = 3600 // also where hours are missing
	}
	return c.instants(func(r *row) int64 { return r.wall(c.order) })
}

// byNumber settles days with a numbered hour, or a shorter part, beside them. Where
// the clocks change, hours are numbered as the clocks show them, or counted through
// to 23 or 25. The table has to tell.
func (c *clocks) byNumber() error {
	first, err := c.firstHour()
	if err != nil {
		return err
	}
	length, err := c.lengthOf()
	if err != nil {
		return err
	}
	part := c.lengthOfParts()
	since := func(r row) int64 { return int64(r.number-first)*length + int64(max(r.part-1, 0))*part }
	c.turn(func(r row) int64 { return int64(r.day[c.order])*86400 + since(r) })
	c.ends = false // what was counted by its end begins where the one before ended

	shown, errShown := c.shown(since)
	counted, errCounted := c.counted(since)
	differ := -1 // the first row of which the two make something else
	if errShown == nil && errCounted == nil {
		for i := range shown {
			if i > 0 && counted[i] == counted[i-1] && shown[i] != shown[i-1] {
				errCounted = errTwice // the clocks showed an hour twice, and so does the table
			}
			if differ < 0 && shown[i] != counted[i] {
				differ = i
			}
		}
	}
	take := shown
	switch {
	case c.ask.Hours == "clock" || c.ask.Hours == "" && errCounted != nil:
		err = errShown
	case c.ask.Hours == "counted" || errShown != nil:
		take, err = counted, errCounted
	case differ >= 0:
		return choice(workload.Errorf(workload.Invalid, "%s: the clocks change on this day, and no row shows how its hours are numbered", c.RowLocation(c.rows[differ].index)),
			"hours", "counted", " where they are counted through, to 23 or 25, or hours: clock where they are numbered as the clocks show them")
	}
	if err != nil {
		return err
	}
	for i := range c.rows {
		c.rows[i].at = take[i]
	}
	return nil
}

var errTwice = errors.New("an hour is there twice")

// shown are the instants of rows whose hours are those that the clocks show.
func (c *clocks) shown(since func(row) int64) ([]int64, error) {
	rows := slices.Clone(c.rows)
	for i := range rows {
		if since(rows[i]) >= 86400 {
			return nil, c.noHour(rows[i])
		}
	}
	other := *c
	other.rows = rows
	if err := other.instants(func(r *row) int64 { return int64(r.day[c.order])*86400 + since(*r) }); err != nil {
		return nil, err
	}
	out := make([]int64, len(rows))
	for i, r := range rows {
		out[i] = r.at
	}
	return out, nil
}

// counted are the instants of rows whose hours are counted from midnight on.
func (c *clocks) counted(since func(row) int64) ([]int64, error) {
	out := make([]int64, len(c.rows))
	for i, r := range c.rows {
		midnight, _ := c.offsets.instants(int64(r.day[c.order]) * 86400)
		next, _ := c.offsets.instants(int64(r.day[c.order]+1) * 86400)
		if out[i] = midnight[0] + since(r); out[i] >= next[0] || r.second {
			return nil, c.noHour(r)
		}
	}
	return out, nil
}

func (c *clocks) noHour(r row) error {
	cells := c.Table.Rows[r.index]
	return c.RowError(r.index, fmt.Errorf("%q is no hour of %s", Cell(cells, c.hour), strings.TrimSpace(Cell(cells, c.Roles.Time))))
}

// firstHour is the number of the hour that begins at midnight: 0, or 1 where hours
// are counted or named by their end.
func (c *clocks) firstHour() (int, error) {
	least, most := 100, 0
	for _, cells := range c.Table.Rows { // also hours without a value tell
		if n, _, ok := hourNumber(Cell(cells, c.hour)); ok {
			least, most = min(least, n), max(most, n)
		}
	}
	switch {
	case c.ask.Times == "start":
		return 0, nil
	case least == 0:
		return 0, nil
	case c.ask.Times == "end", most >= 24, endName.MatchString(c.Columns[c.hour]), c.who != nil && c.who.times == "end":
		return 1, nil
	}
	return 0, choice(workload.Errorf(workload.Invalid, "%s: hour %d may begin at %d:00 or end then: no row has hour 0 or 24", c.RowLocation(c.rows[0].index), most, most),
		"times", "start", ", or times: end")
}

var periodName = pattern.New(`(?i)p[eé]riod|interval|quarter|viertel|block|\bmtu\b|\bisp\b`)

// lengthOf is how long a numbered part of a day is, in seconds.
func (c *clocks) lengthOf() (int64, error) {
	most := 0
	for _, r := range c.rows {
		most = max(most, r.number)
	}
	switch name := c.Columns[c.hour]; {
	case most > 50:
		return 900, nil
	case most > 25:
		return 1800, nil
	case periodName.MatchString(name) && most < 23:
		return 0, workload.Errorf(workload.Invalid, "%s: part of a day does not show how long a %q is", c.HeaderLocation(), name).Hint("take a file with a whole day")
	case periodName.MatchString(name):
		c.AddNote("%q counts hours", name)
	}
	return 3600, nil
}

// lengthOfParts is how long the parts are into which another column parts an hour.
func (c *clocks) lengthOfParts() int64 {
	most := 1
	for _, r := range c.rows {
		most = max(most, r.part)
	}
	for _, n := range []int{2, 4, 6} {
		if most <= n {
			return int64(3600 / n)
		}
	}
	return 300
}
