package tabular

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// table is what a publisher wrote: rows of cells under named columns, whatever the
// form of the file.
type Table struct {
	Name    string // of the file, in messages
	list    string // the path to it in a document
	Columns []string
	Rows    [][]string // a short row is empty at its end
	Lines   []int      // of the rows in the file
	top     int        // the line of the header
	// typed cells were written by a program for programs: 1.234 is little more than 1.
	typed bool
	// spelled are the columns of a workbook that have numbers as text, with the first
	// of them, and counted those with real ones.
	spelled map[int]string
	counted map[int]bool
	later   bool // it counts days from 1904 on
	// mixed rows are in no order of time: they were put together from several lists.
	Unordered bool
	// beside is what stands beside the rows: "unit", "currency" and "zone".
	beside     map[string]string
	Notes      []string
	Headerless bool // it has no header: the names of its columns are made up
}

// cell is the text of a row under a column; nothing where there is no such column.
func Cell(row []string, column int) string {
	if column >= 0 && column < len(row) {
		return row[column]
	}
	return ""
}

// place names a row in messages.
func (t *Table) RowLocation(row int) string {
	if t.Lines == nil {
		return fmt.Sprintf("%s: row %d", t.Name, row+1)
	}
	return fmt.Sprintf("%s:%d", t.Name, t.Lines[row])
}

// head names the header in messages.
func (t *Table) HeaderLocation() string {
	if t.top == 0 {
		return t.Name
	}
	return fmt.Sprintf("%s:%d", t.Name, t.top)
}

func (t *Table) RowError(row int, err error) error {
	return workload.Errorf(workload.Invalid, "%s: %w", t.RowLocation(row), err)
}

// readTable reads the CSV form. Fields are parted by whichever of ; tab | and , parts
// most lines alike. Lines that begin with # are remarks, as are titles above the
// header and sums below the rows.
func ReadCSV(name, text string) (*Table, error) {
	t := &Table{Name: name}
	sep := separator(text)
	t.typed = sep == ','
	r := csv.NewReader(strings.NewReader(unremarked(text, sep)))
	r.Comma, r.Comment, r.FieldsPerRecord = sep, '#', -1
	for {
		rec, err := r.Read()
		var broken *csv.ParseError
		switch {
		case errors.Is(err, io.EOF):
			return t, t.heading()
		case errors.As(err, &broken):
			return nil, workload.Errorf(workload.Invalid, "%s:%d: %w", name, broken.Line, broken.Err)
		case err != nil:
			return nil, workload.Errorf(workload.Invalid, "%s: %w", name, err)
		case empty(rec):
			continue
		}
		line, _ := r.FieldPos(0)
		t.Rows, t.Lines = append(t.Rows, rec), append(t.Lines, line)
	}
}

// unremarked keeps a header that begins with #, as where a first column numbers the rows. It is
// the last line of remarks above rows of as many fields.
func unremarked(text string, sep rune) string {
	at, last := 0, -1
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "#") && strings.Trim(line, string(sep)+" \r\n") != "" {
			fields := strings.Split(line, string(sep))
			if last >= 0 && len(fields) > 1 && slices.ContainsFunc(fields, IsTime) {
				if head, _, _ := strings.Cut(text[last:], "\n"); strings.Count(head, string(sep)) == len(fields)-1 && !slices.ContainsFunc(strings.Split(head[1:], string(sep)), IsTime) ||
					strings.HasPrefix(head, "#"+string(sep)) {
					return text[:last] + " " + text[last:]
				}
			}
			if last >= 0 || at > 4096 {
				break
			}
		} else if line[0] == '#' {
			last = at
		}
		at += len(line)
	}
	return text
}

// empty reports fields that say nothing.
func empty(fields []string) bool {
	return !slices.ContainsFunc(fields, func(f string) bool { return strings.TrimSpace(f) != "" })
}

