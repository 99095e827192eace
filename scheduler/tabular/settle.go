package tabular

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// moment reads a cell of times, whatever its form.
func (t *Table) moment(text string) (moment, bool) {
	if m, ok := readMoment(text); ok {
		return m, true
	}
	m, ok := readNumber(text)
	if ok && t.later && m.zone == "" && !strings.ContainsAny(text[:min(len(text), 5)], ".,") && (len(text) == 5 || strings.IndexByte(".,", text[5]) >= 0) {
		m.day[0], m.day[1] = m.day[0]+yearsApart, m.day[1]+yearsApart
	}
	return m, ok
}

// row is a value with its time, on the way to an instant.
type row struct {
	index int // in the table
	moment
	number int  // of the hour, beside a day
	part   int  // of that hour
	second bool // of two hours with one name
	at     int64
}

// clocks turns the times of a table into instants.
type clocks struct {
	*Table
	Roles
	rows  []row
	ask   Options
	who   *Publisher
	ends  bool // times are the ends of intervals
	order int  // of the numbers in 01/02/2026
	offsets
	step int64 // seconds between most rows
}

// settle gives every row its instant, and leaves the rows in their order.
func (c *clocks) settle() error {
	if err := c.read(); err != nil {
		return err
	}
	if err := c.setOrder(); err != nil {
		return err
	}
	if err := c.setZone(); err != nil {
		return err
	}
	if c.hour >= 0 {
		return c.byHours()
	}
	c.turn(func(r row) int64 { return r.wall(c.order) })
	if err := c.setEnds(); err != nil {
		return err
	}
	return c.instants(func(r *row) int64 { return r.wall(c.order) })
}

// read reads the cells of times.
func (c *clocks) read() error {
	zones := map[string]bool{}
	for i := range c.rows {
		r := &c.rows[i]
		cells := c.Table.Rows[r.index]
		text := Cell(cells, c.Roles.Time)
		m, ok := c.moment(text)
		if !ok {
			return c.RowError(r.index, fmt.Errorf("%q is not a time: use 2026-11-20, 2026-11-20T15 or RFC 3339", text))
		}
		if c.zone >= 0 && m.zone == "" {
			m.zone = strings.TrimSpace(Cell(cells, c.zone))
		}
		r.moment = m
		r.second = m.again || c.again >= 0 && strings.Contains(" y yes true 1 ", " "+strings.ToLower(strings.TrimSpace(Cell(cells, c.again)))+" ")
		if len(zones) < 4 {
			zones[m.zone] = true
		}
	}
	if len(zones) > 3 { // 00:00-01:00 has the end of an interval, not an offset
		for i := range c.rows {
			if z := c.rows[i].moment.zone; z != "" && z[0] == '-' {
				c.rows[i].moment.zone = ""
			}
		}
	}
	return nil
}

// setOrder finds whether 01/02/2026 has the day or the month first: one row may
// tell, or hours that go on from day to day.
func (c *clocks) setOrder() error {
	possible := [2]bool{true, true}
	open := -1
	for i, r := range c.rows {
		for order := range possible {
			possible[order] = possible[order] && r.day[order] != noDay
		}
		if !possible[0] && !possible[1] {
			return c.RowError(r.index, fmt.Errorf("%q has the month where others have the day", Cell(c.Table.Rows[r.index], c.Roles.Time)))
		}
		if open < 0 && r.ordered() {
			open = i
		}
	}
	switch {
	case c.ask.Dates == "month-first":
		c.order = monthFirst
	case c.ask.Dates == "" && !possible[dayFirst]:
		c.order = monthFirst
	case c.ask.Dates != "" || open < 0 || !possible[monthFirst]:
	case c.who != nil && c.who.dates != "":
		if c.who.dates == "month-first" {
			c.order = monthFirst
		}
	default:
		days, months := c.widest(dayFirst), c.widest(monthFirst)
		if min(days, months) > 7200 || days == months {
			return choice(workload.Errorf(workload.Invalid, "%s: %q has the day or the month first: no row shows which", c.RowLocation(c.rows[open].index), Cell(c.Table.Rows[c.rows[open].index], c.Roles.Time)),
				"dates", "day-first", ", or dates: month-first")
		}
		if months < days {
			c.order = monthFirst
		}
	}
	if !possible[c.order] {
		i := slices.IndexFunc(c.rows, func(r row) bool { return r.day[c.order] == noDay })
		return c.RowError(c.rows[i].index, fmt.Errorf("%q does not have the %s", Cell(c.Table.Rows[c.rows[i].index], c.Roles.Time), strings.Replace(c.ask.Dates, "-", " ", 1)))
	}
	return nil
}

// widest is the widest step between rows.
func (c *clocks) widest(order int) int64 {
	var widest int64
	for i := 1; i < len(c.rows); i++ {
		step := c.rows[i].wall(order) - c.rows[i-1].wall(order)
		if c.hour >= 0 { // days alone
			step = max(step, -step) / 24
		}
		widest = max(widest, step, -step)
	}
	return widest
}

