package tabular

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
	"github.com/sluice-project/sluice/workload/pattern"
)

// A price holds until the next one, so it needs only a start. A reading needs both bounds of its interval.

// interval places a row of a meter file. Its times are Unix times, and a bound is 0 until it is known.
type interval struct {
	row      int
	stamp    int64 // This is the time that the row gives.
	from, to int64
}

// meterTimes works out the intervals of one meter's rows. Rows without a value take part, as they show the
// length of their neighbours.
type meterTimes struct {
	timeResolver
	endDate, endClock int        // These columns give the ends beside the starts, or they are -1.
	intervals         []interval // They are in the order of their stamps.
	mayBeEnds         bool       // The stamps were read as starts, but they look like ends.
	lengthAssumed     bool       // There is a single row, which states no length.
}

func (m *meterReader) resolveTimes(t *Table) (*meterTimes, error) {
	source := config.FeedSource{Zone: m.opts.Zone, Times: m.opts.Times, Hours: m.opts.Hours, Dates: m.opts.Dates}
	if t.hasUnreadLocalTimes(m.roles) && !t.MostCells(m.roles.Time, hasZoneAbbreviation) {
		source.Zone = ""
	}
	c := &meterTimes{timeResolver: timeResolver{Table: t, Roles: m.roles, opts: Options{FeedSource: source}, rows: make([]parsedRow, len(t.Rows))}}
	for i := range c.rows {
		c.rows[i].index = i
	}
	err := c.parseCells()
	clockTimes := true
	if err == nil && c.hour >= 0 {
		clockTimes, err = c.parseHours()
	}
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "%w", err).Hint("give each reading its date and time")
	}
	c.findEndColumns()
	if err := c.findDateOrder(); err != nil {
		return nil, err
	}
	if err := c.setZone(); err != nil {
		return nil, err
	}
	if clockTimes {
		err = c.placeClockTimes()
	} else {
		err = c.placeNumberedHours()
	}
	slices.SortStableFunc(c.intervals, func(a, b interval) int { return cmp.Compare(a.stamp, b.stamp) })
	return c, err
}

// hasZoneAbbreviation reports whether a time ends in letters such as EST, which the zone option has to explain.
func hasZoneAbbreviation(cell string) bool {
	m, _ := parseTimestamp(cell)
	return len(m.zone) > 1 && m.zone[0] >= 'A'
}

// stampColumn returns the column whose name may say whether the stamps are starts or ends.
func (c *meterTimes) stampColumn() int {
	if c.hour >= 0 {
		return c.hour
	}
	return c.Time
}

// findEndColumns looks for the end of each row's interval. The end of the whole export changes too seldom for that.
func (c *meterTimes) findEndColumns() {
	c.endDate, c.endClock = -1, -1
	if namesEnd(c.Columns[c.stampColumn()]) {
		return
	}
	for i, name := range c.Columns {
		switch {
		case i == c.Time || !namesEnd(name):
		case c.MostCells(i, isTimeOfDay):
			c.endClock = i
		case c.MostCells(i, IsTime) && 2*c.countChanges(i) >= c.countChanges(c.Time) && c.hasZone(i) == c.hasZone(c.Time):
			c.endDate = i
		}
	}
}

// statedEnd returns the end that a row states. Without hasClock it is of no use: a date alone may be the last day
// or the one after it.
func (c *meterTimes) statedEnd(r parsedRow) (end timestamp, hasDate bool) {
	end, hasDate = parseTimestamp(Cell(c.Rows[r.index], c.endDate))
	if !hasDate {
		end.day = r.day
	}
	if c.endClock >= 0 {
		end.secs, end.hasClock = parseTimeOfDay(Cell(c.Rows[r.index], c.endClock))
	}
	end.zone = cmp.Or(end.zone, r.timestamp.zone)
	return end, hasDate
}

