package tabular

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// sheetFile is the part of a workbook that lists its sheets.
const sheetFile = "xl/workbook.xml"

// A sheet of a spreadsheet has at most so many columns; its cells are bounded as
// well, since a few bytes can name one far away.
const (
	maxSheetColumns = 16384
	maxCells        = 8 << 20
)

// workbook is an Excel file: a zip archive of XML parts.
type workbook struct {
	name   string
	parts  map[string]*zip.File
	left   int64    // bytes that may still be unpacked
	cells  int      // that may still be read
	words  []string // shared strings
	styles []format
	later  bool // days are counted from 1904 on
}

// zipStart is how an archive begins.
const zipStart = "PK\x03\x04"

// isWorkbook tells a workbook from other archives.
func isWorkbook(data []byte) bool {
	if !bytes.HasPrefix(data, []byte(zipStart)) {
		return false
	}
	r, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	return err == nil && slices.ContainsFunc(r.File, func(f *zip.File) bool { return f.Name == sheetFile })
}

// readWorkbook reads the sheet that is asked for, or the only one with a series.
func ReadWorkbook(name, text string, ask *Options) (*Table, error) {
	r, err := zip.NewReader(strings.NewReader(text), int64(len(text)))
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s is a broken workbook: %w", name, err)
	}
	b := &workbook{name: name, parts: map[string]*zip.File{}, left: MaxFileBytes, cells: maxCells}
	for _, f := range r.File {
		b.parts[strings.TrimPrefix(f.Name, "/")] = f
	}
	want := strings.TrimSpace(ask.Where["sheet"])
	if want != "" { // the other conditions are about columns
		ask.Where = maps.Clone(ask.Where)
		delete(ask.Where, "sheet")
	}
	found, err := b.tables(want)
	if err != nil {
		return nil, err
	}
	var names []string
	fit := slices.DeleteFunc(slices.Clone(found), func(t *Table) bool {
		names = append(names, t.list)
		r, _ := t.TimeRoles()
		return len(t.matching(ask.Column, t.NumberColumns(r))) == 0
	})
	switch {
	case len(found) == 1 || len(fit) == 0:
		return found[0], nil // which says what it has
	case len(fit) == 1:
		return fit[0], nil
	}
	return nil, workload.Errorf(workload.Invalid, "%s: %d sheets have a series", name, len(fit)).
		Hint("write where: {sheet: %s} in the source (sluice feed check: --where %s); there are %s", fit[0].list, ShellQuote("sheet="+fit[0].list), JoinNames(names))
}

func (b *workbook) bad(err error) error {
	return workload.Errorf(workload.Invalid, "%s %w", b.name, err)
}

// each calls f with the elements of a part. What the archive says of its size is
// checked first, so that a small file which unpacks to a huge one costs nothing.
func (b *workbook) each(part string, f func(*xml.Decoder, xml.StartElement) error) error {
	file := b.parts[part]
	if file == nil {
		return fmt.Errorf("is a broken workbook: it has no %s", part)
	}
	if file.UncompressedSize64 > uint64(b.left) {
		return ErrTooLong
	}
	b.left -= int64(file.UncompressedSize64)
	r, err := file.Open()
	if err != nil {
		return fmt.Errorf("is a broken workbook: %w", err)
	}
	defer r.Close()
	d := xml.NewDecoder(r)
	for {
		t, err := d.Token()
		switch start, ok := t.(xml.StartElement); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("is a broken workbook: %s: %w", part, err)
		case ok:
			if err := f(d, start); err != nil {
				return err
			}
		}
	}
}

