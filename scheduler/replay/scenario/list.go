package scenario

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/sluice-project/sluice/scheduler/format/tabular"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// list is a table of devices or jobs. It finds columns by their usual names, and remembers which were used.
type list struct {
	*tabular.Table
	decimal  string // This answers the reader's question about a decimal mark.
	headings []heading
	used     map[int]bool
	noted    map[string]bool
	formats  map[int]tabular.NumberFormat
}

// heading is the name of a column in plain words. "Power (W)" has the words "power w", the name
// "power" and the unit "W".
type heading struct{ words, name, unit string }

// units maps the ways in which people write a unit to Sluice's own.
var units = map[string]string{
	"w": "W", "watt": "W", "watts": "W", "kw": "kW",
	"hs": "H/s", "kh": "kH/s", "khs": "kH/s", "mh": "MH/s", "mhs": "MH/s", "gh": "GH/s", "ghs": "GH/s",
	"t": "TH/s", "th": "TH/s", "ths": "TH/s", "ph": "PH/s", "phs": "PH/s", "sols": "Sol/s", "ksols": "kSol/s",
	"s": "s", "sec": "s", "secs": "s", "seconds": "s", "min": "m", "mins": "m", "minutes": "m", "h": "h", "hrs": "h", "hours": "h",
	"pcs": "pcs", "units": "pcs", "x": "pcs", "stk": "pcs", "stück": "pcs",
}

