package scenario

import (
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/scheduler/tabular"
	"github.com/sluice-project/sluice/workload"
)

// table is a CSV file whose columns are found by name.
type table struct {
	name  string
	head  []string
	rows  [][]string
	lines []int
}

// readTable takes the first row that has one of some columns for the head.
func readTable(path string, known ...string) (*table, error) {
	if info, err := os.Stat(path); err == nil && info.Size() > tabular.MaxFileBytes {
		return nil, workload.Errorf(workload.Invalid, "%s is larger than %s", path, workload.FormatBytes(tabular.MaxFileBytes)).Hint("cut it to the period that is played")
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "%w", err)
	}
	return parseTable(path, data, known...)
}

func parseTable(name string, data []byte, known ...string) (*table, error) {
	rows, lines, err := tabular.ReadRows(name, data)
	if err != nil {
		return nil, err
	}
	plain := strings.NewReplacer(" ", "_", "-", "_")
	for i, row := range rows {
		t := &table{name: name, rows: rows[i+1:], lines: lines[i+1:]}
		for _, cell := range row {
			t.head = append(t.head, plain.Replace(strings.ToLower(strings.TrimSpace(cell))))
		}
		if t.column(known...) >= 0 {
			return t, nil
		}
	}
	return nil, workload.Errorf(workload.Invalid, "%s has no column %s", name, strings.Join(known, " or ")).Hint("sluice sim run --help lists the columns")
}

// column is the first of some columns that the table has, or -1.
func (t *table) column(names ...string) int {
	for _, name := range names {
		if i := slices.Index(t.head, name); i >= 0 {
			return i
		}
	}
	return -1
}

func (t *table) text(row, column int) string {
	if column < 0 || column >= len(t.rows[row]) {
		return ""
	}
	return strings.TrimSpace(t.rows[row][column])
}

func (t *table) bad(row, column int, want string) *workload.Error {
	return workload.Errorf(workload.Invalid, "%s:%d: %s %.60q is not %s", t.name, t.lines[row], t.head[column], t.text(row, column), want)
}

// whole reads a whole number from 0 to most.
func (t *table) whole(row, column int, most int64) (int64, error) {
	n, err := strconv.ParseInt(strings.TrimSuffix(t.text(row, column), ".0"), 10, 64)
	if err != nil || n < 0 || n > most {
		return 0, t.bad(row, column, "a whole number from 0 to "+strconv.FormatInt(most, 10))
	}
	return n, nil
}

// micro reads a decimal from 0 to most, in millionths.
func (t *table) micro(row, column int, most int64) (int64, error) {
	n, err := workload.ParseMicro(t.text(row, column))
	if err != nil || n < 0 || n/1_000_000 > most {
		return 0, t.bad(row, column, "a number from 0 to "+strconv.FormatInt(most, 10)+" with a decimal point and no other marks")
	}
	return n, nil
}
