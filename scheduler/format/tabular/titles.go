package tabular

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// Some tables have no header, or state their date or unit in a title. This file gives them the usual columns
// before any other rule sees them.

// isTitle reports whether all fields of a line but the first are blank.
func isTitle(row []string) bool { return len(row) > 0 && allBlank(row[1:]) }

// nameHeaderlessColumns makes up column names for a table without a header, and drops the rows above firstRow.
func (t *Table) nameHeaderlessColumns(firstRow int) {
	title := ""
	if firstRow > 0 {
		title = strings.ToUpper(strings.TrimSpace(t.Rows[firstRow-1][0]))
	}
	t.Rows, t.Lines, t.Headerless = t.Rows[firstRow:], t.Lines[firstRow:], true
	width := 0
	for _, row := range t.Rows {
		width = min(max(width, len(row)), maxColumns)
	}
	for c := range width {
		t.Columns = append(t.Columns, fmt.Sprint("column ", c+1))
	}
	if strings.HasPrefix(title, "MARGINALP") && width >= 6 { // OMIE publishes its marginal prices in this form.
		copy(t.Columns, []string{"Date", "month", "day", "Period", "Portugal [EUR/MWh]", "Spain [EUR/MWh]"})
		return
	}
	t.AddNote("there is no header: columns are named by their position")
	at := slices.IndexFunc(t.Rows[0], IsTime)
	if at < 0 {
		return
	}
	t.Columns[at] = "time"
	onlyDates, dateRepeats := t.inspectDates(at)
	for c := at + 1; c < width && onlyDates && dateRepeats; c++ {
		if t.hasValues(c) {
			if t.MostCells(c, func(c string) bool { _, _, ok := parseHourNumber(c); return ok }) {
				t.Columns[c] = "Period"
			}
			return
		}
	}
}

var datePartNames = [3]*pattern.Pattern{
	pattern.New(`(?i)^\s*(year|yyyy|jahr|a\x{f1}o|ano|anno|ann\x{e9}e|rok|год)\s*$`),
	pattern.New(`(?i)^\s*(month|mm|monat|mes|m\x{ea}s|mese|mois|месяц)\s*$`),
	pattern.New(`(?i)^\s*(day|dd|tag|d[i\x{ed}]a|giorno|jour|день)\s*$`),
}

// joinDateColumns merges columns for year, month and day into the first of them, and clears the other two.
// Without a header it tries the first three columns in that order.
func joinDateColumns(all [][]string) {
	at, from := [3]int{0, 1, 2}, 0
	for i, row := range all[:min(len(all), 30)] {
		var named [3]int
		for n, part := range datePartNames {
			named[n] = slices.IndexFunc(row, part.MatchString)
		}
		if !slices.Contains(named[:], -1) {
			at, from = named, i+1
			break
		}
	}
	dayIn := func(row []string) (string, bool) {
		var n [3]int
		for i, c := range at {
			n[i], _ = strconv.Atoi(strings.TrimSpace(Cell(row, c)))
		}
		if len(row) < 4 || daysSinceEpoch(n[0], n[1], n[2]) == noDay {
			return "", false
		}
		return fmt.Sprintf("%04d-%02d-%02d", n[0], n[1], n[2]), true
	}
	if _, ok := dayIn(all[(from+len(all)-1)/2]); !ok {
		return
	}
	if from > 0 {
		all[from-1][at[0]] = "Date"
	}
	for _, row := range all[from:] {
		if day, ok := dayIn(row); ok {
			row[at[0]], row[at[1]], row[at[2]] = day, "", ""
		}
	}
}

// readTitleUnit records the unit of an energy price that a title states.
func (t *Table) readTitleUnit() {
	for _, row := range t.Rows[:min(len(t.Rows), 10)] {
		text := strings.Join(row, " ")
		if len(text) > 400 || (!isTitle(row) && (len(findTitleDates(row)) == 0 || slices.ContainsFunc(row, isAmount))) {
			continue
		}
		if u, err := ParseUnit(text, "EUR"); err == nil && u.quantity == "energy" && strings.Count(normalizeUnit(text), "wh") == 1 {
			t.metadata = map[string]string{"unit": text}
			return
		}
	}
}

