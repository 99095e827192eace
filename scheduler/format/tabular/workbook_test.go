package tabular

import (
	"archive/zip"
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/workload"
)

// sheetOf writes a sheet: a cell is a text, a number, a number with the style behind
// it ("46218~1"), or raw XML.
func sheetOf(merged string, rows ...[]string) string {
	var b strings.Builder
	b.WriteString(`<worksheet xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"><sheetData>`)
	for i, row := range rows {
		fmt.Fprintf(&b, `<row r="%d">`, i+1)
		for c, text := range row {
			ref := fmt.Sprintf("%c%d", 'A'+c, i+1)
			value, style, styled := strings.Cut(text, "~")
			switch {
			case text == "":
			case strings.HasPrefix(text, "<c"):
				b.WriteString(text)
			case styled:
				fmt.Fprintf(&b, `<c r="%s" s="%s"><v>%s</v></c>`, ref, style, value)
			case IsDecimal(text):
				fmt.Fprintf(&b, `<c r="%s"><v>%s</v></c>`, ref, text)
			default:
				fmt.Fprintf(&b, `<c r="%s" t="inlineStr"><is><t>%s</t></is></c>`, ref, text)
			}
		}
		b.WriteString(`</row>`)
	}
	b.WriteString(`</sheetData>`)
	if merged != "" {
		b.WriteString(`<mergeCells>`)
		for _, ref := range strings.Fields(merged) {
			fmt.Fprintf(&b, `<mergeCell ref="%s"/>`, ref)
		}
		b.WriteString(`</mergeCells>`)
	}
	b.WriteString(`</worksheet>`)
	return b.String()
}

// bookStyles has these formats: date and time, date, time of day, euro, and a custom date.
const bookStyles = `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="#,##0.00\ [$€-407]"/><numFmt numFmtId="165" formatCode="dd/mm/yyyy\ hh:mm"/></numFmts>` +
	`<cellStyleXfs><xf numFmtId="0"/></cellStyleXfs><cellXfs><xf numFmtId="0"/><xf numFmtId="22"/><xf numFmtId="14"/><xf numFmtId="20"/><xf numFmtId="164"/><xf numFmtId="165"/></cellXfs></styleSheet>`

func bookOf(t testing.TB, epoch1904 bool, sheets ...string) []byte {
	t.Helper()
	var list, links strings.Builder
	parts := map[string]string{"xl/styles.xml": bookStyles}
	for i := 0; i < len(sheets); i += 2 {
		n := i/2 + 1
		fmt.Fprintf(&list, `<sheet name="%s" sheetId="%d" r:id="rId%d"/>`, sheets[i], n, n)
		fmt.Fprintf(&links, `<Relationship Id="rId%d" Target="worksheets/sheet%d.xml"/>`, n, n)
		parts[fmt.Sprintf("xl/worksheets/sheet%d.xml", n)] = sheets[i+1]
	}
	parts["xl/workbook.xml"] = fmt.Sprintf(`<workbook xmlns:r="r"><workbookPr date1904="%v"/><sheets>%s</sheets></workbook>`, epoch1904, list.String())
	parts["xl/_rels/workbook.xml.rels"] = `<Relationships>` + links.String() + `</Relationships>`
	return zipOf(t, parts)
}