// setZone finds the zone of times that do not name their own.
func (c *clocks) setZone() error {
	name := c.Columns[c.Roles.Time]
	column, err := zoneOf(name)
	if column == nil && err == nil && c.beside["zone"] != "" {
		if column, err = LoadZone(c.beside["zone"]); err != nil {
			column, err = zoneOf(c.beside["zone"])
		}
	}
	open := slices.IndexFunc(c.rows, func(r row) bool { return r.moment.zone == "" })
	switch {
	case c.ask.Zone != "":
		if c.loc, err = LoadZone(c.ask.Zone); err != nil {
			return err
		}
		if column != nil && open >= 0 && !c.alike(column) {
			return choice(workload.Errorf(workload.Invalid, "%s: column %q is in %s, not in %s", c.HeaderLocation(), name, column, c.ask.Zone), "zone", column.String(), ", or none")
		}
	case open < 0 && column == nil:
		c.loc = time.UTC
	case err != nil:
		return choice(workload.Errorf(workload.Invalid, "%s: column %q: %w", c.HeaderLocation(), name, err), "zone", "Europe/Berlin", ", or the zone that is meant")
	case column != nil:
		c.loc = column
	case c.who != nil && c.who.Zone != "":
		c.AddNote("times are those of %s, as %s writes them", c.who.Zone, c.who.Name)
		c.loc, err = LoadZone(c.who.Zone)
		return err
	case c.ask.SiteZone != "":
		c.AddNote("times name no zone: they are read in the site's zone, %s", c.ask.SiteZone)
		c.loc, err = LoadZone(c.ask.SiteZone)
		return err
	default:
		return choice(workload.Errorf(workload.Invalid, "%s: %q names no zone", c.RowLocation(c.rows[open].index), Cell(c.Table.Rows[c.rows[open].index], c.Roles.Time)), "zone", "Europe/Berlin", ", or the zone that is meant")
	}
	return nil
}

// alike reports that two zones show the same time at both ends of the table.
func (c *clocks) alike(column *time.Location) bool {
	other := offsets{loc: column}
	for _, r := range []row{c.rows[0], c.rows[len(c.rows)-1]} {
		a, _ := c.offsets.instants(r.wall(c.order))
		b, _ := other.instants(r.wall(c.order))
		if a != b {
			return false
		}
	}
	return true
}

func (t *Table) AddNote(format string, args ...any) {
	t.Notes = append(t.Notes, fmt.Sprintf(format, args...))
}

// turn puts the oldest row first where a publisher has the newest there, or where rows
// were picked out of an order of other columns.
func (c *clocks) turn(wall func(row) int64) {
	n := len(c.rows)
	if n > 1 && wall(c.rows[0]) > wall(c.rows[n-1]) {
		slices.Reverse(c.rows)
	}
	for i := range c.rows[:n-1] {
		if c.Unordered && wall(c.rows[i+1]) < wall(c.rows[i])-3600 { // more than clocks go back
			slices.SortStableFunc(c.rows, func(a, b row) int { return cmp.Compare(wall(a), wall(b)) })
			return
		}
	}
}

// setEnds finds the length of an interval, and moves times to its beginning.
func (c *clocks) setEnds() error {
	c.step = stepOf(c.rows, func(r row) int64 { return r.wall(c.order) })
	switch {
	case c.ask.Times != "":
		c.ends = c.ask.Times == "end"
	case c.who != nil && c.who.times != "":
		c.ends = c.who.times == "end" || c.who.times == "short end" && c.step > 0 && c.step < 3600
	case slices.ContainsFunc(c.rows, func(r row) bool { return r.secs == 86400 }): // nothing begins at 24:00
		c.ends = true
	}
	if c.ends && c.step == 0 {
		return workload.Errorf(workload.Invalid, "%s: a single end time does not give the length of its interval", c.HeaderLocation()).Hint("take a file with more rows")
	}
	return nil
}

// stepOf is the most frequent step between rows, and of several the shortest.
func stepOf[T any](rows []T, at func(T) int64) int64 {
	count := map[int64]int{}
	for i := 1; i < len(rows); i++ {
		if step := at(rows[i]) - at(rows[i-1]); step > 0 {
			count[step]++
		}
	}
	var best int64
	for step, n := range count { // the greatest count, then the shortest step, whatever the order
		if n > count[best] || n == count[best] && step < best {
			best = step
		}
	}
	return best
}

