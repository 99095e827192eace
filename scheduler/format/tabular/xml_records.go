package tabular

import (
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// xmlElement is an XML element without its namespace. Its attributes are among its children.
type xmlElement struct {
	name, text string
	children   []*xmlElement
}

// These constants bound the size of an XML document.
const (
	maxXMLElements = 2_500_000 // Ten years of a Green Button's quarter hours fit.
	maxXMLDepth    = 40
)

// newXMLDecoder returns a decoder that ignores the declared encoding, because the text is already UTF-8.
func newXMLDecoder(text string) *xml.Decoder {
	d := xml.NewDecoder(&attributeLimiter{Reader: strings.NewReader(text)})
	d.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { return in, nil }
	return d
}

func parseXML(text string) (*xmlElement, error) {
	d, open := newXMLDecoder(text), []*xmlElement{{}}
	for n := 0; n < maxXMLElements && len(open) <= maxXMLDepth; {
		token, err := d.Token()
		if err != nil {
			return nil, err
		}
		in := open[len(open)-1]
		switch t := token.(type) {
		case xml.StartElement:
			e := &xmlElement{name: clipName(t.Name.Local)}
			for _, a := range t.Attr {
				if a.Name.Space == "" && a.Name.Local != "xmlns" {
					e.children = append(e.children, &xmlElement{name: clipName(a.Name.Local), text: a.Value})
				}
			}
			in.children, open, n = append(in.children, e), append(open, e), n+1+len(e.children)
		case xml.CharData:
			if len(in.text) < 1000 {
				in.text += strings.TrimSpace(string(t))
			}
		case xml.EndElement:
			open = open[:len(open)-1]
			if len(open) == 1 {
				return in, nil
			}
		}
	}
	return nil, errors.New("it has too many elements, or lies too deep")
}

// findAll returns the descendants with a name. It does not search inside a match.
func (e *xmlElement) findAll(name string) (found []*xmlElement) {
	for _, b := range e.children {
		if b.name == name {
			found = append(found, b)
		} else {
			found = append(found, b.findAll(name)...)
		}
	}
	return found
}

// size counts the element's descendants.
func (e *xmlElement) size() int {
	n := len(e.children)
	for _, b := range e.children {
		n += b.size()
	}
	return n
}

func (e *xmlElement) findFirst(name string) *xmlElement {
	for _, b := range e.children {
		if b.name == name {
			return b
		}
		if found := b.findFirst(name); found != nil {
			return found
		}
	}
	return nil
}

// descendantText returns the text of the first descendant with a name, or "".
func (e *xmlElement) descendantText(name string) string {
	if found := e.findFirst(name); found != nil {
		return found.text
	}
	return ""
}

// xmlFlattener makes a table of each kind of element that a document repeats. A row also gets the values of
// its ancestors, such as the date of a bank's rates.
type xmlFlattener struct {
	repeated      map[string]bool // It holds the paths of repeated elements and of their ancestors.
	tables        map[string]*Table
	orderedTables []*Table
	budget
}

// markRepeated records the repeated paths below an element, and reports whether there are any.
func (r *xmlFlattener) markRepeated(e *xmlElement, path string) bool {
	seen, some := map[string]bool{}, false
	for _, b := range e.children {
		if b.name == "schema" || len(r.repeated) > maxLists { // A schema only describes the rows.
			continue
		}
		again := seen[b.name] && len(b.children) > 0
		seen[b.name] = true
		if (len(b.children) > 0 && r.markRepeated(b, path+"/"+b.name)) || again {
			r.repeated[path+"/"+b.name], some = true, true
		}
	}
	return some
}

// collectFields appends the names and values of an element's fields to row. It returns that row, and the children that are
// repeated or contain repeated elements.
func (r *xmlFlattener) collectFields(e *xmlElement, path string, row [][2]string) ([][2]string, []*xmlElement) {
	if e.text != "" {
		row = append(row, [2]string{e.name, e.text})
	}
	var lists []*xmlElement
	for _, b := range e.children {
		switch {
		case b.name == "schema" || len(row) > maxColumns:
		case len(b.children) == 0:
			row = append(row, [2]string{b.name, b.text})
		case r.repeated[path+"/"+b.name]:
			lists = append(lists, b)
		default:
			row, _ = r.collectFields(b, path+"/"+b.name, row)
		}
	}
	return row, lists
}

func (r *xmlFlattener) walk(e *xmlElement, path string, ancestorFields [][2]string) {
	if r.err() != nil {
		return
	}
	row, lists := r.collectFields(e, path, slices.Clip(ancestorFields))
	for _, b := range lists {
		r.walk(b, path+"/"+b.name, row)
	}
	if len(lists) > 0 {
		r.cells += len(row)
		return
	}
	t := r.tables[path]
	if t == nil {
		t = &Table{path: e.name, Unordered: true}
		r.tables[path], r.orderedTables = t, append(r.orderedTables, t)
	}
	cells := make([]string, len(t.Columns))
	for _, f := range row {
		at := slices.Index(t.Columns, f[0])
		if at < 0 && len(t.Columns) < maxColumns {
			at, t.Columns, cells = len(t.Columns), append(t.Columns, f[0]), append(cells, "")
		}
		if at >= 0 {
			cells[at] = f[1]
		}
	}
	if r.spendRow(cells) == nil {
		t.Rows = append(t.Rows, cells)
	}
}

func readXMLRecords(name string, root *xmlElement, column string) (*Table, error) {
	r := xmlFlattener{repeated: map[string]bool{}, tables: map[string]*Table{}}
	r.markRepeated(root, "")
	if len(r.repeated) > maxLists {
		return nil, workload.Errorf(workload.Invalid, "%s %w", name, limitError{maxLists, "lists"})
	}
	r.walk(root, "", nil)
	if err := r.err(); err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s %w", name, err)
	}
	var lists []*Table
	var names []string
	for _, t := range r.orderedTables {
		t.Name, names = name, append(names, t.path)
		t.machineWritten = !slices.ContainsFunc(t.Rows[0], func(c string) bool { return strings.Contains(c, ",") })
		if err := t.pivotCurrencies(&r.budget); err != nil {
			return nil, t.limitError(err)
		}
		if t.hasTimes() {
			lists = append(lists, t)
		}
	}
	if len(lists) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: expected elements with a time and a value below the root %q, and found %s", name, root.name, JoinNames(names)).Hint("ask its publisher for CSV or JSON")
	}
	t, err := ChooseList(lists, column)
	// GME numbers its quarter hours through the day, so their hour is redundant.
	if err == nil && slices.Contains(t.Columns, "Periodo") {
		t.clearColumn(slices.Index(t.Columns, "Ora"))
	}
	return t, err
}