// findDateOrder also consults the ends, because the last interval of a single day ends on the next.
func (c *meterTimes) findDateOrder() error {
	all := c.timeResolver
	all.rows = slices.Clone(c.rows)
	for _, r := range c.rows {
		if end, hasDate := c.statedEnd(r); hasDate {
			all.rows = append(all.rows, parsedRow{index: r.index, timestamp: end})
		}
	}
	slices.SortFunc(all.rows, func(a, b parsedRow) int {
		return cmp.Or(cmp.Compare(a.wallSeconds(dayFirst), b.wallSeconds(dayFirst)), a.index-b.index)
	})
	err := all.setDateOrder()
	c.dateOrder = all.dateOrder
	return err
}

func (c *meterTimes) placeNumberedHours() error {
	length, err := c.periodSeconds()
	if err != nil {
		return err
	}
	if c.hourPart >= 0 {
		length = c.hourPartSeconds()
	}
	// Files keep an empty place for the hours that a day lacks.
	c.rows = slices.DeleteFunc(c.rows, func(r parsedRow) bool { return IsMissing(Cell(c.Rows[r.index], c.Value)) })
	if err := c.resolveNumberedHours(); err != nil {
		return err
	}
	for _, r := range c.rows {
		c.intervals = append(c.intervals, interval{row: r.index, stamp: r.at, from: r.at, to: r.at + length})
	}
	return nil
}

// placeClockTimes finds the instant of each stamp. Where the clocks go back, a time's first row gets its first
// instant, whatever the order of the rows.
func (c *meterTimes) placeClockTimes() error {
	c.orderRows()
	c.detectEnds()
	taken := make(map[int64]bool, len(c.rows))
	for _, r := range c.rows {
		instants, err := c.instantsOf(r, c.ends)
		if err != nil {
			return err
		}
		if len(instants) == 0 {
			if !strings.ContainsAny(Cell(c.Rows[r.index], c.Value), "123456789") {
				continue // The row only keeps the place of a skipped time.
			}
			wall := r.wallSeconds(c.dateOrder)
			return ask(workload.Errorf(workload.Invalid, "%s: %s is skipped by a clock change in time zone %s", c.RowLocation(r.index), time.Unix(wall, 0).UTC().Format("2006-01-02 15:04"), c.loc),
				question{key: "zone", values: []string{fmt.Sprintf("Etc/GMT%+d", -c.offsetAt(wall-86400)/3600)}, comment: " if the meter keeps standard time all year"})
		}
		in := interval{row: r.index, stamp: instants[0]}
		if taken[in.stamp] || (r.inRepeatedHour && c.repeatedHour < 0) {
			in.stamp = instants[len(instants)-1]
		}
		taken[in.stamp] = true
		if !c.ends {
			in.to = c.endAfter(r, in.stamp)
		}
		c.intervals = append(c.intervals, in)
	}
	return nil
}

// orderRows puts the oldest row first, and reads 00:00 as 24:00 where it closes the rows of its own date.
func (c *meterTimes) orderRows() {
	wall := func(i int) int64 { return c.rows[i].wallSeconds(c.dateOrder) }
	trend := 0
	for i := range c.rows[1:] {
		trend += cmp.Compare(wall(i+1), wall(i))
	}
	if trend < 0 {
		slices.Reverse(c.rows)
	}
	for i := 1; i < len(c.rows); i++ {
		r, before := &c.rows[i], c.rows[i-1]
		// In a file that begins at midnight, such a row begins another register.
		if r.secs == 0 && before.secs >= 23*3600 && r.day == before.day && c.rows[0].secs != 0 {
			r.secs = 86400
		}
	}
}

// timeRange matches a cell with both bounds, of which the stamp is the first.
var timeRange = pattern.New(`:\d\d\D*[ \x{a0}](-|\x{2013}|to|bis)[ \x{a0}]|^\s*[\d:]+[-\x{2013}][\d:]+\s*$`)

