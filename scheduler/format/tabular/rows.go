package tabular

import (
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// ReadRows reads a CSV file in any encoding and with any separator. It returns the rows with their line
// numbers, and does not interpret the cells.
func ReadRows(name string, data []byte) (rows [][]string, lines []int, err error) {
	in, err := Decode(name, data)
	if err != nil {
		return nil, nil, err
	}
	if in.IsWorkbook() {
		return nil, nil, workload.Errorf(workload.Invalid, "%s is a workbook, which is not supported here", name).Hint("save the sheet as CSV (UTF-8)")
	}
	t := &Table{Name: name}
	namesSeparator := func(row []string) bool { return strings.HasPrefix(row[0], "sep=") }
	if err := t.readRecords(in.Body, csvDialect{sep: detectSeparator(in.Body), comments: true}, budget{}, namesSeparator); err != nil {
		return nil, nil, err
	}
	return t.Rows, t.Lines, nil
}