func attr(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

// sheet is a sheet by its name and its part.
type sheet struct {
	name, id string
	hidden   bool
}

// tables reads the sheets that hold a series: those that are seen, or the one that is
// asked for.
func (b *workbook) tables(want string) ([]*Table, error) {
	sheets, err := b.sheets()
	if err != nil {
		return nil, b.bad(err)
	}
	if err := b.shared(); err != nil {
		return nil, b.bad(err)
	}
	var found []*Table
	var names []string
	var first error
	for _, s := range sheets {
		if s.hidden && want == "" || want != "" && !strings.EqualFold(strings.TrimSpace(s.name), want) {
			names = append(names, s.name)
			continue
		}
		t, err := b.table(s)
		if err == nil && len(t.Rows) > 0 && t.timed() {
			found = append(found, t)
		} else if err != nil && (first == nil || errors.Is(err, ErrTooLong)) {
			first = err
		}
		if errors.Is(err, ErrTooLong) {
			return nil, first
		}
		names = append(names, s.name)
	}
	switch {
	case len(found) > 0:
		return found, nil
	case first != nil:
		return nil, first
	case want != "":
		return nil, workload.Errorf(workload.Invalid, "%s: there is no sheet %q with times and values", b.name, want).Hint("sheets: %s", JoinNames(names))
	}
	return nil, workload.Errorf(workload.Invalid, "%s: no sheet has times and values", b.name).Hint("write one column of times and one of values, under their names; sheets: %s", JoinNames(names))
}

// sheets lists the sheets in their order.
func (b *workbook) sheets() ([]sheet, error) {
	parts := map[string]string{} // by their id in the list
	err := b.each("xl/_rels/workbook.xml.rels", func(_ *xml.Decoder, e xml.StartElement) error {
		if target := attr(e, "Target"); e.Name.Local == "Relationship" {
			if !strings.HasPrefix(target, "/") {
				target = path.Join("xl", target)
			}
			parts[attr(e, "Id")] = strings.TrimPrefix(target, "/")
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	var out []sheet
	return out, b.each(sheetFile, func(_ *xml.Decoder, e xml.StartElement) error {
		switch e.Name.Local {
		case "workbookPr":
			b.later = truth(attr(e, "date1904"))
		case "sheet":
			if part := parts[attr(e, "id")]; strings.Contains(part, "worksheets/") { // not a chart
				out = append(out, sheet{attr(e, "name"), part, attr(e, "state") != "" && attr(e, "state") != "visible"})
			}
		}
		return nil
	})
}

func truth(s string) bool { return s == "1" || s == "true" }

// shared reads what all sheets use: words and the formats of cells.
func (b *workbook) shared() error {
	if b.parts["xl/sharedStrings.xml"] != nil {
		err := b.each("xl/sharedStrings.xml", func(d *xml.Decoder, e xml.StartElement) error {
			if e.Name.Local != "si" {
				return nil
			}
			word, err := textIn(d)
			b.words = append(b.words, word)
			return err
		})
		if err != nil {
			return err
		}
	}
	if b.parts["xl/styles.xml"] == nil {
		return nil
	}
	codes := map[string]string{}
	inside := false // of the formats that cells name by their place
	return b.each("xl/styles.xml", func(_ *xml.Decoder, e xml.StartElement) error {
		switch e.Name.Local {
		case "numFmt":
			codes[attr(e, "numFmtId")] = attr(e, "formatCode")
		case "cellXfs", "cellStyleXfs", "cellStyles", "dxfs":
			inside = e.Name.Local == "cellXfs"
		case "xf":
			if inside {
				id := attr(e, "numFmtId")
				b.styles = append(b.styles, formatOf(id, codes[id]))
			}
		}
		return nil
	})
}

// textIn joins the words of an element, without what says how to pronounce them.
func textIn(d *xml.Decoder) (string, error) {
	var b strings.Builder
	for depth, within := 1, false; depth > 0; {
		t, err := d.Token()
		if err != nil {
			return "", err
		}
		switch t := t.(type) {
		case xml.StartElement:
			if t.Name.Local == "rPh" {
				if err := d.Skip(); err != nil {
					return "", err
				}
				continue
			}
			depth++
			within = t.Name.Local == "t"
		case xml.EndElement:
			depth--
			within = false
		case xml.CharData:
			if within {
				b.Write(t)
			}
		}
	}
	return b.String(), nil
}

// table reads a sheet as the lines of a table.
func (b *workbook) table(s sheet) (*Table, error) {
	t := &Table{Name: b.name, list: s.name, typed: true, later: b.later, spelled: map[int]string{}, counted: map[int]bool{}}
	at := 0 // the line
	var merged [][4]int
	err := b.each(s.id, func(d *xml.Decoder, e xml.StartElement) error {
		switch e.Name.Local {
		case "row":
			if at++; attr(e, "r") != "" {
				at, _ = strconv.Atoi(attr(e, "r"))
			}
			t.Rows, t.Lines = append(t.Rows, nil), append(t.Lines, at)
		case "c":
			if len(t.Rows) == 0 {
				return errors.New("is a broken workbook: a cell is outside the rows")
			}
			row := &t.Rows[len(t.Rows)-1]
			column := len(*row)
			if c, _ := place(attr(e, "r")); c >= 0 {
				column = c
			}
			if b.cells -= column + 1 - len(*row); column >= maxSheetColumns || b.cells < 0 {
				return ErrTooLong
			}
			text, number, err := b.cell(d, e)
			if err != nil {
				return err
			}
			t.tell(column, text, number)
			for len(*row) <= column {
				*row = append(*row, "")
			}
			(*row)[column] = text
		case "mergeCell":
			from, to, _ := strings.Cut(attr(e, "ref"), ":")
			left, top := place(from)
			right, bottom := place(to)
			merged = append(merged, [4]int{left, top, right, bottom})
		}
		return nil
	})
	if err != nil {
		return nil, b.bad(err)
	}
	t.unmerge(merged)
	t.dropEmpty()
	if len(t.Rows) == 0 {
		return t, nil
	}
	return t, t.heading()
}

// tell keeps in mind how a column writes its numbers: in a workbook they have no marks,
// but for those that somebody typed or pasted as text.
func (t *Table) tell(column int, text string, number bool) {
	switch {
	case !strings.ContainsAny(text, ".,"):
	case number:
		t.counted[column] = true
	case t.spelled[column] == "" && isAmount(text) && !IsTime(text):
		t.spelled[column] = text
	}
}

// unmerge repeats what is written once for several lines, such as the day beside its
// hours.
func (t *Table) unmerge(merged [][4]int) {
	index := map[int]int{}
	for i, line := range t.Lines {
		index[line] = i
	}
	for _, m := range merged {
		top, found := index[m[1]]
		if !found || m[0] < 0 || m[3] <= m[1] {
			continue
		}
		text := Cell(t.Rows[top], m[0])
		for i := top + 1; i < len(t.Rows) && t.Lines[i] <= m[3] && text != ""; i++ {
			if m[0] < len(t.Rows[i]) {
				t.Rows[i][m[0]] = text
			}
		}
	}
}

// dropEmpty leaves out lines without a word, and makes the others equally long.
func (t *Table) dropEmpty() {
	n, widest := 0, 0
	for i, row := range t.Rows {
		if !empty(row) {
			t.Rows[n], t.Lines[n] = row, t.Lines[i]
			n++
		}
	}
	t.Rows, t.Lines = t.Rows[:n], t.Lines[:n]
	for _, row := range t.Rows[:min(n, 100)] {
		for i, c := range row {
			if strings.TrimSpace(c) != "" {
				widest = max(widest, i+1)
			}
		}
	}
	for i, row := range t.Rows[:min(n, 100)] { // among them is the header
		for len(row) < widest {
			row = append(row, "")
		}
		t.Rows[i] = row
	}
}

// place reads the name of a cell, such as B7: its column from 0 on, and its line. A
// column of -1 is none.
func place(ref string) (column, line int) {
	i := 0
	for ; i < len(ref) && i < 4 && ref[i] >= 'A' && ref[i] <= 'Z'; i++ {
		column = column*26 + int(ref[i]-'A') + 1
	}
	line, _ = strconv.Atoi(ref[i:])
	return column - 1, line
}

// cell reads what a cell says, as a table has it.
func (b *workbook) cell(d *xml.Decoder, e xml.StartElement) (text string, number bool, err error) {
	kind, style := attr(e, "t"), format{}
	if i, err := strconv.Atoi(attr(e, "s")); err == nil && i >= 0 && i < len(b.styles) {
		style = b.styles[i]
	}
	value, formula := "", false
	for {
		t, err := d.Token()
		if err != nil {
			return "", false, fmt.Errorf("is a broken workbook: %w", err)
		}
		switch t := t.(type) {
		case xml.EndElement:
			switch {
			case t.Name.Local != "c":
				continue
			case value == "" && formula: // written by a program that does not calculate
				return "a formula without its result", false, nil
			case kind == "s":
				i, err := strconv.Atoi(value)
				if err != nil || i < 0 || i >= len(b.words) {
					return "", false, fmt.Errorf("is a broken workbook: %s is no shared string", value)
				}
				return b.words[i], false, nil
			case kind == "" || kind == "n":
				return style.text(value, b.later), true, nil
			}
			return value, false, nil
		case xml.StartElement:
			switch t.Name.Local {
			case "v", "is":
				if value, err = textOfElement(d, t); err != nil {
					return "", false, fmt.Errorf("is a broken workbook: %w", err)
				}
			case "f":
				formula = true
			}
		}
	}
}

func textOfElement(d *xml.Decoder, e xml.StartElement) (string, error) {
	if e.Name.Local == "is" {
		return textIn(d)
	}
	var s string
	err := d.DecodeElement(&s, &e)
	return s, err
}