// clearColumn empties a column's name and cells. It does nothing for -1.
func (t *Table) clearColumn(column int) {
	if column < 0 {
		return
	}
	t.Columns = slices.Clone(t.Columns)
	t.Columns[column] = ""
	for _, row := range t.Rows {
		if column < len(row) {
			row[column] = ""
		}
	}
}

// pivotCurrencies turns the ECB's XML rates into one column for each currency, as in the ECB's CSV. In other tables
// with several currencies it renames the currency column, which then labels the rows and is not their unit.
func (t *Table) pivotCurrencies(b *budget) error {
	code := slices.IndexFunc(t.Columns, func(c string) bool { return metadataKind(c) == "currency" })
	at, rate := slices.Index(t.Columns, "time"), slices.Index(t.Columns, "rate")
	switch {
	case code < 0:
	case t.path == "Cube" && at >= 0 && rate >= 0:
		long := t.Rows
		// These columns identify the ECB as the publisher.
		t.Columns, t.Rows = []string{"Date", "USD", "JPY", "CZK", "DKK"}, nil
		for i, row := range long {
			if i == 0 || Cell(row, at) != Cell(long[i-1], at) {
				t.Rows = append(t.Rows, []string{Cell(row, at)})
			}
			c := slices.Index(t.Columns, Cell(row, code))
			if c < 0 && len(t.Columns) < maxColumns {
				c, t.Columns = len(t.Columns), append(t.Columns, Cell(row, code))
			}
			if c > 0 {
				day := &t.Rows[len(t.Rows)-1]
				if err := b.spend(0, len(t.Columns)-len(*day), 0); err != nil {
					return err
				}
				*day = append(*day, make([]string, len(t.Columns)-len(*day))...)
				(*day)[c] = Cell(row, rate)
			}
		}
	case len(t.distinctValues(code)) > 1:
		t.Columns[code] += " of the row"
	}
	return nil
}
