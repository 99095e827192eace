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

// sheetListPath is the path of the file in a workbook's zip archive that lists the sheets.
const sheetListPath = "xl/workbook.xml"

// maxStyles is above Excel's own limit of cell formats.
const maxStyles = 100_000

// workbook is an Excel file: a zip archive of XML parts.
type workbook struct {
	name          string
	parts         map[string]*zip.File
	bytesLeft     int64    // This many bytes may still be unpacked.
	spent         budget   // It counts the cells of all sheets.
	sharedStrings []string // Cells refer to these texts by index.
	styles        []cellFormat
	epoch1904     bool // The workbook counts days from 1904.
}

// zipMagic is the magic number of a zip archive.
const zipMagic = "PK\x03\x04"

// isWorkbook reports whether data is a zip archive that holds an Excel workbook.
func isWorkbook(data []byte) bool {
	if !bytes.HasPrefix(data, []byte(zipMagic)) {
		return false
	}
	r, err := openZip(string(data))
	return err == nil && slices.ContainsFunc(r.File, func(f *zip.File) bool { return f.Name == sheetListPath })
}

// ReadWorkbook reads the sheet that opts.Where names, or the only sheet with a series. It removes the key
// "sheet" from opts.Where.
func ReadWorkbook(name, text string, opts *Options) (*Table, error) {
	b, err := openWorkbook(name, text)
	if err != nil {
		return nil, err
	}
	want := strings.TrimSpace(opts.Where["sheet"])
	if want != "" { // The remaining conditions are about columns.
		opts.Where = maps.Clone(opts.Where)
		delete(opts.Where, "sheet")
	}
	found, err := b.readSeriesSheets(want)
	if err != nil {
		return nil, err
	}
	var names []string
	fit := slices.DeleteFunc(slices.Clone(found), func(t *Table) bool {
		names = append(names, t.path)
		r, _ := t.TimeRoles()
		return len(t.matchingColumns(opts.Column, t.NumberColumns(r))) == 0
	})
	switch {
	case len(found) == 1 || len(fit) == 0:
		return found[0], nil // A later error then lists this sheet's columns.
	case len(fit) == 1:
		return fit[0], nil
	}
	return nil, ask(workload.Errorf(workload.Invalid, "%s: %d sheets have a series", name, len(fit)),
		question{key: "where", values: []string{"sheet=" + fit[0].path}, comment: "; there are " + JoinNames(names)})
}

func openWorkbook(name, text string) (*workbook, error) {
	r, err := openZip(text)
	if err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s is a broken workbook: %w", name, err)
	}
	b := &workbook{name: name, parts: map[string]*zip.File{}, bytesLeft: MaxFileBytes}
	for _, f := range r.File {
		b.parts[strings.TrimPrefix(f.Name, "/")] = f
	}
	return b, nil
}

func (b *workbook) wrapError(err error) error {
	return workload.Errorf(workload.Invalid, "%s %w", b.name, err)
}