var (
	dateInText = pattern.New(`\b(\d{4}[-/.]\d\d?[-/.]\d\d?|\d\d?[-/.]\d\d?[-/.]\d{4}|\d\d?\.?[ -]\p{L}{3,9}\.?[ -]\d{4}|\p{L}{3,9}\.? \d\d?,? \d{4})\b`)
	// publicationWords matches words such as "updated" or "exported", which precede the date on which a file was written.
	publicationWords = pattern.New(`(?i)updat|creat|publi|generat|issu|export|download|print|as of|emisi|erstellt|\bstand\b`)
	dayName          = pattern.New(`(?i)date|datum|fecha|\bdata\b|\bday$|\btag\b|дата`)
)

// maxTitleDates bounds the dates that are kept of a title, which must name one.
const maxTitleDates = 20

// findTitleDates returns the dates in a title row, except for the date on which the file was written.
func findTitleDates(row []string) (days []string) {
	for i, c := range row {
		end := 0
		for _, at := range dateInText.Get().FindAllStringIndex(c, maxTitleDates-len(days)) {
			before := c[end:at[0]]
			if at[0] == 0 && !strings.ContainsAny(Cell(row, i-1), "0123456789") {
				before = Cell(row, i-1)
			}
			if day := c[at[0]:at[1]]; IsTime(day) && !publicationWords.MatchString(before) && !slices.Contains(days, day) {
				days = append(days, day)
			}
			end = at[1]
		}
	}
	return days
}

func isHourCell(c string) bool {
	_, clock := parseTimeOfDay(c)
	_, _, number := parseHourNumber(c)
	return clock || number
}

// findHoursHeader finds the header of a table that has hours and no dates. The hours may be its rows or its
// columns.
func findHoursHeader(all [][]string) (header int, found bool) {
	for i, row := range all[:min(len(all)-1, 30)] {
		below, hours := all[i+1], 0
		if slices.ContainsFunc(below, IsTime) || !slices.ContainsFunc(below, isAmount) || slices.ContainsFunc(row, dayName.MatchString) {
			continue
		}
		for c, name := range row {
			if hourColumn.MatchString(strings.TrimSpace(name)) {
				hours++
			} else if len(row) > 1 && hourName.MatchString(name) && isHourCell(Cell(below, c)) && !slices.ContainsFunc(row, IsTime) && !isTitle(row) && !isNumericTime(below[0]) {
				return i, true
			}
		}
		if hours >= 23 && !slices.ContainsFunc(row, IsTime) && !isNumericTime(row[0]) && !isNumericTime(below[0]) {
			return i, true
		}
	}
	return 0, false
}

// applyTitleDate gives each row of a table of hours the date of the title above it. It reports whether the
// table is of that kind.
func (t *Table) applyTitleDate() (dated bool, err error) {
	all, lines := t.Rows, t.Lines
	header, found := findHoursHeader(all)
	if !found {
		return false, nil
	}
	var days []string
	t.Rows, t.Lines, t.headerLine, t.titles = nil, nil, lines[header], all[:header]
	for _, name := range all[header] {
		t.Columns = append(t.Columns, strings.Join(strings.Fields(name), " "))
	}
	if t.Columns[0] == "" {
		t.Columns[0] = "series"
	}
	width, below := len(t.Columns), false
	t.Columns = append(t.Columns, "Date")
	var b budget
	for i, row := range all {
		named := findTitleDates(row)
		switch {
		case i == header || slices.EqualFunc(row, all[header], func(a, b string) bool { return strings.EqualFold(strings.TrimSpace(a), strings.TrimSpace(b)) }):
		case i < header || len(named) > 0:
			if below {
				days, below = nil, false
			}
			days = slices.Compact(append(days, named...))
			days = days[:min(len(days), maxTitleDates)]
		case (isTitle(row) && !isHourCell(row[0])) || dailyAggregateName.MatchString(strings.TrimSpace(row[0])):
			// The line is a remark or a total.
		case len(days) != 1:
			return true, workload.Errorf(workload.Invalid, "%s:%d: the rows have hours and no day, so the title has to name one day; it names %s", t.Name, lines[i], JoinNames(append(days, "none")[:max(len(days), 1)])).
				Hint("write the day into a line above the header, such as 2026-11-20")
		case len(row) > width && !allBlank(row[width:]):
			return true, workload.Errorf(workload.Invalid, "%s:%d has %d fields, but the header has %d", t.Name, lines[i], len(row), width).
				Hint("if numbers have decimal commas, separate the fields with semicolons, or put the numbers in quotes")
		default:
			cells := make([]string, width+1)
			copy(cells, row)
			cells[width], below = days[0], true
			if err := b.spendRow(cells); err != nil {
				return true, t.limitError(err)
			}
			t.Rows, t.Lines = append(t.Rows, cells), append(t.Lines, lines[i])
		}
	}
	return true, nil
}
