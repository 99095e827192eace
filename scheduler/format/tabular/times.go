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

// parseTime reads a cell that has a time as text or as a number.
func (t *Table) parseTime(text string) (timestamp, bool) {
	if m, ok := parseTimestamp(text); ok {
		return m, true
	}
	m, ok := parseNumericTime(text)
	if ok && t.epoch1904 && m.zone == "" && !strings.ContainsAny(text[:min(len(text), 5)], ".,") && (len(text) == 5 || strings.IndexByte(".,", text[5]) >= 0) {
		m.day[0], m.day[1] = m.day[0]+epoch1904Days, m.day[1]+epoch1904Days
	}
	return m, ok
}

// parsedRow is a row of a table while its instant is being worked out.
type parsedRow struct {
	index int // This is the row's index in the table.
	timestamp
	number         int   // This is the number of the hour or period.
	part           int   // This is the number of the part of that hour.
	inRepeatedHour bool  // The row is in the repeated hour after the clocks went back.
	at             int64 // This is the resolved Unix time in seconds.
}

// timeResolver turns the times of a table into instants.
type timeResolver struct {
	*Table
	Roles
	rows      []parsedRow
	opts      Options
	publisher *Publisher
	ends      bool // The times are the ends of intervals.
	dateOrder int  // It is dayFirst or monthFirst.
	zoneOffsets
	step int64 // Most rows are this many seconds apart.
}

// resolve computes the Unix time of every row from its date, time of day and zone.
func (c *timeResolver) resolve() error {
	if err := c.parseCells(); err != nil {
		return err
	}
	if err := c.setDateOrder(); err != nil {
		return err
	}
	if err := c.setZone(); err != nil {
		return err
	}
	if c.hour >= 0 {
		return c.resolveHours()
	}
	c.sortOldestFirst(func(r parsedRow) int64 { return r.wallSeconds(c.dateOrder) })
	if err := c.detectStepAndEnds(); err != nil {
		return err
	}
	return c.setInstants(func(r *parsedRow) int64 { return r.wallSeconds(c.dateOrder) })
}

// parseCells reads the time and the zone of each row.
func (c *timeResolver) parseCells() error {
	zones := map[string]bool{}
	for i := range c.rows {
		r := &c.rows[i]
		cells := c.Table.Rows[r.index]
		text := Cell(cells, c.Roles.Time)
		m, ok := c.parseTime(text)
		if !ok {
			return c.RowError(r.index, fmt.Errorf("%q is not a time: use 2026-11-20, 2026-11-20T15 or RFC 3339", text))
		}
		if c.zone >= 0 && m.zone == "" {
			m.zone = strings.TrimSpace(Cell(cells, c.zone))
		}
		r.timestamp = m
		r.inRepeatedHour = m.repeated || (c.repeatedHour >= 0 && strings.Contains(" y yes true 1 ", " "+strings.ToLower(strings.TrimSpace(Cell(cells, c.repeatedHour)))+" "))
		if len(zones) < 4 {
			zones[m.zone] = true
		}
	}
	if len(zones) > 3 { // So many offsets are really the ends of intervals, as in 00:00-01:00.
		for i := range c.rows {
			if z := c.rows[i].timestamp.zone; z != "" && z[0] == '-' {
				c.rows[i].timestamp.zone = ""
			}
		}
	}
	return nil
}