// separator is the mark that parts the most of the first lines into equally many
// fields. Decimal commas do that as well as semicolons, which therefore go first.
func separator(text string) rune {
	if mark, found := strings.CutPrefix(text[:min(len(text), 5)], "sep="); found && mark != "" {
		return rune(mark[0])
	}
	const marks = ";\t|,"
	var alike [len(marks)]map[int]int // of each mark: lines by the number of marks
	lines := 0
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		if lines++; lines > 100 {
			break
		}
		var n [len(marks)]int
		quoted := false
		for i := range len(line) {
			if line[i] == '"' {
				quoted = !quoted
			} else if m := strings.IndexByte(marks, line[i]); m >= 0 && !quoted {
				n[m]++
			}
		}
		for m := range n {
			if alike[m] == nil {
				alike[m] = map[int]int{}
			}
			if n[m] > 0 {
				alike[m][n[m]]++
			}
		}
	}
	best, most := rune(','), 0
	for m, counts := range alike {
		for _, lines := range counts { // the greatest, whatever the order
			if lines > most {
				best, most = rune(marks[m]), lines
			}
		}
	}
	return best
}

// heading parts the names of columns from the rows. They stand in the line above the
// first row with a time and a value, or in several lines, of which the upper ones
// span columns.
func (t *Table) heading() error {
	all, lines := t.Rows, t.Lines
	if len(all) == 0 || !slices.ContainsFunc(all, func(r []string) bool { return len(r) > 1 }) {
		return workload.Errorf(workload.Invalid, "%s: no line has two columns", t.Name).Hint("the first line names the columns, such as time,price")
	}
	t.titleUnit()
	if t.unturn() {
		return nil
	}
	joinDays(all)
	if dated, err := t.dayOfTitle(); dated || err != nil {
		return err
	}
	first := firstRow(all)
	if first < len(all) { // rows with a flaw are rows too
		at := slices.IndexFunc(all[first], IsTime)
		for first > 1 && len(all[first-1]) == len(all[first]) && (IsTime(Cell(all[first-1], at)) && !isTitle(all[first-1]) || IsUnconfirmed(Cell(all[first-1], at))) {
			first--
		}
	}
	if first == 0 || first < len(all) && isTitle(all[first-1]) && !isTitle(all[first]) {
		t.nameColumns(first)
		return nil
	}
	header := slices.Clone(all[first-1])
	t.top = lines[first-1]
	for above := first - 2; above >= 0 && lines[above] == lines[above+1]-1 && spans(all[above], header); above-- {
		group := ""
		for i := range header {
			if g := strings.TrimSpace(Cell(all[above], i)); g != "" {
				group = g
			}
			if group != "" {
				header[i] = strings.TrimSpace(group + " " + strings.TrimSpace(header[i]))
			}
		}
		t.top = lines[above]
	}
	for _, h := range header {
		t.Columns = append(t.Columns, strings.Join(strings.Fields(h), " "))
	}
	t.Rows, t.Lines = all[first:], lines[first:]
	for i, row := range t.Rows {
		if len(row) > len(header) && !empty(row[len(header):]) {
			return workload.Errorf(workload.Invalid, "%s has %d fields, and the header %d", t.RowLocation(i), len(row), len(header)).
				Hint("line %d is read as the header (%s); where numbers have decimal commas, part the fields with semicolons, or put the numbers in quotes", t.top, JoinNames(t.Columns))
		}
	}
	return nil
}

// spans reports whether a line completes the one below it: it has names where that
// has none, or tells apart what is called the same.
func spans(above, below []string) bool {
	if len(above) != len(below) || empty(above[1:]) {
		return false
	}
	seen := map[string]bool{}
	for i, b := range below {
		b = strings.TrimSpace(b)
		if b == "" && strings.TrimSpace(above[i]) != "" || seen[b] {
			return true
		}
		seen[b] = true
	}
	return false
}

// firstRow finds where the rows begin: with a time and a value, and the same below.
// Above them a title may have a day and a number too.
func firstRow(all [][]string) int {
	for _, timed := range []func(string) bool{IsTime, isNumberedTime} {
		alone := -1
		for i, row := range all {
			at := timeIn(row, timed)
			if at >= 0 && (i+1 == len(all) || timeIn(all[i+1], timed) == at) {
				return i
			}
			if at >= 0 && alone < 0 {
				alone = i
			}
		}
		if alone >= 0 {
			return alone
		}
	}
	return 1 // a header without rows, or without times
}

// timeIn is the column of a row that has a time, where another has a value, or the
// mark of a missing one.
func timeIn(row []string, timed func(string) bool) int {
	at := slices.IndexFunc(row, timed)
	for i, c := range row {
		if at >= 0 && i != at && (IsMissing(c) || isAmount(c)) {
			return at
		}
	}
	return -1
}

func isNumberedTime(s string) bool {
	_, ok := readNumber(s)
	return ok
}
