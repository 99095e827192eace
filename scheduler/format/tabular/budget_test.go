package tabular

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// numbered repeats a format with the numbers from 1 to n.
func numbered(format string, n int) string {
	var b strings.Builder
	for i := range n {
		fmt.Fprintf(&b, format, i+1)
	}
	return b.String()
}

func allocatedBy(f func()) (mebibytes uint64) {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return (after.TotalAlloc - before.TotalAlloc) >> 20
}

func TestAWideLineIsRefusedBeforeItIsSplit(t *testing.T) {
	const fields = 2_000_000
	for name, line := range map[string]string{
		"commas":                 strings.Repeat(",", fields),
		"after a comment":        "# \"\n1" + strings.Repeat(",", fields),
		"across quoted newlines": strings.Repeat("\"\n\",", fields/4),
	} {
		data := []byte("time (UTC),USD/MWh\n" + line + "\n")
		for reader, read := range map[string]func() error{
			"series": func() error { _, err := readSeries("f", data, Options{}); return err },
			"rows":   func() error { _, _, err := ReadRows("f", data); return err },
			"list": func() error {
				_, err := ReadList("f", Text{Body: string(data)}, "", func([]string) int { return 0 })
				return err
			},
		} {
			var err error
			if mebibytes := allocatedBy(func() { err = read() }); workload.KindOf(err) != workload.Invalid || mebibytes > 20 {
				t.Errorf("%s as %s: got %.200v after %d MiB, want an error of kind Invalid within 20 MiB", name, reader, err, mebibytes)
			}
		}
	}
	quoted := "time (UTC),note,USD/MWh\n2026-11-20T15:00,\"" + strings.Repeat(",", 2*maxLineFields) + "\",47.5\n"
	if s, err := readSeries("f", []byte(quoted), Options{}); err != nil || len(s.Points) != 1 {
		t.Errorf("commas in quotes: got %v, %.200v, want one point", s.Points, err)
	}
}

// Each file has less than 2 MB, and stands for gigabytes.
func TestLimitsCountWhatAFileExpandsTo(t *testing.T) {
	testenv.LongOnly(t, "expands files up to their limits")
	limit := 250 // MiB
	if testenv.Race() {
		limit = 600 // The race detector doubles the allocations.
	}
	hours := numbered(",Hour %d", 24)
	sheet := func(rows string) []byte {
		return bookOf(t, false, "x", "<worksheet><sheetData>"+rows+"</sheetData></worksheet>")
	}
	period := "<Period><timeInterval><start>2000-01-01T00:00Z</start><end>2100-01-01T00:00Z</end></timeInterval><resolution>PT1M</resolution></Period>"
	for name, data := range map[string][]byte{
		"sparse JSON objects":  []byte(`[{"time":0` + numbered(`,"c%d":1`, 999) + "}" + strings.Repeat(",{}", 500_000) + "]"),
		"sparse XML records":   []byte("<r><row>" + numbered("<c%d/>", 999) + "</row>" + strings.Repeat(`<row a=""/>`, 100_000) + "</r>"),
		"hours beside columns": []byte("Date" + hours + numbered(",note %dx", 999) + "\n" + strings.Repeat("2026-11-20,1.5\n", 100_000)),
		"a title's date":       []byte("2026-11-20\nHour" + strings.Repeat(",price", 10_000) + "\n" + strings.Repeat("1,1.5\n", 100_000)),
		"a century of minutes": []byte("<Publication_MarketDocument><TimeSeries>" + period + "</TimeSeries></Publication_MarketDocument>"),
		"a merged cell": sheet(`<row><c t="str"><v>` + strings.Repeat("x", 1<<20) + `</v></c></row>` + strings.Repeat("<row><c/></row>", 1000) +
			`<mergeCell ref="A1:A1001"/>`),
	} {
		var err error
		if mebibytes := allocatedBy(func() { _, err = readSeries("f", data, Options{}) }); !errors.Is(err, ErrTooLong) || int(mebibytes) > limit {
			t.Errorf("%s: got %.200v after %d MiB, want ErrTooLong within %d MiB", name, err, mebibytes, limit)
		}
	}
	for name, data := range map[string][]byte{
		"attributes":        []byte("<r" + strings.Repeat(` a=""`, 300_000) + "/>"),
		"nested elements":   sheet(strings.Repeat("<a>", 500_000)),
		"a long JSON name":  []byte(`{"` + strings.Repeat("k", 1<<20) + `":{"a":0` + strings.Repeat(`,"a":0`, 5000) + "}}"),
		"a header's groups": []byte(strings.Repeat("x", 1<<20) + ",y" + strings.Repeat(",", 998) + "\n" + strings.Repeat("a,", 999) + "a\n"),
	} {
		var err error
		if mebibytes := allocatedBy(func() { _, err = readSeries("f", data, Options{}) }); workload.KindOf(err) != workload.Invalid || mebibytes > 60 {
			t.Errorf("%s: got %.200v after %d MiB, want an error of kind Invalid within 60 MiB", name, err, mebibytes)
		}
	}
}

func TestABudgetEndsAtItsLimits(t *testing.T) {
	for _, c := range []struct{ rows, cells, bytes int }{{maxRows, 0, 0}, {0, maxCells, 0}, {0, 0, maxCellBytes}} {
		var b budget
		if err := b.spend(c.rows, c.cells, c.bytes); err != nil {
			t.Errorf("%+v: got %v, want no error", c, err)
		}
		if err := b.spendRow([]string{"x"}); !errors.Is(err, ErrTooLong) {
			t.Errorf("%+v and one cell: got %v, want ErrTooLong", c, err)
		}
	}
}