// detectEnds decides whether the stamps end their intervals: by the option, by the names of the columns, or because
// they run from one interval after midnight to midnight.
func (c *meterTimes) detectEnds() {
	walls := make([]int64, len(c.rows))
	for i, r := range c.rows {
		walls[i] = r.wallSeconds(c.dateOrder)
	}
	slices.Sort(walls)
	walls = slices.Compact(walls)
	first, last := walls[0], walls[len(walls)-1]
	const edge = 4 // So many stamps show the step at an edge, even if a row is missing.
	itself := func(wall int64) int64 { return wall }
	step, lastStep := mostFrequentStep(walls[:min(edge, len(walls))], itself), mostFrequentStep(walls[max(len(walls)-edge, 0):], itself)
	name := c.Columns[c.stampColumn()]
	if !startName.MatchString(name) && !namesEnd(name) {
		name += " " + c.Columns[c.Time]
	}
	switch {
	case c.opts.Times != "":
		c.ends = c.opts.Times == "end"
	case startName.MatchString(name) || c.endClock >= 0 || (c.endDate >= 0 && c.hour < 0):
	case c.MostCells(c.stampColumn(), timeRange.MatchString):
	case namesEnd(name) || hourEndingName.MatchString(name) || slices.ContainsFunc(c.rows, func(r parsedRow) bool { return r.secs == 86400 }):
		c.ends = true
	case step > 0 && first%86400 == step && last%86400 == 0:
		c.ends = true
	case last-first >= 22*3600 && step <= 3600:
		// The stamps are starts unless one edge looks otherwise, or a change of length makes the sum depend on it.
		wholeDays := first%86400 == 0 && (last+lastStep)%86400 == 0
		beginsLate := first%86400 == step || first%3600 == step
		endsAtMidnight := first%86400 != 0 && (last%86400 == 0 || c.isLocalMidnight(c.rows[len(c.rows)-1]))
		c.mayBeEnds = !wholeDays && (beginsLate || endsAtMidnight || lastStep != step)
	}
}

// isLocalMidnight reports whether a row's time is midnight in the chosen zone, whatever offset it is written in.
func (c *meterTimes) isLocalMidnight(r parsedRow) bool {
	instants, _ := c.instantsOf(r, false)
	return len(instants) > 0 && (instants[0]+c.offsetAt(instants[0]))%86400 == 0
}

// instantsOf returns the instants at which the clocks show a row's time, in order. An end may also be written as
// the clocks would have shown it, had they not changed just then.
func (c *meterTimes) instantsOf(r parsedRow, isEnd bool) ([]int64, error) {
	wall := r.wallSeconds(c.dateOrder)
	if r.timestamp.zone != "" {
		at, err := c.zonedInstant(&r, wall)
		return []int64{at}, err
	}
	found, n := c.instantsForWallTime(wall)
	instants := found[:n:n]
	if isEnd {
		before, n := c.instantsForWallTime(wall - 1)
		for _, at := range before[:n] {
			instants = append(instants, at+1)
		}
		slices.Sort(instants)
	}
	return instants, nil
}

// endAfter returns the end that a row states for the interval that begins at from, or 0.
func (c *meterTimes) endAfter(r parsedRow, from int64) int64 {
	end, _ := c.statedEnd(r)
	if !end.hasClock {
		return 0
	}
	if end.secs == 0 && end.day == r.day {
		end.secs = 86400
	}
	instants, _ := c.instantsOf(parsedRow{index: r.index, timestamp: end}, true)
	for _, at := range instants {
		if at > from {
			return at + shortOfEnd(at-from)
		}
	}
	return 0
}

// shortOfEnd returns the seconds by which an inclusive end such as 00:14 or 00:14:59 precedes the true one.
func shortOfEnd(seconds int64) int64 {
	switch {
	case seconds%60 == 59:
		return 1
	case seconds%300 == 240:
		return 60
	}
	return 0
}

// dropRepeats leaves out rows that repeat another, as where two exports overlap. It returns two rows for the same
// time if they differ, or if there are as many repeats as other rows: then they are no accident.
func (c *meterTimes) dropRepeats() (a, b int, conflict bool) {
	var kept []interval
	for _, in := range c.intervals {
		if len(kept) == 0 || kept[len(kept)-1].stamp != in.stamp {
			kept = append(kept, in)
			continue
		}
		a, b = kept[len(kept)-1].row, in.row
		if !slices.Equal(c.Rows[a], c.Rows[b]) {
			return a, b, true
		}
	}
	repeats := len(c.intervals) - len(kept)
	if repeats > 0 {
		c.AddNote("skipped duplicates: %s", display.Count(int64(repeats), "row"))
	}
	c.intervals = kept
	return a, b, repeats > 0 && repeats >= len(kept)
}

