package tabular

import (
	"cmp"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/display"
)

// Reading is the energy that a site drew in one interval.
type Reading struct {
	From, To  workload.Instant
	WattHours *big.Rat
}

// Meter holds the readings of one meter or register. They are in order of time, and do not overlap.
type Meter struct {
	Name     string
	Readings []Reading
}

// Gaps returns the periods between readings.
func (m Meter) Gaps() []Gap {
	var out []Gap
	for i := 1; i < len(m.Readings); i++ {
		if from, to := m.Readings[i-1].To, m.Readings[i].From; from < to {
			out = append(out, Gap{from, to})
		}
	}
	return out
}

// MeterOptions answer the questions that a meter file leaves open.
type MeterOptions struct {
	Columns []string            // The readings of these columns add up.
	Where   map[string][]string // The rows with any of a column's values count, and add up.
	Unit    string              // It is a unit of energy or of mean power, such as kWh or W.
	Values  string              // It is "interval" or "cumulative".
	// These mean the same as in a Feed's source.
	Zone, Times, Hours, Dates, Decimal string
}

// check refuses a misspelt answer, which would otherwise act as one of the others.
func (o MeterOptions) check() error {
	for _, c := range []struct{ key, value, allowed string }{
		{"values", o.Values, "interval cumulative"},
		{"times", o.Times, "start end"},
		{"hours", o.Hours, "clock counted"},
		{"dates", o.Dates, "day-first month-first"},
		{"decimal", o.Decimal, "comma point"},
	} {
		if allowed := strings.Fields(c.allowed); c.value != "" && !slices.Contains(allowed, c.value) {
			return ask(workload.Errorf(workload.Invalid, "%s: %q is not known", c.key, c.value), question{key: c.key, values: allowed})
		}
	}
	if o.Unit != "" && unitNamed(o.Unit) == nil {
		return askReadingUnit(workload.Errorf(workload.Invalid, "%q is not a unit of energy or power", o.Unit))
	}
	return nil
}

// meterReader turns the table of a meter file into meters.
type meterReader struct {
	opts   MeterOptions
	roles  Roles // Its Value is the column that is being read.
	picked []int // The user has chosen the rows by these columns.
	labels []int // These columns describe the rows, with words or codes.
	// The next three fields describe the column that is being read.
	format     NumberFormat
	unitColumn int                             // This column states the unit of each row, or it is -1.
	unitOf     func(label string) *readingUnit // It returns the unit of a row with this text in unitColumn, or nil.
	notes      []string
}

// ReadMeters reads the consumption of each meter and register in a supplier's file. It leaves out exported and
// reactive energy. The notes say how it read the file.
func ReadMeters(path string, opts MeterOptions) (meters []Meter, notes []string, err error) {
	in, err := DecodeFile(path)
	if err != nil {
		return nil, nil, err
	}
	return parseMeters(path, in, opts)
}

func parseMeters(name string, in Text, opts MeterOptions) (meters []Meter, notes []string, err error) {
	if err := opts.check(); err != nil {
		return nil, nil, err
	}
	columns := opts.Columns
	if len(columns) == 0 {
		columns = []string{""}
	}
	done := map[[2]string]bool{}
	for _, column := range columns { // Each column may be in a sheet or list of its own.
		m := meterReader{opts: opts}
		t, err := m.readTable(name, in, column)
		if err != nil {
			return nil, nil, err
		}
		values, err := m.chooseColumns(t, column)
		if err != nil {
			return nil, nil, err
		}
		for _, m.roles.Value = range values {
			key := [2]string{t.path, t.Columns[m.roles.Value]}
			if done[key] {
				continue
			}
			done[key] = true
			some, err := m.readColumn(t)
			if err != nil {
				return nil, nil, err
			}
			meters = append(meters, some...)
		}
		notes = append(notes, m.notes...)
	}
	slices.Sort(notes)
	return meters, slices.Compact(notes), nil
}

func (m *meterReader) note(format string, args ...any) {
	m.notes = append(m.notes, fmt.Sprintf(format, args...))
}

