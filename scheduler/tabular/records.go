package tabular

import (
	"encoding/xml"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// element is one of an XML document, without its namespace. Attributes are elements too.
type element struct {
	name, text string
	below      []*element
}

// Bounds of a document.
const (
	mostElements = 4_000_000
	mostDepth    = 40
)

// decoder reads text that is UTF-8 by now, whatever its first line says.
func decoder(text string) *xml.Decoder {
	d := xml.NewDecoder(strings.NewReader(text))
	d.CharsetReader = func(_ string, in io.Reader) (io.Reader, error) { return in, nil }
	return d
}

func parseXML(text string) (*element, error) {
	d, open := decoder(text), []*element{{}}
	for n := 0; n < mostElements && len(open) <= mostDepth; {
		token, err := d.Token()
		if err != nil {
			return nil, err
		}
		in := open[len(open)-1]
		switch t := token.(type) {
		case xml.StartElement:
			e := &element{name: t.Name.Local}
			for _, a := range t.Attr {
				if a.Name.Space == "" && a.Name.Local != "xmlns" {
					e.below = append(e.below, &element{name: a.Name.Local, text: a.Value})
				}
			}
			in.below, open, n = append(in.below, e), append(open, e), n+1+len(e.below)
		case xml.CharData:
			if len(in.text) < 1000 {
				in.text += strings.TrimSpace(string(t))
			}
		case xml.EndElement:
			if open = open[:len(open)-1]; len(open) == 1 {
				return in, nil
			}
		}
	}
	return nil, errors.New("it has too many elements, or lies too deep")
}

// all lists the elements of a name below one, however deep.
func (e *element) all(name string) (found []*element) {
	for _, b := range e.below {
		if b.name == name {
			found = append(found, b)
		} else {
			found = append(found, b.all(name)...)
		}
	}
	return found
}

func (e *element) first(name string) *element {
	for _, b := range e.below {
		if b.name == name {
			return b
		}
		if found := b.first(name); found != nil {
			return found
		}
	}
	return nil
}

// value is the text of the first element of a name below one.
func (e *element) value(name string) string {
	if found := e.first(name); found != nil {
		return found.text
	}
	return ""
}

// records makes a table of each kind of element that a document repeats. A row also has what the
// elements above it say once, such as the day of a bank's rates.
type records struct {
	repeated map[string]bool // paths; those above them too
	tables   map[string]*Table
	order    []*Table
	cells    int
}

// mark finds the paths that are repeated, and reports whether one lies below an element.
func (r *records) mark(e *element, path string) bool {
	seen, some := map[string]bool{}, false
	for _, b := range e.below {
		if b.name == "schema" { // it describes the rows
			continue
		}
		again := seen[b.name] && len(b.below) > 0
		if seen[b.name] = true; len(b.below) > 0 && r.mark(b, path+"/"+b.name) || again {
			r.repeated[path+"/"+b.name], some = true, true
		}
	}
	return some
}

// fields adds what an element says once, and lists the elements with rows below it.
func (r *records) fields(e *element, path string, row [][2]string) ([][2]string, []*element) {
	if e.text != "" {
		row = append(row, [2]string{e.name, e.text})
	}
	var lists []*element
	for _, b := range e.below {
		switch {
		case b.name == "schema" || len(row) > maxColumns:
		case len(b.below) == 0:
			row = append(row, [2]string{b.name, b.text})
		case r.repeated[path+"/"+b.name]:
			lists = append(lists, b)
		default:
			row, _ = r.fields(b, path+"/"+b.name, row)
		}
	}
	return row, lists
}

func (r *records) walk(e *element, path string, above [][2]string) {
	row, lists := r.fields(e, path, slices.Clip(above))
	for _, b := range lists {
		r.walk(b, path+"/"+b.name, row)
	}
	if r.cells += len(row); len(lists) > 0 || r.cells > maxCells {
		return
	}
	t := r.tables[path]
	if t == nil {
		t = &Table{list: e.name, Unordered: true}
		r.tables[path], r.order = t, append(r.order, t)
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
	t.Rows = append(t.Rows, cells)
}

func readRecords(name string, root *element, column string) (*Table, error) {
	r := records{repeated: map[string]bool{}, tables: map[string]*Table{}}
	r.mark(root, "")
	if r.walk(root, "", nil); r.cells > maxCells {
		return nil, workload.Errorf(workload.Invalid, "%s %w", name, ErrTooLong)
	}
	var lists []*Table
	var names []string
	for _, t := range r.order {
		t.Name, names = name, append(names, t.list)
		t.typed = !slices.ContainsFunc(t.Rows[0], func(c string) bool { return strings.Contains(c, ",") })
		if t.byCurrency(); t.timed() {
			lists = append(lists, t)
		}
	}
	if len(lists) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: expected elements with a time and a value below the root %q, and found %s", name, root.name, JoinNames(names)).Hint("ask its publisher for CSV or JSON")
	}
	t, err := ChooseList(lists, column)
	if err == nil && slices.Contains(t.Columns, "Periodo") { // GME's quarter hours, which name their hour too
		t.drop(slices.Index(t.Columns, "Ora"))
	}
	return t, err
}

// drop empties a column; -1: none.
func (t *Table) drop(column int) {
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

// byCurrency sets a bank's rates apart. The ECB's get a column each, as in its CSV. In other
// tables the currency tells which row is meant, not what its numbers count.
func (t *Table) byCurrency() {
	code := slices.IndexFunc(t.Columns, func(c string) bool { return factOf(c) == "currency" })
	at, rate := slices.Index(t.Columns, "time"), slices.Index(t.Columns, "rate")
	switch {
	case code < 0:
	case t.list == "Cube" && at >= 0 && rate >= 0:
		long := t.Rows
		t.Columns, t.Rows = []string{"Date", "USD", "JPY", "CZK", "DKK"}, nil // by which the table is known
		for i, row := range long {
			if i == 0 || Cell(row, at) != Cell(long[i-1], at) {
				t.Rows = append(t.Rows, []string{Cell(row, at)})
			}
			c := slices.Index(t.Columns, Cell(row, code))
			if c < 0 && len(t.Columns) < maxColumns {
				c, t.Columns = len(t.Columns), append(t.Columns, Cell(row, code))
			}
			if day := &t.Rows[len(t.Rows)-1]; c > 0 {
				*day = append(*day, make([]string, len(t.Columns)-len(*day))...)
				(*day)[c] = Cell(row, rate)
			}
		}
	case len(t.values(code)) > 1:
		t.Columns[code] += " of the row"
	}
}
