package tabular

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload/pattern"
)

// Some tables have a column for each hour, or a column for each day. Both become rows with a date and an hour,
// so that one set of rules handles days of 23 or 25 hours.

// hourColumn splits the name of an hour's column, such as "Price EUR/MWh Hour 3B", "HE 05", "02:00 - 03:00" or
// "13h".
var hourColumn = pattern.New(`(?i)^(.*?)[ _(]*(?:(?:hour|stunde|heure|hora|godzina|godz\.?|hodina|uur|timme|saat|час|hr|he|h|period|interval|quarter|von)(?: ?(ending|beginning))?[ _-]*)?` +
	`([0-9]{1,3}(?:[:h][0-9]{2})?(?:(?: ?- ?| ?\x{2013} ?| bis | to )[0-9]{1,2}(?::[0-9]{2})?)? ?[AB]?)\)? ?(?:h|uhr|час|ч)?\.?$`)

// dailyAggregateName matches a column that sums up the whole day.
var dailyAggregateName = pattern.New(`(?i)^(min|max|avg|mean|average|total|sum|base|peak|off-?peak|mittel|durchschnitt|summe|среднее|итого)`)

// unpivotHours turns a table with a column for each hour into one with a row for each hour. Each series keeps
// a column of its own.
func (t *Table) unpivotHours() error {
	type hour struct {
		column int
		text   string
	}
	hours := map[string][]hour{} // The key is the name of the series.
	var seriesNames []string
	name := "Hour"
	for c, column := range t.Columns {
		m := hourColumn.FindStringSubmatch(column)
		if m == nil {
			continue
		}
		if strings.EqualFold(m[2], "ending") {
			name = "Hour Ending"
		}
		series := strings.TrimRight(m[1], " _-:([")
		if hours[series] == nil {
			seriesNames = append(seriesNames, series)
		}
		hours[series] = append(hours[series], hour{c, strings.NewReplacer(" bis ", "-", " to ", "-").Replace(m[3])})
	}
	seriesNames = slices.DeleteFunc(seriesNames, func(series string) bool {
		return len(hours[series]) < 23 || len(hours[series]) != len(hours[seriesNames[0]])
	})
	if len(seriesNames) == 0 {
		return nil
	}
	folded := map[int]bool{}
	for _, series := range seriesNames {
		for _, h := range hours[series] {
			folded[h.column] = true
		}
	}
	var kept []int
	for c, column := range t.Columns {
		if !folded[c] && !dailyAggregateName.MatchString(column) {
			kept = append(kept, c)
		}
	}
	out := *t
	out.Columns, out.Rows, out.Lines = append(t.ColumnNames(kept), name), nil, nil
	for _, series := range seriesNames {
		if series == "" {
			series = "value"
		}
		out.Columns = append(out.Columns, series)
	}
	var b budget
	for i, row := range t.Rows {
		for n, h := range hours[seriesNames[0]] {
			cells := make([]string, 0, len(out.Columns))
			for _, c := range kept {
				cells = append(cells, Cell(row, c))
			}
			cells = append(cells, h.text)
			for _, series := range seriesNames {
				cells = append(cells, Cell(row, hours[series][n].column))
			}
			if err := b.spendRow(cells); err != nil {
				return t.limitError(err)
			}
			out.Rows = append(out.Rows, cells)
			if t.Lines != nil {
				out.Lines = append(out.Lines, t.Lines[i])
			}
		}
	}
	if t.realNumbers != nil {
		out.textNumbers, out.realNumbers = map[int]string{}, map[int]bool{}
		for i, series := range seriesNames {
			at := len(kept) + 1 + i
			for _, h := range hours[series] {
				if out.textNumbers[at] == "" && t.textNumbers[h.column] != "" {
					out.textNumbers[at] = t.textNumbers[h.column]
				}
				out.realNumbers[at] = out.realNumbers[at] || t.realNumbers[h.column]
			}
		}
	}
	*t = out
	return nil
}

// unpivotDays turns a table with a column for each day into one with a row for each day and hour. It reports
// whether the table had that shape.
func (t *Table) unpivotDays() (bool, error) {
	all, lines := t.Rows, t.Lines
	isDay := func(c string) bool {
		m, ok := parseTimestamp(c)
		return ok && !m.hasClock
	}
	isHour := func(row []string) bool {
		_, clock := parseTimeOfDay(Cell(row, 0))
		_, _, number := parseHourNumber(Cell(row, 0))
		return (clock || number) && len(row) > 1 && slices.ContainsFunc(row[1:], isAmount)
	}
	for i, row := range all[:min(len(all), 30)] {
		if len(row) < 2 || !slices.ContainsFunc(row[1:], isDay) || isDay(row[0]) || isHour(row) || i+3 >= len(all) || !isHour(all[i+1]) || !isHour(all[i+2]) || !isHour(all[i+3]) {
			continue
		}
		name := strings.TrimSpace(row[0])
		if !hourName.MatchString(name) {
			name = "Hour"
		}
		t.Columns, t.headerLine, t.Rows, t.Lines = []string{"Date", name, "value"}, lines[i], nil, nil
		var hourRows []int
		for k := i + 1; k < len(all); k++ {
			if isHour(all[k]) {
				hourRows = append(hourRows, k)
			}
		}
		var b budget
		for c := 1; c < len(row); c++ {
			ofDay := hourRows
			if !isDay(row[c]) {
				ofDay = nil
			}
			for _, k := range ofDay {
				cells := []string{row[c], all[k][0], Cell(all[k], c)}
				if err := b.spendRow(cells); err != nil {
					return true, t.limitError(err)
				}
				t.Rows, t.Lines = append(t.Rows, cells), append(t.Lines, lines[k])
			}
			if t.realNumbers != nil {
				t.realNumbers[2] = t.realNumbers[2] || t.realNumbers[c]
				if t.textNumbers[2] == "" {
					t.textNumbers[2] = t.textNumbers[c]
				}
			}
		}
		return true, nil
	}
	return false, nil
}
