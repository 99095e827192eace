package sheet

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"io"
	"slices"
	"testing"
)

// What people typed stays text in a workbook, also where it looks like a formula or a
// number; figures are numbers.
func TestWorkbook(t *testing.T) {
	var b bytes.Buffer
	rows := [][]Cell{{{Text: "entity"}, {Text: "net_usd"}}, {{Text: `=HYPERLINK("x")`}, {Text: "-1.250000", Number: true}}, {{Text: "0012 <&>"}, {Number: true}}}
	if err := WriteWorkbook(&b, rows, 1); err != nil {
		t.Fatal(err)
	}
	z, err := zip.NewReader(bytes.NewReader(b.Bytes()), int64(b.Len()))
	if err != nil {
		t.Fatal(err)
	}
	var sheet struct {
		Rows []struct {
			Cells []struct {
				Type  string `xml:"t,attr"`
				Style string `xml:"s,attr"`
				Value string `xml:"v"`
				Text  string `xml:"is>t"`
			} `xml:"c"`
		} `xml:"sheetData>row"`
	}
	for _, f := range z.File {
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		var any struct{}
		if err := xml.Unmarshal(text, &any); err != nil {
			t.Errorf("%s: %v", f.Name, err)
		}
		if f.Name == "xl/worksheets/sheet1.xml" {
			if err := xml.Unmarshal(text, &sheet); err != nil {
				t.Fatal(err)
			}
		}
	}
	var got []string
	for _, row := range sheet.Rows {
		for _, c := range row.Cells {
			got = append(got, c.Type+c.Style+"|"+c.Value+c.Text)
		}
	}
	want := []string{"inlineStr1|entity", "inlineStr1|net_usd", `inlineStr|=HYPERLINK("x")`, "|-1.250000", "inlineStr|0012 <&>", "inlineStr|"}
	if !slices.Equal(got, want) {
		t.Errorf("%q\nwant %q", got, want)
	}
}

func TestGuard(t *testing.T) {
	for in, want := range map[string]string{"": "", "n07/3": "n07/3", "-12": "-12", "+1": "+1", "=1+1": "'=1+1", "@SUM(A1)": "'@SUM(A1)", "-1+cmd": "'-1+cmd", "\tx": "'\tx"} {
		if got := guard(in); got != want {
			t.Errorf("%q: %q, want %q", in, got, want)
		}
	}
}