// eachElement calls f with each XML element of the named file in the workbook's archive. It checks the declared
// size first, so that a zip bomb is refused before it is unpacked.
func (b *workbook) eachElement(part string, f func(*xml.Decoder, xml.StartElement) error) error {
	file := b.parts[part]
	if file == nil {
		return fmt.Errorf("is a broken workbook: it has no %s", part)
	}
	if file.UncompressedSize64 > uint64(b.bytesLeft) {
		return ErrTooLong
	}
	b.bytesLeft -= int64(file.UncompressedSize64)
	r, err := file.Open()
	if err != nil {
		return fmt.Errorf("is a broken workbook: %w", err)
	}
	defer r.Close()
	d := xml.NewTokenDecoder(&depthLimiter{decoder: xml.NewDecoder(&attributeLimiter{Reader: r})})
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

// sheet is an entry in a workbook's list of sheets. Its path locates the sheet's XML file in the zip archive.
type sheet struct {
	name, path string
	hidden     bool
}

// readSeriesSheets returns the sheets that contain times and values. It reads only the sheet named sheetName, or all visible
// sheets if that is empty.
func (b *workbook) readSeriesSheets(sheetName string) ([]*Table, error) {
	sheets, err := b.listSheets()
	if err != nil {
		return nil, b.wrapError(err)
	}
	if err := b.readSharedParts(); err != nil {
		return nil, b.wrapError(err)
	}
	var found []*Table
	var names []string
	var firstErr error
	for _, s := range sheets {
		if (s.hidden && sheetName == "") || (sheetName != "" && !strings.EqualFold(strings.TrimSpace(s.name), sheetName)) {
			names = append(names, s.name)
			continue
		}
		t, err := b.readSheet(s)
		if err == nil && len(t.Rows) > 0 {
			err = t.splitHeader()
		}
		if err == nil && len(t.Rows) > 0 && t.hasTimes() {
			found = append(found, t)
		} else if err != nil && (firstErr == nil || errors.Is(err, ErrTooLong)) {
			firstErr = err
		}
		if errors.Is(err, ErrTooLong) {
			return nil, firstErr
		}
		names = append(names, s.name)
	}
	switch {
	case len(found) > 0:
		return found, nil
	case firstErr != nil:
		return nil, firstErr
	case sheetName != "":
		return nil, workload.Errorf(workload.Invalid, "%s: there is no sheet %q with times and values", b.name, sheetName).Hint("sheets: %s", JoinNames(names))
	}
	return nil, workload.Errorf(workload.Invalid, "%s: no sheet has times and values", b.name).Hint("write one column of times and one of values, under their names; sheets: %s", JoinNames(names))
}

// listSheets lists the sheets in their order.
func (b *workbook) listSheets() ([]sheet, error) {
	parts := map[string]string{} // The key is the id by which the list of sheets refers to a part.
	err := b.eachElement("xl/_rels/workbook.xml.rels", func(_ *xml.Decoder, e xml.StartElement) error {
		if e.Name.Local == "Relationship" {
			target := attr(e, "Target")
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
	return out, b.eachElement(sheetListPath, func(_ *xml.Decoder, e xml.StartElement) error {
		switch e.Name.Local {
		case "workbookPr":
			b.epoch1904 = isTrue(attr(e, "date1904"))
		case "sheet":
			if part := parts[attr(e, "id")]; strings.Contains(part, "worksheets/") { // Other parts are charts.
				out = append(out, sheet{attr(e, "name"), part, attr(e, "state") != "" && attr(e, "state") != "visible"})
			}
			if len(out) > maxLists {
				return limitError{maxLists, "sheets"}
			}
		}
		return nil
	})
}

func isTrue(s string) bool { return s == "1" || s == "true" }

// readSharedParts reads the strings and cell formats that all sheets use.
func (b *workbook) readSharedParts() error {
	if b.parts["xl/sharedStrings.xml"] != nil {
		err := b.eachElement("xl/sharedStrings.xml", func(d *xml.Decoder, e xml.StartElement) error {
			if e.Name.Local != "si" {
				return nil
			}
			word, err := readTextRuns(d)
			b.sharedStrings = append(b.sharedStrings, word)
			if len(b.sharedStrings) > maxCells/2 {
				return limitError{maxCells / 2, "different texts"}
			}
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
	inside := false // It is true inside cellXfs, to whose entries cells refer by index.
	return b.eachElement("xl/styles.xml", func(_ *xml.Decoder, e xml.StartElement) error {
		switch e.Name.Local {
		case "numFmt":
			codes[attr(e, "numFmtId")] = clipName(attr(e, "formatCode"))
		case "cellXfs", "cellStyleXfs", "cellStyles", "dxfs":
			inside = e.Name.Local == "cellXfs"
		case "xf":
			if inside && len(b.styles) < maxStyles {
				id := attr(e, "numFmtId")
				b.styles = append(b.styles, parseCellFormat(id, codes[id]))
			}
		}
		return nil
	})
}

// readTextRuns joins the text runs of an element, without their phonetic guides.
func readTextRuns(d *xml.Decoder) (string, error) {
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

// readSheet reads the rows of a sheet, with the header among them.
func (b *workbook) readSheet(s sheet) (*Table, error) {
	t := &Table{Name: b.name, path: s.name, machineWritten: true, epoch1904: b.epoch1904, textNumbers: map[int]string{}, realNumbers: map[int]bool{}}
	at := 0 // This is the number of the current line.
	var merged [][4]int
	err := b.eachElement(s.path, func(d *xml.Decoder, e xml.StartElement) error {
		switch e.Name.Local {
		case "row":
			at++
			if attr(e, "r") != "" {
				at, _ = strconv.Atoi(attr(e, "r"))
			}
			if last := len(t.Rows) - 1; last >= 0 && t.Rows[last] == nil { // A row without cells takes no room.
				t.Lines[last] = at
				return nil
			}
			t.Rows, t.Lines = append(t.Rows, nil), append(t.Lines, at)
			return b.spent.spend(1, 0, 0)
		case "c":
			if len(t.Rows) == 0 {
				return errors.New("is a broken workbook: a cell is outside the rows")
			}
			row := &t.Rows[len(t.Rows)-1]
			column := len(*row)
			if c, _ := parseCellRef(attr(e, "r")); c >= 0 {
				column = c
			}
			if column >= maxLineFields {
				return limitError{maxLineFields, "columns"}
			}
			text, number, err := b.readCell(d, e)
			if err == nil {
				err = b.spent.spend(0, max(column+1-len(*row), 0), len(text))
			}
			if err != nil {
				return err
			}
			t.recordNumberStyle(column, text, number)
			for len(*row) <= column {
				*row = append(*row, "")
			}
			(*row)[column] = text
		case "mergeCell":
			from, to, _ := strings.Cut(attr(e, "ref"), ":")
			left, top := parseCellRef(from)
			right, bottom := parseCellRef(to)
			merged = append(merged, [4]int{left, top, right, bottom})
		}
		return nil
	})
	if err == nil {
		err = t.fillMergedCells(merged, &b.spent)
	}
	if err == nil { // Padding adds cells too.
		err = b.spent.spend(0, t.dropBlankRowsAndPad(), 0)
	}
	if err != nil {
		return nil, b.wrapError(err)
	}
	return t, nil
}

// recordNumberStyle records whether a column stores its decimals as numbers or as text. Only text can have
// another decimal separator.
func (t *Table) recordNumberStyle(column int, text string, storedAsNumber bool) {
	switch {
	case !strings.ContainsAny(text, ".,"):
	case storedAsNumber:
		t.realNumbers[column] = true
	case t.textNumbers[column] == "" && isAmount(text) && !IsTime(text):
		t.textNumbers[column] = text
	}
}

// fillMergedCells copies the value of a merged cell to each of its rows, such as a date beside its hours.
func (t *Table) fillMergedCells(merged [][4]int, b *budget) error {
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
			if err := b.spend(0, 1, len(text)); err != nil {
				return err
			}
			if m[0] < len(t.Rows[i]) {
				t.Rows[i][m[0]] = text
			}
		}
	}
	return nil
}

// dropBlankRowsAndPad removes blank rows, and pads the first 100 rows to the same length. It returns the number
// of cells that it adds.
func (t *Table) dropBlankRowsAndPad() (added int) {
	n, widest := 0, 0
	for i, row := range t.Rows {
		if !allBlank(row) {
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
	for i, row := range t.Rows[:min(n, 100)] { // The header is among these rows.
		for len(row) < widest {
			row = append(row, "")
			added++
		}
		t.Rows[i] = row
	}
	return added
}

// parseCellRef reads a reference such as B7. Columns count from 0, and -1 means that the reference has none.
func parseCellRef(ref string) (column, line int) {
	i := 0
	for ; i < len(ref) && i < 4 && ref[i] >= 'A' && ref[i] <= 'Z'; i++ {
		column = column*26 + int(ref[i]-'A') + 1
	}
	line, _ = strconv.Atoi(ref[i:])
	return column - 1, line
}

// readCell returns a cell's text, and whether the workbook stores it as a number.
func (b *workbook) readCell(d *xml.Decoder, e xml.StartElement) (text string, storedAsNumber bool, err error) {
	kind, style := attr(e, "t"), cellFormat{}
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
			case value == "" && formula: // The program that wrote the file does not calculate.
				return "a formula without its result", false, nil
			case kind == "s":
				i, err := strconv.Atoi(value)
				if err != nil || i < 0 || i >= len(b.sharedStrings) {
					return "", false, fmt.Errorf("is a broken workbook: %s is no shared string", value)
				}
				return b.sharedStrings[i], false, nil
			case kind == "" || kind == "n":
				return style.render(value, b.epoch1904), true, nil
			}
			return value, false, nil
		case xml.StartElement:
			switch t.Name.Local {
			case "v", "is":
				if value, err = readCellValue(d, t); err != nil {
					return "", false, fmt.Errorf("is a broken workbook: %w", err)
				}
			case "f":
				formula = true
			}
		}
	}
}

func readCellValue(d *xml.Decoder, e xml.StartElement) (string, error) {
	if e.Name.Local == "is" {
		return readTextRuns(d)
	}
	var s string
	err := d.DecodeElement(&s, &e)
	return s, err
}