// setDateOrder determines whether dates such as 01/02/2026 have the day or the month first. It uses the options,
// dates that are valid in only one order, the publisher, or hours that continue from one day to the next.
func (c *timeResolver) setDateOrder() error {
	possible := [2]bool{true, true}
	firstAmbiguous := -1
	for i, r := range c.rows {
		for order := range possible {
			possible[order] = possible[order] && r.day[order] != noDay
		}
		if !possible[0] && !possible[1] {
			return c.RowError(r.index, fmt.Errorf("%q has the month where others have the day", Cell(c.Table.Rows[r.index], c.Roles.Time)))
		}
		if firstAmbiguous < 0 && r.hasAmbiguousDate() {
			firstAmbiguous = i
		}
	}
	switch {
	case c.opts.Dates == "month-first":
		c.dateOrder = monthFirst
	case c.opts.Dates == "" && !possible[dayFirst]:
		c.dateOrder = monthFirst
	case c.opts.Dates != "" || firstAmbiguous < 0 || !possible[monthFirst]:
	case c.publisher != nil && c.publisher.dates != "":
		if c.publisher.dates == "month-first" {
			c.dateOrder = monthFirst
		}
	default:
		days, months := c.largestRowGap(dayFirst), c.largestRowGap(monthFirst)
		if min(days, months) > 7200 || days == months {
			return ask(workload.Errorf(workload.Invalid, "%s: cannot tell whether %q has the day or the month first", c.RowLocation(c.rows[firstAmbiguous].index), Cell(c.Table.Rows[c.rows[firstAmbiguous].index], c.Roles.Time)),
				question{key: "dates", values: []string{"day-first", "month-first"}})
		}
		if months < days {
			c.dateOrder = monthFirst
		}
	}
	if !possible[c.dateOrder] {
		i := slices.IndexFunc(c.rows, func(r parsedRow) bool { return r.day[c.dateOrder] == noDay })
		return c.RowError(c.rows[i].index, fmt.Errorf("%q does not have the %s", Cell(c.Table.Rows[c.rows[i].index], c.Roles.Time), strings.Replace(c.opts.Dates, "-", " ", 1)))
	}
	return nil
}

// largestRowGap returns the largest gap between consecutive rows in seconds, with dates read as dayFirst or
// monthFirst.
func (c *timeResolver) largestRowGap(dateOrder int) int64 {
	var widest int64
	for i := 1; i < len(c.rows); i++ {
		step := c.rows[i].wallSeconds(dateOrder) - c.rows[i-1].wallSeconds(dateOrder)
		if c.hour >= 0 { // The hours are in another column, so scale a step of one day down to one hour.
			step = max(step, -step) / 24
		}
		widest = max(widest, step, -step)
	}
	return widest
}

// setZone finds the zone of times that do not name their own.
func (c *timeResolver) setZone() error {
	name := c.Columns[c.Roles.Time]
	columnZone, err := zoneInName(name)
	if columnZone == nil && err == nil && c.metadata["zone"] != "" {
		if columnZone, err = LoadZone(c.metadata["zone"]); err != nil {
			columnZone, err = zoneInName(c.metadata["zone"])
		}
	}
	firstWithoutZone := slices.IndexFunc(c.rows, func(r parsedRow) bool { return r.timestamp.zone == "" })
	switch {
	case c.opts.Zone != "":
		if c.loc, err = LoadZone(c.opts.Zone); err != nil {
			return err
		}
		if columnZone != nil && firstWithoutZone >= 0 && !c.sameOffsets(columnZone) {
			return ask(workload.Errorf(workload.Invalid, "%s: column %q is in %s, not in %s", c.HeaderLocation(), name, columnZone, c.opts.Zone), question{key: "zone"})
		}
	case firstWithoutZone < 0 && columnZone == nil:
		c.loc = time.UTC
	case err != nil:
		return askZone(workload.Errorf(workload.Invalid, "%s: column %q: %w", c.HeaderLocation(), name, err), "Europe/Berlin")
	case columnZone != nil:
		c.loc = columnZone
	case c.publisher != nil && c.publisher.Zone != "":
		c.AddNote("times are read in the time zone %s, as %s writes them", c.publisher.Zone, c.publisher.Name)
		c.loc, err = LoadZone(c.publisher.Zone)
		return err
	case c.opts.SiteZone != "":
		c.AddNote("times have no time zone: they are read in the site's zone, %s", c.opts.SiteZone)
		c.loc, err = LoadZone(c.opts.SiteZone)
		return err
	default:
		return askZone(workload.Errorf(workload.Invalid, "%s: %q has no time zone", c.RowLocation(c.rows[firstWithoutZone].index), Cell(c.Table.Rows[c.rows[firstWithoutZone].index], c.Roles.Time)), "Europe/Berlin")
	}
	return nil
}