func zipOf(t testing.TB, parts map[string]string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for name, text := range parts {
		f, err := w.Create(name)
		if err == nil {
			_, err = f.Write([]byte(text))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// pointsOf formats the points that were read, or the error with its hint.
func pointsOf(s Series, err error) string {
	if err != nil {
		return err.Error() + " > " + workload.NextOf(err)
	}
	var out []string
	for _, p := range s.Points {
		out = append(out, fmt.Sprintf("%s@%s", p.Value, p.At.Time().UTC().Format("01-02T15:04")))
	}
	return strings.Join(out, " ") + " " + s.Unit
}

// TestWorkbooks reads workbooks as spreadsheets save them. 46218 is 15 July 2026.
func TestWorkbooks(t *testing.T) {
	head := []string{"time (UTC)", "EUR/MWh"}
	one := sheetOf("", head, []string{"46218~1", "40.5"}, []string{"46218.041666666664~1", "1041.123"})
	other := sheetOf("", head, []string{"46218~1", "7"})
	for name, tt := range map[string]struct {
		data  []byte
		where map[string]string
		want  string
	}{
		"serial times":           {bookOf(t, false, "Tabelle1", one), nil, "40.5@07-15T00:00 1041.123@07-15T01:00 EUR/MWh"},
		"counted from 1904":      {bookOf(t, true, "Sheet1", sheetOf("", head, []string{"44756~5", "40.5"}, []string{"44756.0416666667~5", "41"})), nil, "40.5@07-15T00:00 41@07-15T01:00 EUR/MWh"},
		"1904, without a format": {bookOf(t, true, "Sheet1", sheetOf("", head, []string{"44756", "40.5"}, []string{"44757", "41"})), nil, "40.5@07-15T00:00 41@07-16T00:00 EUR/MWh"},
		"titles, merged headings": {bookOf(t, false, "DE", sheetOf("A1:C1 B3:C3 A3:A4", []string{"Day-ahead 2026"}, []string{"as of", "46218~2"},
			[]string{"Date (UTC)", "Germany"}, []string{"", "Price EUR/MWh", "Volume MWh"}, []string{"46218~2", "40.5", "900"}, []string{"46219~2", "41.5", "901"})), nil,
			"40.5@07-15T00:00 41.5@07-16T00:00 EUR/MWh"},
		"a day merged over its hours": {bookOf(t, false, "DE", sheetOf("A2:A4", []string{"Date (UTC)", "Time", "EUR/MWh"}, []string{"46218~2", "0~3", "1"}, []string{"", "0.0416666666666667~3", "2"}, []string{"", "0.0833333333333333~3", "3"})), nil,
			"1@07-15T00:00 2@07-15T01:00 3@07-15T02:00 EUR/MWh"},
		"money as a format": {bookOf(t, false, "x", sheetOf("", []string{"time (UTC)", "price"}, []string{"46218~1", "40.5~4"}, []string{"46219~1", "41~4"})), nil, "40.5@07-15T00:00 41@07-16T00:00 EUR"},
		"numbers as text":   {bookOf(t, false, "x", sheetOf("", head, []string{"46218~1", "1.040,5"}, []string{"46219~1", "41,25"})), nil, "1040.5@07-15T00:00 41.25@07-16T00:00 EUR/MWh"},
		"text among numbers": {bookOf(t, false, "x", sheetOf("", head, []string{"46218~1", "1.234"}, []string{"46219~1", "41,25"})), nil,
			`"41,25" is a text cell in a numeric column > convert the whole column to numbers in the spreadsheet`},
		"text that says neither": {bookOf(t, false, "x", sheetOf("", head, []string{"46218~1", `<c r="B2" t="str"><v>1.234</v></c>`})), nil, "has a thousands separator"},
		"a formula without result": {bookOf(t, false, "x", sheetOf("", head, []string{"46218~1", "40"}, []string{"46219~1", `<c r="B3"><f>B2*2</f></c>`})), nil,
			`f:3: "a formula without its result" is not a number`},
		"a formula": {bookOf(t, false, "x", sheetOf("", head, []string{"46218~1", `<c r="B2"><f>40*2</f><v>80.000000000000014</v></c>`})), nil, "80@07-15T00:00 EUR/MWh"},
		"several sheets": {bookOf(t, false, "DE", one, "FR", other, "Notes", sheetOf("", []string{"see", "below"})), nil,
			"f: 2 sheets have a series > write where: {sheet: DE} in the source; there are DE, FR"},
		"the sheet that is named": {bookOf(t, false, "DE", one, "FR", other), map[string]string{"sheet": "fr"}, "7@07-15T00:00 EUR/MWh"},
		"no such sheet":           {bookOf(t, false, "DE", one, "FR", other), map[string]string{"sheet": "IT"}, `there is no sheet "IT" with times and values > sheets: DE, FR`},
		"only notes":              {bookOf(t, false, "Notes", sheetOf("", []string{"see", "below"})), nil, "no sheet has times and values"},
		"nothing":                 {bookOf(t, false, "Notes", sheetOf("")), nil, "no sheet has times and values"},
		"a cell far away":         {bookOf(t, false, "x", sheetOf("", head, []string{`<c r="ZZZZ2"><v>1</v></c>`})), nil, "has more than 16384 columns"},
		"no such word":            {bookOf(t, false, "x", sheetOf("", head, []string{`<c r="A2" t="s"><v>7</v></c>`})), nil, "7 is no shared string"},
		"a sheet that is missing": {zipOf(t, map[string]string{"xl/workbook.xml": "<workbook/>"}), nil, "is a broken workbook: it has no xl/_rels/workbook.xml.rels"},
		"LibreOffice":             {zipOf(t, map[string]string{"content.xml": "", "mimetype": ""}), nil, "is a sheet of LibreOffice: save it as .xlsx"},
	} {
		t.Run(name, func(t *testing.T) {
			got := pointsOf(readSeries("f", tt.data, Options{FeedSource: config.FeedSource{Where: tt.where}, SiteZone: "UTC"}))
			if !strings.Contains(got, tt.want) {
				t.Fatalf("%s\nwant %s", got, tt.want)
			}
		})
	}
}

// TestWorkbookBomb refuses a small file that unpacks to a huge one before it does.
func TestWorkbookBomb(t *testing.T) {
	huge := strings.Repeat("<row/>", MaxFileBytes/6+1)
	data := bookOf(t, false, "x", `<worksheet><sheetData>`+huge+`</sheetData></worksheet>`)
	if len(data) > 1<<20 {
		t.Fatalf("%d bytes are no bomb", len(data))
	}
	if got := pointsOf(readSeries("f", data, Options{})); !strings.Contains(got, "is longer than 64 MiB") {
		t.Fatal(got)
	}
}

// TestHoursSideBySide reads tables with a column for each hour, and on the days when
// the clocks change.
func TestHoursSideBySide(t *testing.T) {
	line := func(sep string, first string, cells int, f func(int) string) string {
		out := []string{first}
		for i := range cells {
			out = append(out, f(i))
		}
		return strings.Join(out, sep) + "\n"
	}
	name := func(format string, from int) func(int) string {
		return func(i int) string { return fmt.Sprintf(format, i+from) }
	}
	prices := func(skip ...int) func(int) string {
		return func(i int) string {
			for _, s := range skip {
				if s == i {
					return ""
				}
			}
			return fmt.Sprintf("%d,5", i)
		}
	}
	for title, tt := range map[string]struct {
		text  string
		first string
		last  string
		n     int
	}{
		"numbered":           {line(";", "Datum", 24, name("%d", 1)) + line(";", "15.07.2026", 24, prices()), "0.5@07-14T22:00", "23.5@07-15T21:00", 24},
		"from 0":             {line(";", "Datum", 24, name("%dh", 0)) + line(";", "15.07.2026", 24, prices()), "0.5@07-14T22:00", "23.5@07-15T21:00", 24},
		"clocks":             {line(";", "Datum", 24, name("%02d:00", 0)) + line(";", "15.07.2026", 24, prices()), "0.5@07-14T22:00", "23.5@07-15T21:00", 24},
		"intervals":          {line(";", "Datum", 24, func(i int) string { return fmt.Sprintf("%02d:00 - %02d:00", i, i+1) }) + line(";", "15.07.2026", 24, prices()), "0.5@07-14T22:00", "23.5@07-15T21:00", 24},
		"a 25th, counted":    {line(";", "Datum", 25, name("Hour %d", 1)) + line(";", "24.10.2026", 25, prices(24)) + line(";", "25.10.2026", 25, prices()), "0.5@10-23T22:00", "24.5@10-25T22:00", 49},
		"a missing, counted": {line(";", "Datum", 25, name("Hour %d", 1)) + line(";", "29.03.2026", 25, prices(23, 24)), "0.5@03-28T23:00", "22.5@03-29T21:00", 23},
		"a missing, shown":   {line(";", "Datum", 24, name("Hour %d", 1)) + line(";", "29.03.2026", 24, prices(2)), "0.5@03-28T23:00", "23.5@03-29T21:00", 23},
		"3A and 3B": {strings.Replace(line(";", "Delivery day", 24, name("Hour %d", 1)), "Hour 3;", "Hour 3A;Hour 3B;", 1) +
			line(";", "25.10.2026", 25, prices()), "0.5@10-24T22:00", "24.5@10-25T22:00", 25},
		"two series": {"Datum;" + strings.TrimPrefix(line(";", "", 24, name("Preis EUR/MWh H%d", 1)), ";")[:0] + strings.TrimSuffix(strings.TrimPrefix(line(";", "", 24, name("Preis EUR/MWh H%d", 1)), ";"), "\n") + line(";", "", 24, name("Menge MWh H%d", 1)) + strings.TrimSuffix(line(";", "15.07.2026", 24, prices()), "\n") + line(";", "", 24, name("%d", 900)), "0.5@07-14T22:00", "23.5@07-15T21:00", 24},
		"days beside each other": {"Stunde;15.07.2026;16.07.2026\n" + func() (s string) {
			for i := range 24 {
				s += fmt.Sprintf("%d;%d,5;%d,25\n", i+1, i, i)
			}
			return s
		}(), "0.5@07-14T22:00", "23.25@07-16T21:00", 48},
	} {
		t.Run(title, func(t *testing.T) {
			s, err := readSeries("f", []byte(tt.text), Options{SiteZone: "Europe/Berlin"})
			if err != nil {
				t.Fatal(err, workload.NextOf(err))
			}
			got := strings.Fields(pointsOf(s, nil))
			got = got[:len(s.Points)]
			if got[0] != tt.first || got[len(got)-1] != tt.last || len(got) != tt.n || len(s.Gaps()) > 0 {
				t.Fatalf("%d: %v, gaps %v", len(got), got, s.Gaps())
			}
		})
	}
}
