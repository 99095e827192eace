package tabular

import (
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload/pattern"
)

// Some tables have a column for each hour of a day, or a line for each hour and a
// column for each day. Both become rows with a day and an hour, which the rules of
// hours then settle: a twenty-fifth, a missing one, and where counting begins.

// hourColumn parts the name of such a column: "Price EUR/MWh Hour 3B", "HE 05",
// "02:00 - 03:00", "13h".
var hourColumn = pattern.New(`(?i)^(.*?)[ _(]*(?:(?:hour|stunde|heure|hora|godzina|godz\.?|hodina|uur|timme|saat|час|hr|he|h|period|interval|quarter|von)(?: ?(ending|beginning))?[ _-]*)?` +
	`([0-9]{1,3}(?:[:h][0-9]{2})?(?:(?: ?- ?| ?\x{2013} ?| bis | to )[0-9]{1,2}(?::[0-9]{2})?)? ?[AB]?)\)? ?(?:h|uhr|час|ч)?\.?$`)

// ofDay is a column that says something of the whole day.
var ofDay = pattern.New(`(?i)^(min|max|avg|mean|average|total|sum|base|peak|off-?peak|mittel|durchschnitt|summe|среднее|итого)`)

// unfold makes a row of each hour where a table has a column for each. Several
// series side by side stay so.
func (t *Table) unfold() {
	type hour struct {
		column int
		text   string
	}
	hours := map[string][]hour{} // by the name of the series
	var order []string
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
			order = append(order, series)
		}
		hours[series] = append(hours[series], hour{c, strings.NewReplacer(" bis ", "-", " to ", "-").Replace(m[3])})
	}
	order = slices.DeleteFunc(order, func(series string) bool { return len(hours[series]) < 23 || len(hours[series]) != len(hours[order[0]]) })
	if len(order) == 0 {
		return
	}
	folded := map[int]bool{}
	for _, series := range order {
		for _, h := range hours[series] {
			folded[h.column] = true
		}
	}
	var beside []int
	for c, column := range t.Columns {
		if !folded[c] && !ofDay.MatchString(column) {
			beside = append(beside, c)
		}
	}
	out := *t
	out.Columns, out.Rows, out.Lines = append(t.ColumnNames(beside), name), nil, nil
	for _, series := range order {
		if series == "" {
			series = "value"
		}
		out.Columns = append(out.Columns, series)
	}
	for i, row := range t.Rows {
		for n, h := range hours[order[0]] {
			cells := make([]string, 0, len(out.Columns))
			for _, c := range beside {
				cells = append(cells, Cell(row, c))
			}
			cells = append(cells, h.text)
			for _, series := range order {
				cells = append(cells, Cell(row, hours[series][n].column))
			}
			out.Rows = append(out.Rows, cells)
			if t.Lines != nil {
				out.Lines = append(out.Lines, t.Lines[i])
			}
		}
	}
	if t.counted != nil {
		out.spelled, out.counted = map[int]string{}, map[int]bool{}
		for i, series := range order {
			at := len(beside) + 1 + i
			for _, h := range hours[series] {
				if out.spelled[at] == "" && t.spelled[h.column] != "" {
					out.spelled[at] = t.spelled[h.column]
				}
				out.counted[at] = out.counted[at] || t.counted[h.column]
			}
		}
	}
	*t = out
}

// unturn makes rows of a table that has its days side by side and its hours below each
// other.
func (t *Table) unturn() bool {
	all, lines := t.Rows, t.Lines
	isDay := func(c string) bool {
		m, ok := readMoment(c)
		return ok && !m.clock
	}
	isHour := func(row []string) bool {
		_, clock := readClock(Cell(row, 0))
		_, _, number := hourNumber(Cell(row, 0))
		return (clock || number) && len(row) > 1 && slices.ContainsFunc(row[1:], isAmount)
	}
	for i, row := range all[:min(len(all), 30)] {
		if len(row) < 2 || !slices.ContainsFunc(row[1:], isDay) || isDay(row[0]) || i+3 >= len(all) || !isHour(all[i+1]) || !isHour(all[i+2]) || !isHour(all[i+3]) {
			continue
		}
		name := strings.TrimSpace(row[0])
		if !hourName.MatchString(name) {
			name = "Hour"
		}
		t.Columns, t.top, t.Rows, t.Lines = []string{"Date", name, "value"}, lines[i], nil, nil
		for c := 1; c < len(row); c++ {
			for k := i + 1; k < len(all) && isDay(row[c]); k++ {
				if isHour(all[k]) {
					t.Rows, t.Lines = append(t.Rows, []string{row[c], all[k][0], Cell(all[k], c)}), append(t.Lines, lines[k])
				}
			}
			if t.counted != nil {
				t.counted[2] = t.counted[2] || t.counted[c]
				if t.spelled[2] == "" {
					t.spelled[2] = t.spelled[c]
				}
			}
		}
		return true
	}
	return false
}