// sameOffsets reports whether the chosen zone and the column's zone agree on the first and the last row.
func (c *timeResolver) sameOffsets(columnZone *time.Location) bool {
	other := zoneOffsets{loc: columnZone}
	for _, r := range []parsedRow{c.rows[0], c.rows[len(c.rows)-1]} {
		a, _ := c.zoneOffsets.instantsForWallTime(r.wallSeconds(c.dateOrder))
		b, _ := other.instantsForWallTime(r.wallSeconds(c.dateOrder))
		if a != b {
			return false
		}
	}
	return true
}

// AddNote records a remark for the user about how the table was read.
func (t *Table) AddNote(format string, args ...any) {
	t.Notes = append(t.Notes, fmt.Sprintf(format, args...))
}

// sortOldestFirst reverses rows that begin with the newest, and sorts those of an unordered table.
func (c *timeResolver) sortOldestFirst(wall func(parsedRow) int64) {
	n := len(c.rows)
	if n > 1 && wall(c.rows[0]) > wall(c.rows[n-1]) {
		slices.Reverse(c.rows)
	}
	for i := range c.rows[:n-1] {
		if c.Unordered && wall(c.rows[i+1]) < wall(c.rows[i])-3600 { // No clock goes back by more than an hour.
			slices.SortStableFunc(c.rows, func(a, b parsedRow) int { return cmp.Compare(wall(a), wall(b)) })
			return
		}
	}
}

// detectStepAndEnds sets c.step to the usual interval between rows, and c.ends to whether the times mark the ends of
// intervals.
func (c *timeResolver) detectStepAndEnds() error {
	c.step = mostFrequentStep(c.rows, func(r parsedRow) int64 { return r.wallSeconds(c.dateOrder) })
	switch {
	case c.opts.Times != "":
		c.ends = c.opts.Times == "end"
	case c.publisher != nil && c.publisher.times != "":
		c.ends = c.publisher.times == "end" || (c.publisher.times == "short end" && c.step > 0 && c.step < 3600)
	case slices.ContainsFunc(c.rows, func(r parsedRow) bool { return r.secs == 86400 }): // Nothing begins at 24:00.
		c.ends = true
	}
	if c.ends && c.step == 0 {
		return c.singleEndError()
	}
	return nil
}

func (c *timeResolver) singleEndError() error {
	return workload.Errorf(workload.Invalid, "%s: a single end time does not give the length of its interval", c.HeaderLocation()).Hint("use a file with more rows")
}

// mostFrequentStep returns the most frequent step between rows. The shortest step wins a tie.
func mostFrequentStep[T any](rows []T, at func(T) int64) int64 {
	count := map[int64]int{}
	for i := 1; i < len(rows); i++ {
		if step := at(rows[i]) - at(rows[i-1]); step > 0 {
			count[step]++
		}
	}
	var best int64
	for step, n := range count { // The result does not depend on the map's order.
		if n > count[best] || (n == count[best] && step < best) {
			best = step
		}
	}
	return best
}

// setInstants converts each row's wall-clock time to a Unix time. If a time occurs twice because the clocks go
// back, it uses the first occurrence that is later than the previous row.
func (c *timeResolver) setInstants(wall func(*parsedRow) int64) error {
	last := int64(-1 << 62)
	for i := range c.rows {
		r := &c.rows[i]
		w := wall(r)
		switch {
		case r.timestamp.zone != "":
			at, err := c.zonedInstant(r, w)
			if err != nil {
				return err
			}
			r.at = at
			if c.ends {
				r.at -= c.step
			}
		case c.ends:
			found, n := c.zoneOffsets.instantsForWallTime(w - c.step)
			if n == 0 { // The clocks skipped the start of this interval.
				found, n = c.zoneOffsets.instantsForWallTime(w)
				found[0] -= c.step
			}
			r.at = pickInstant(found, n, last, r.inRepeatedHour)
		default:
			found, n := c.zoneOffsets.instantsForWallTime(w)
			if n == 0 {
				return c.RowError(r.index, errors.New(time.Unix(w, 0).UTC().Format("2006-01-02 15:04")+" is skipped by a clock change in time zone "+c.loc.String()))
			}
			r.at = pickInstant(found, n, last, r.inRepeatedHour)
		}
		last = r.at
	}
	return nil
}