var durationName = pattern.New(`(?i)duration|length|resol|dauer|^pas\b`)

// statedLength returns the seconds in a cell such as PT15M or 15, or 0. Other plain numbers than 5 to 60 may not
// be minutes.
func statedLength(cell string) int64 {
	cell = strings.ToLower(trimCell(cell))
	if minutes, err := strconv.ParseInt(cell, 10, 64); err == nil && minutes >= 5 && minutes <= 60 {
		return minutes * 60
	}
	d, _ := time.ParseDuration(strings.TrimPrefix(cell, "pt"))
	if d < 0 || d >= 23*time.Hour { // The length of a day depends on the clocks.
		return 0
	}
	return int64(d / time.Second)
}

// setBounds completes each interval from its stated end, its stated length, or the distance to its neighbours.
func (c *meterTimes) setBounds() error {
	first := c.intervals[0]
	if c.mayBeEnds {
		return ask(workload.Errorf(workload.Invalid, "%s: cannot tell whether %q is the start or the end of its interval", c.RowLocation(first.row), Cell(c.Rows[first.row], c.stampColumn())),
			question{key: "times", values: []string{"end", "start"}})
	}
	inferred := c.inferLengths()
	lengthColumn := slices.IndexFunc(c.Columns, durationName.MatchString)
	short := shortOfEnd(first.stamp)
	if slices.ContainsFunc(c.intervals, func(in interval) bool { return shortOfEnd(in.stamp) != short }) {
		short = 0
	}
	for i := range c.intervals {
		in := &c.intervals[i]
		length := inferred[i]
		if lengthColumn >= 0 {
			length = cmp.Or(statedLength(Cell(c.Rows[in.row], lengthColumn)), length)
		}
		if length == 0 && in.to == 0 {
			if c.ends {
				return c.singleEndError()
			}
			length, c.lengthAssumed = 86400, true
		}
		if c.ends {
			in.to = in.stamp + short
			in.from = in.to - length
		} else {
			in.from, in.to = in.stamp, cmp.Or(in.to, in.stamp+length)
		}
		if i > 0 && in.from < c.intervals[i-1].to {
			return workload.Errorf(workload.Invalid, "%s: the interval overlaps that of %s", c.RowLocation(in.row), c.RowLocation(c.intervals[i-1].row)).
				Hint("keep one row for each meter and interval, without totals")
		}
	}
	return nil
}

// inferLengths returns each interval's distance to its neighbour, except at a gap, where the length before it goes on.
// A longer distance is a new length if it occurs three times in a row, or twice at the file's edge.
func (c *meterTimes) inferLengths() []int64 {
	n := len(c.intervals) - 1
	lengths := make([]int64, n+1)
	for i := range n {
		lengths[i] = c.intervals[i+1].stamp - c.intervals[i].stamp
	}
	if c.ends { // Ends are starts when time runs backwards.
		slices.Reverse(lengths[:n])
	}
	step := mostFrequentStep(c.intervals, func(in interval) int64 { return in.stamp })
	for i := 0; i < n; {
		distance, next := lengths[i], i+1
		for next < n && lengths[next] == distance {
			next++
		}
		run := next - i
		if run >= 3 || (run == 2 && (i == 0 || next == n)) || (distance < step && step%distance == 0) {
			step = distance
		}
		// Days, months and the times of a logger vary without leaving anything out.
		isGap := 2*distance > 3*step && (distance%step == 0 || distance > 3600)
		for ; i < next; i++ {
			if isGap {
				lengths[i] = step
			}
		}
	}
	lengths[n] = step
	if c.ends {
		slices.Reverse(lengths)
	}
	return lengths
}