func wordsOf(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

func headingOf(text string) heading {
	words := slices.DeleteFunc(wordsOf(text), func(w string) bool {
		_, currency := config.Magnitude(strings.ToUpper(w))
		return currency || slices.Contains([]string{"per", "in", "of", "each", "unit", "utc"}, w)
	})
	h := heading{words: strings.Join(words, " ")}
	h.name = h.words
	for _, n := range []int{2, 1} {
		if rest := len(words) - n; rest >= 0 && units[strings.Join(words[rest:], "")] != "" {
			h.name, h.unit = strings.Join(words[:rest], " "), units[strings.Join(words[rest:], "")]
			break
		}
	}
	return h
}

// names are the usual names of one column, the most telling first.
type names []string

// matches also accepts words that run together, as in JobID.
func (h heading) matches(name string) bool {
	return h.words == name || h.name == name || strings.ReplaceAll(h.words, " ", "") == strings.ReplaceAll(name, " ", "")
}

// SplitPart splits FILE:COLUMN or FILE:SHEET, unless a file has that whole name.
func SplitPart(text string) (path, part string) {
	i := strings.LastIndexByte(text, ':')
	if _, err := os.Stat(text); err == nil || i < 0 {
		return text, ""
	}
	return text[:i], text[i+1:]
}

// readList reads FILE or FILE:SHEET. Its header has the column key, and as many of the others as possible.
func readList(file, decimal string, key names, others ...names) (*list, error) {
	path, sheet := SplitPart(file)
	text, err := decodeFile(path)
	if err != nil {
		return nil, err
	}
	t, err := parseList(path, text, sheet, key, others...)
	if err == nil {
		t.decimal = decimal
	}
	return t, err
}

func decodeFile(path string) (tabular.Text, error) {
	if _, err := os.Stat(path); err != nil {
		return tabular.Text{}, workload.Errorf(workload.Invalid, "%w", err)
	}
	return tabular.DecodeFile(path)
}

func parseList(name string, text tabular.Text, sheet string, key names, others ...names) (*list, error) {
	known := slices.Concat(append([]names{key}, others...)...)
	table, err := tabular.ReadList(name, text, sheet, func(row []string) (score int) {
		keyed := false
		for _, cell := range row {
			h := headingOf(cell)
			keyed = keyed || slices.ContainsFunc(key, h.matches)
			if slices.ContainsFunc(known, h.matches) {
				score++
			}
		}
		if !keyed {
			return 0
		}
		return score
	})
	if err != nil {
		return nil, err
	}
	t := &list{Table: table, used: map[int]bool{}, noted: map[string]bool{}, formats: map[int]tabular.NumberFormat{}}
	for c, column := range t.Columns {
		if len(t.Rows) > 0 && isUnitsRow(t.Rows[0]) {
			column += " " + tabular.Cell(t.Rows[0], c)
		}
		t.headings = append(t.headings, headingOf(column))
	}
	if len(t.Rows) > 0 && isUnitsRow(t.Rows[0]) {
		t.Rows, t.Lines = t.Rows[1:], t.Lines[1:]
	}
	return t, nil
}

// isUnitsRow reports whether a row holds only the units of the columns above it.
func isUnitsRow(row []string) bool {
	found := false
	for _, cell := range row {
		unit := units[strings.Join(wordsOf(cell), "")]
		if unit == "" && !tabular.IsMissing(cell) {
			return false
		}
		found = found || unit != ""
	}
	return found
}

// column takes the first unused column with one of some names. It returns -1 if there is none.
func (t *list) column(among names) int {
	for _, name := range among {
		for c, h := range t.headings {
			if !t.used[c] && h.matches(name) {
				t.used[c] = true
				return c
			}
		}
	}
	return -1
}

// unused names the columns that have values and were not taken.
func (t *list) unused() []string {
	var out []string
	for c, name := range t.Columns {
		if !t.used[c] && slices.ContainsFunc(t.Rows, func(row []string) bool { return !tabular.IsMissing(tabular.Cell(row, c)) }) {
			out = append(out, cmp.Or(name, "column "+strconv.Itoa(c+1)))
		}
	}
	return out
}

// noteOnce adds a note that many rows give cause for.
func (t *list) noteOnce(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !t.noted[note] {
		t.noted[note] = true
		t.AddNote("%s", note)
	}
}

// text returns a cell, or "" for a placeholder such as n/a.
func (t *list) text(row, column int) string {
	cell := tabular.Cell(t.Rows[row], column)
	if tabular.IsMissing(cell) {
		return ""
	}
	return strings.TrimPrefix(strings.Join(strings.Fields(cell), " "), "'")
}

func (t *list) bad(row, column int, want string) *workload.Error {
	return workload.Errorf(workload.Invalid, "%s: %s %.60q is not %s", t.RowLocation(row), t.Columns[column], strings.TrimSpace(tabular.Cell(t.Rows[row], column)), want)
}

// sums are what spreadsheets call a row that adds the others up.
var sums = []string{"total", "totals", "subtotal", "sum", "summe", "gesamt", "итого"}

// dropRemarks removes the rows of sums, and the remarks below the last row.
func (t *list) dropRemarks(isData func(row int) bool) {
	var rows [][]string
	var lines []int
	filled := func(row []string) []string { return slices.DeleteFunc(slices.Clone(row), tabular.IsMissing) }
	end := len(t.Rows)
	for end > 1 && len(filled(t.Rows[end-1])) == 1 && len(filled(t.Rows[0])) > 1 && !isData(end-1) {
		end--
	}
	for i, row := range t.Rows {
		cells := filled(row)
		if len(cells) == 0 {
			continue
		}
		isSum := slices.ContainsFunc(wordsOf(cells[0]), func(w string) bool { return slices.Contains(sums, w) })
		if i >= end || (isSum && !isData(i)) {
			t.AddNote("line %d is left out as a sum or a remark: %.60q", t.Lines[i], strings.Join(cells, " "))
			continue
		}
		rows, lines = append(rows, row), append(lines, t.Lines[i])
	}
	t.Rows, t.Lines = rows, lines
}

// number returns a cell's number with a decimal point, and the text around it.
func (t *list) number(row, column int, want string) (number, beside string, err error) {
	format, known := t.formats[column]
	if !known {
		format, err = t.NumberFormatOf(column, "")
		if key, _ := tabular.Question(err); key == "decimal" && t.decimal != "" {
			format, err = t.NumberFormatOf(column, t.decimal)
		}
		if err != nil {
			return "", "", readFlags.Advise(err)
		}
		t.formats[column] = format
	}
	digits, beside := tabular.SplitAmount(t.text(row, column))
	if number, err = format.Normalize(digits); err != nil || number[0] == '-' {
		return "", "", t.bad(row, column, want)
	}
	return number, beside, nil
}

// quantity returns a cell's number and its unit, which the cell or else the header may give.
func (t *list) quantity(row, column int, want string) (number, unit string, err error) {
	number, beside, err := t.number(row, column, want)
	if err != nil || beside == "" {
		return number, t.headings[column].unit, err
	}
	if unit = units[strings.Join(wordsOf(beside), "")]; unit == "" {
		return "", "", t.bad(row, column, want)
	}
	return number, unit, nil
}

// whole reads a whole number from 0 to limit.
func (t *list) whole(row, column int, limit int64) (int64, error) {
	want := "a whole number from 0 to " + strconv.FormatInt(limit, 10)
	number, unit, err := t.quantity(row, column, want)
	if err != nil {
		return 0, err
	}
	n, err := workload.ParseDecimal(number)
	if err != nil || !n.IsInt() || !n.Num().IsInt64() || n.Num().Int64() > limit || (unit != "" && unit != "pcs") {
		return 0, t.bad(row, column, want)
	}
	return n.Num().Int64(), nil
}

// money reads an amount up to limit, and converts it into millionths of the accounting currency.
func (t *list) money(row, column int, limit int64, fx exchange) (int64, error) {
	want := "an amount from 0 to " + strconv.FormatInt(limit, 10)
	number, sign, err := t.number(row, column, want)
	if err != nil {
		return 0, err
	}
	unit, err := tabular.ParseUnit("("+cmp.Or(sign, t.Columns[column])+")", fx.ours)
	micro, tooLarge := workload.ParseMicro(number)
	if err != nil || tooLarge != nil || micro/1_000_000 > limit || (sign != "" && unit.Currency() == "") {
		return 0, t.bad(row, column, want)
	}
	converted, ok := fx.convert(micro, cmp.Or(unit.Currency(), fx.ours))
	if !ok {
		return 0, t.bad(row, column, "in "+fx.ours).Hint("give a fixed rate, such as --fx '1 %s = RATE %s'", unit.Currency(), fx.ours)
	}
	return converted, nil
}

// slug makes a name such as hall-a from a label such as "Hall A". It is empty if that fails.
func slug(label string) string {
	if name := strings.Join(wordsOf(label), "-"); workload.ValidName(name) {
		return name
	}
	return ""
}