func pickInstant(candidates [2]int64, count int, previous int64, repeatedHour bool) int64 {
	if count == 2 && (repeatedHour || candidates[0] <= previous) {
		return candidates[1]
	}
	return candidates[0]
}

// zonedInstant returns the instant of a time that has its own offset or zone name.
func (c *timeResolver) zonedInstant(r *parsedRow, wall int64) (int64, error) {
	name := r.timestamp.zone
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
		found, _ := (&zoneOffsets{loc: zone}).instantsForWallTime(wall)
		return found[0], nil
	}
	if at, known := c.instantForAbbreviation(wall, name); known {
		return at, nil
	}
	return 0, askZone(workload.Errorf(workload.Invalid, "%s: time zone %q is ambiguous", c.RowLocation(r.index), name), "America/New_York")
}

// sortByInstant sorts the rows of an unordered table. In any other table, a row out of order is an error.
func (c *timeResolver) sortByInstant() error {
	if !slices.IsSortedFunc(c.rows, func(a, b parsedRow) int { return cmp.Compare(a.at, b.at) }) {
		if !c.Unordered {
			for i := range c.rows[1:] {
				if r := c.rows[i+1]; r.at < c.rows[i].at {
					return workload.Errorf(workload.Invalid, "%s: times are not in ascending order at %s", c.RowLocation(r.index), strings.TrimSpace(Cell(c.Table.Rows[r.index], c.Roles.Time))).
						Hint("sort the rows by time")
				}
			}
		}
		slices.SortStableFunc(c.rows, func(a, b parsedRow) int { return cmp.Compare(a.at, b.at) })
	}
	return nil
}

// JoinTimeOfDay appends the times of day from a separate column to the dates in dateColumn.
func (t *Table) JoinTimeOfDay(dateColumn int) {
	if !t.MostCells(dateColumn, func(c string) bool { m, ok := t.parseTime(c); return ok && !m.hasClock }) {
		return
	}
	for clock := range t.Columns {
		if clock == dateColumn || !t.MostCells(clock, func(c string) bool { return strings.Contains(c, ":") && IsTime("2026-01-01 "+c) }) {
			continue
		}
		for i, row := range t.Rows {
			if timeOfDay := Cell(row, clock); timeOfDay != "" && dateColumn < len(row) {
				t.Rows[i] = slices.Clone(row)
				if m, ok := t.parseTime(row[dateColumn]); ok && !IsTime(row[dateColumn]) { // The date is a spreadsheet's serial number.
					t.Rows[i][dateColumn] = time.Unix(m.wallSeconds(dayFirst), 0).UTC().Format(time.DateOnly)
				}
				t.Rows[i][dateColumn] += " " + timeOfDay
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
func (t *Table) SortByTime(column int, indexes []int, opts Options, publisher *Publisher) ([]TimedRow, error) {
	c := timeResolver{Table: t, Roles: Roles{column, -1, -1, -1, -1, -1}, opts: opts, publisher: publisher}
	for _, i := range indexes {
		c.rows = append(c.rows, parsedRow{index: i})
	}
	if err := c.resolve(); err != nil {
		return nil, err
	}
	slices.SortStableFunc(c.rows, func(a, b parsedRow) int { return cmp.Compare(a.at, b.at) })
	timed := make([]TimedRow, len(c.rows))
	for i, r := range c.rows {
		timed[i] = TimedRow{Index: r.index, At: workload.InstantOf(time.Unix(r.at, 0))}
	}
	return timed, nil
}
