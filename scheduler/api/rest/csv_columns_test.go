package rest

import (
	"slices"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/format/sheet"
	"github.com/sluice-project/sluice/test/csvorder"
)

func columnNames(columns []csvColumn) string {
	var names []string
	for _, c := range columns {
		names = append(names, c.name)
	}
	return strings.Join(names, ",")
}

func joinCells(row []sheet.Cell) string {
	var texts []string
	for _, c := range row {
		texts = append(texts, c.Text)
	}
	return strings.Join(texts, ",")
}

func TestCSVColumnsKeepTheirOrder(t *testing.T) {
	all, err := endpoints()
	if err != nil {
		t.Fatal(err)
	}
	headers := map[string]string{
		"allocation":    joinCells(allocationRows(nil, "USD")[0]),
		"Power history": joinCells(powerRows(nil)[0]),
	}
	for _, e := range all {
		if !e.hasCSV() {
			continue
		}
		d := e.method.Output()
		response, err := newMessage(d)
		if err != nil {
			t.Fatal(err)
		}
		// A new list that is declared first would replace the default table, unless defaultTables names that.
		headers[tableKey(d, "(default table)")] = tablesOf(d)[0]
		for _, table := range tablesOf(d) {
			key := tableKey(d, table)
			if _, done := headers[key]; done {
				continue
			}
			columns, _ := columnsOf(response, table)
			sortColumns(key, columns)
			headers[key] = columnNames(columns)
		}
	}
	csvorder.Check(t, "csv_columns.txt", headers)
}

func TestUnrecordedColumnsComeLast(t *testing.T) {
	columns := []csvColumn{{name: "new"}, {name: "phase"}, {name: "nested.new"}, {name: "id"}}
	sortColumns("ListJobsResponse jobs", columns)
	if got, want := columnNames(columns), "id,phase,new,nested.new"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSweepFollowsTheOlderColumnsOfJobs(t *testing.T) {
	jobs := &sluicev1.ListJobsResponse{Jobs: []*sluicev1.Job{{Sweep: "7"}}}
	rows := tabulate(jobs, "jobs", "USD")
	const want = 47 // Release ae490730 has this many columns.
	if got := slices.Index(rows[0], sheet.Cell{Text: "sweep"}); got != want {
		t.Errorf("sweep: got column %d, want %d", got, want)
	}
	if got := rows[1][want].Text; got != "7" {
		t.Errorf("sweep: got %q, want 7", got)
	}
}