// instants finds when the clocks of the zone showed the times. An hour that they show
// twice is the first that comes after the row before.
func (c *clocks) instants(wall func(*row) int64) error {
	last := int64(-1 << 62)
	for i := range c.rows {
		r := &c.rows[i]
		w := wall(r)
		switch {
		case r.moment.zone != "":
			at, err := c.zoned(r, w)
			if err != nil {
				return err
			}
			if r.at = at; c.ends {
				r.at -= c.step
			}
		case c.ends:
			found, n := c.offsets.instants(w - c.step)
			if n == 0 { // the hour before the end was left out by the clocks
				found, n = c.offsets.instants(w)
				found[0] -= c.step
			}
			r.at = pickInstant(found, n, last, r.second)
		default:
			found, n := c.offsets.instants(w)
			if n == 0 {
				return c.RowError(r.index, errors.New(time.Unix(w, 0).UTC().Format("2006-01-02 15:04")+" is left out by the clocks of "+c.loc.String()))
			}
			r.at = pickInstant(found, n, last, r.second)
		}
		last = r.at
	}
	return nil
}

func pickInstant(found [2]int64, n int, last int64, second bool) int64 {
	if n == 2 && (second || found[0] <= last) {
		return found[1]
	}
	return found[0]
}

// zoned is the instant of a time with its own zone: an offset, or a name.
func (c *clocks) zoned(r *row, wall int64) (int64, error) {
	name := r.moment.zone
	switch {
	case name == "Z" || name == "z" || strings.EqualFold(name, "UTC") || strings.EqualFold(name, "GMT"):
		return wall, nil
	case name[0] == '+' || name[0] == '-':
		digits := strings.ReplaceAll(name[1:], ":", "")
		n, err := strconv.Atoi(digits)
		if err == nil && len(digits) <= 2 {
			n *= 100
		}
		if err != nil || len(digits) > 4 || n/100 > 14 || n%100 > 59 {
			return 0, c.RowError(r.index, fmt.Errorf("%q is no offset of a zone", name))
		}
		off := int64(n/100*3600 + n%100*60)
		if name[0] == '-' {
			off = -off
		}
		return wall - off, nil
	case strings.Contains(name, "/"):
		zone, err := LoadZone(name)
		if err != nil {
			return 0, c.RowError(r.index, err)
		}
		found, _ := (&offsets{loc: zone}).instants(wall)
		return found[0], nil
	}
	if at, known := c.abbreviated(wall, name); known {
		return at, nil
	}
	return 0, choice(workload.Errorf(workload.Invalid, "%s: %q may be more than one zone", c.RowLocation(r.index), name), "zone", "America/New_York", ", or the zone that is meant")
}

// sorted puts rows in the order of their instants. Only rows that were picked or put
// together may be in another: elsewhere it is a slip.
func (c *clocks) sorted() error {
	if !slices.IsSortedFunc(c.rows, func(a, b row) int { return cmp.Compare(a.at, b.at) }) {
		if !c.Unordered {
			for i := range c.rows[1:] {
				if r := c.rows[i+1]; r.at < c.rows[i].at {
					return workload.Errorf(workload.Invalid, "%s: times do not ascend at %s", c.RowLocation(r.index), strings.TrimSpace(Cell(c.Table.Rows[r.index], c.Roles.Time))).
						Hint("put the rows in the order of their times")
				}
			}
		}
		slices.SortStableFunc(c.rows, func(a, b row) int { return cmp.Compare(a.at, b.at) })
	}
	return nil
}

// joinClock puts the time of day that stands in a column beside days behind them.
func (t *Table) JoinTimeOfDay(at int) {
	if !t.MostCells(at, func(c string) bool { m, ok := t.moment(c); return ok && !m.clock }) {
		return
	}
	for clock := range t.Columns {
		if clock == at || !t.MostCells(clock, func(c string) bool { return strings.Contains(c, ":") && IsTime("2026-01-01 "+c) }) {
			continue
		}
		for i, row := range t.Rows {
			if beside := Cell(row, clock); beside != "" && at < len(row) {
				t.Rows[i] = slices.Clone(row)
				if m, ok := t.moment(row[at]); ok && !IsTime(row[at]) { // a spreadsheet's number of the day
					t.Rows[i][at] = time.Unix(m.wall(dayFirst), 0).UTC().Format(time.DateOnly)
				}
				t.Rows[i][at] += " " + beside
			}
		}
		return
	}
}

// TimedRow is the index of a table's row, with the instant of that row.
type TimedRow struct {
	Index int
	At    workload.Instant
}

// SortByTime reads the times of some rows from one column, and returns the rows with the oldest
// first. The publisher may be nil.
func (t *Table) SortByTime(column int, indexes []int, ask Options, who *Publisher) ([]TimedRow, error) {
	c := clocks{Table: t, Roles: Roles{column, -1, -1, -1, -1, -1}, ask: ask, who: who}
	for _, i := range indexes {
		c.rows = append(c.rows, row{index: i})
	}
	if err := c.settle(); err != nil {
		return nil, err
	}
	slices.SortStableFunc(c.rows, func(a, b row) int { return cmp.Compare(a.at, b.at) })
	timed := make([]TimedRow, len(c.rows))
	for i, r := range c.rows {
		timed[i] = TimedRow{Index: r.index, At: workload.InstantOf(time.Unix(r.at, 0))}
	}
	return timed, nil
}