// readTable returns the rows that the user selects, and finds their times.
func (m *meterReader) readTable(name string, in Text, column string) (*Table, error) {
	opts := Options{FeedSource: config.FeedSource{Column: column, Where: map[string]string{}}}
	for key, values := range m.opts.Where { // The order does not matter.
		opts.Where[key] = values[0]
	}
	if in.IsWorkbook() && len(m.opts.Where["sheet"]) > 1 {
		return nil, workload.Errorf(workload.Invalid, "%s: cannot combine several sheets", name).Hint("name one, or copy their rows into one sheet")
	}
	t, err := parseTable(name, in, &opts)
	if err != nil {
		return nil, err
	}
	if len(t.Rows) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: there is no row below the header", t.HeaderLocation()).Hint("export a period that has readings")
	}
	if err := t.unpivotHours(); err != nil {
		return nil, err
	}
	t.numberEqualNames()
	m.notes = t.Notes
	for _, key := range slices.Sorted(maps.Keys(opts.Where)) {
		c, err := t.filterColumn(key, m.opts.Where[key]...)
		if err != nil {
			return nil, err
		}
		m.picked = append(m.picked, c)
	}
	m.roles, _ = t.seriesRoles()
	if m.roles.Time < 0 {
		return nil, t.noTimeError()
	}
	isFraction := func(name string) bool {
		return isAmount(name) && strings.Count(name, ".")+strings.Count(name, ",") == 1
	}
	if name := t.Columns[m.roles.Time]; slices.ContainsFunc(t.Columns, isFraction) || (strings.ContainsAny(name, "0123456789") && slices.ContainsFunc(t.Columns, isAmount)) {
		return nil, workload.Errorf(workload.Invalid, "%s: the line with %q is neither a header nor a reading", t.HeaderLocation(), name).Hint("correct the line")
	}
	return t, nil
}

// readColumn reads the current column of values, with a Meter for each meter and register in its rows.
func (m *meterReader) readColumn(t *Table) (meters []Meter, err error) {
	t = m.dropRemarks(t)
	// The rows of exported energy may be the only ones that show the decimal mark.
	if m.format, err = t.NumberFormatOf(m.roles.Value, m.opts.Decimal); err != nil {
		return nil, err
	}
	m.findUnit(t)
	if t, err = m.keepConsumption(t); err != nil {
		return nil, err
	}
	ids := slices.DeleteFunc(slices.Clone(m.labels), func(c int) bool { return !meterName.MatchString(NormalizeWords(t.Columns[c])) })
	meters, err = m.readGroups(t, "", ids)
	if err == nil && len(meters) == 0 {
		err = workload.Errorf(workload.Invalid, "%s: column %q has no readings", t.HeaderLocation(), t.Columns[m.roles.Value]).Hint("export a period that has readings")
	}
	return meters, err
}

// readGroups splits a table by the cells in some columns, and reads each part.
func (m *meterReader) readGroups(t *Table, prefix string, columns []int) (meters []Meter, err error) {
	groups := map[string]*Table{}
	var names []string
	for i, row := range t.Rows {
		name := prefix
		for _, c := range columns {
			name += " " + trimCell(Cell(row, c))
		}
		if groups[name] == nil {
			groups[name], names = t.withoutRows(), append(names, name)
		}
		groups[name].copyRow(t, i)
	}
	for _, name := range names {
		some, err := m.readGroup(groups[name], strings.TrimSpace(name))
		if err != nil {
			return nil, err
		}
		meters = append(meters, some...)
	}
	return meters, nil
}

// readGroup reads the rows of one meter. Registers that take turns, as day and night do, form one series.
// Registers with rows for the same time are split, if they are known to add up.
func (m *meterReader) readGroup(t *Table, name string) ([]Meter, error) {
	if !t.hasValues(m.roles.Value) {
		return nil, nil
	}
	times, err := m.resolveTimes(t)
	if err != nil {
		return nil, err
	}
	if a, b, found := times.dropRepeats(); found {
		register, err := m.findRegisterColumn(t, a, b)
		if err != nil {
			return nil, err
		}
		return m.readGroups(t, name, []int{register})
	}
	readings, err := m.toReadings(times)
	if len(readings) == 0 {
		return nil, err
	}
	m.notes = append(m.notes, t.Notes...)
	return []Meter{{cmp.Or(name, t.Columns[m.roles.Value]), readings}}, nil
}

// dropRemarks leaves out totals, repeated headers and remarks. Other rows without a time stay, and are refused later.
func (m *meterReader) dropRemarks(t *Table) *Table {
	out := t.withoutRows()
	hasTime := func(row []string) bool {
		_, ok := t.parseTime(Cell(row, m.roles.Time))
		return ok && (m.roles.hour < 0 || isHourCell(Cell(row, m.roles.hour)))
	}
	footer := len(t.Rows)
	for footer > 0 && !hasTime(t.Rows[footer-1]) && !strings.ContainsAny(Cell(t.Rows[footer-1], m.roles.Time)+Cell(t.Rows[footer-1], m.roles.hour), "0123456789") {
		footer--
	}
	for i, row := range t.Rows[:footer] {
		value := strings.TrimSpace(Cell(row, m.roles.Value))
		hasValue := !IsMissing(value) && value != t.Columns[m.roles.Value]
		if hasTime(row) || (hasValue && !slices.ContainsFunc(row, totalWords.MatchString)) {
			out.copyRow(t, i)
		}
	}
	if n := len(t.Rows) - len(out.Rows); n > 0 {
		m.note("left out as they have no time: %s", display.Count(int64(n), "line"))
	}
	return out
}
