package tabular

import (
	"encoding/csv"
	"errors"
	"io"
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
		return nil, nil, workload.Errorf(workload.Invalid, "%s is a workbook", name).Hint("save the sheet as CSV (UTF-8)")
	}
	r := csv.NewReader(strings.NewReader(in.Body))
	r.Comma, r.Comment, r.FieldsPerRecord = detectSeparator(in.Body), '#', -1
	for {
		row, err := r.Read()
		var broken *csv.ParseError
		switch {
		case errors.Is(err, io.EOF):
			return rows, lines, nil
		case errors.As(err, &broken):
			return nil, nil, workload.Errorf(workload.Invalid, "%s:%d: %w", name, broken.Line, broken.Err)
		case err != nil:
			return nil, nil, workload.Errorf(workload.Invalid, "%s: %w", name, err)
		case allBlank(row) || strings.HasPrefix(row[0], "sep="):
			continue
		}
		line, _ := r.FieldPos(0)
		rows, lines = append(rows, row), append(lines, line)
	}
}
