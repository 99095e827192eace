package tabular

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/pattern"
)

// node is a value of a JSON document, as it stands in the text. The document is
// well-formed, which makes walking it as easy as skipping what is not wanted.
type node string

func (n node) is(kind byte) bool { return n != "" && n[0] == kind }

// text is what a scalar says; nothing for null and for what is no scalar.
func (n node) text() string {
	switch {
	case n == "" || n[0] == '{' || n[0] == '[' || n == "null":
		return ""
	case n[0] != '"':
		return string(n)
	case strings.IndexByte(string(n), '\\') < 0:
		return string(n[1 : len(n)-1])
	}
	var s string
	_ = json.Unmarshal([]byte(n), &s) // it was valid
	return s
}

// each calls f with the members of an object, or the elements of an array, until it
// returns false.
func (n node) each(f func(key string, v node) bool) {
	if !n.is('{') && !n.is('[') {
		return
	}
	for i := blanks(n, 1); n[i] != '}' && n[i] != ']'; {
		key := ""
		if n[0] == '{' {
			end := after(n, i)
			key = n[i:end].text()
			i = blanks(n, blanks(n, end)+1) // the colon
		}
		end := after(n, i)
		if !f(key, n[i:end]) {
			return
		}
		if i = blanks(n, end); n[i] == ',' {
			i = blanks(n, i+1)
		}
	}
}

func blanks(n node, i int) int {
	for n[i] == ' ' || n[i] == '\n' || n[i] == '\t' || n[i] == '\r' {
		i++
	}
	return i
}

// after is where the value that begins at i ends.
func after(n node, i int) int {
	depth := 0
	for ; i < len(n); i++ {
		switch n[i] {
		case '"':
			for i++; n[i] != '"'; i++ {
				if n[i] == '\\' {
					i++
				}
			}
			if depth == 0 {
				return i + 1
			}
		case '{', '[':
			depth++
		case '}', ']':
			if depth--; depth <= 0 {
				return i + 1 + min(depth, 0) // the end of what the value stands in
			}
		case ',', ' ', '\n', '\t', '\r':
			if depth == 0 {
				return i
			}
		}
	}
	return i
}

// readDocument finds the lists of times and values of a JSON document. Where it has none, a
// filter may still name the columns of a list of present values.
func ReadJSON(name, text string, where map[string]string) ([]*Table, error) {
	if !json.Valid([]byte(text)) {
		err := json.Unmarshal([]byte(text), new(json.RawMessage))
		at := len(text)
		if broken, ok := errors.AsType[*json.SyntaxError](err); ok {
			at = min(int(broken.Offset), at)
		}
		return nil, workload.Errorf(workload.Invalid, "%s:%d: not JSON: %w", name, strings.Count(text[:at], "\n")+1, err).
			Hint(`write an array of objects, such as [{"time": "2026-11-20T15:00:00Z", "price": 47.5}]`)
	}
	f := finder{name: name, wanted: (*Table).timed}
	root := node(strings.TrimSpace(text))
	f.walk(root, "", nil, 0)
	if len(f.found) == 0 && len(where) > 0 {
		f.wanted = func(t *Table) bool { return t.hasColumns(where) }
		f.walk(root, "", nil, 0)
	}
	if len(f.found) == 0 {
		f.single(root, nil, 0)
	}
	if len(f.found) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: has no array of objects with a time and a value", name).
			Hint(`write one such as [{"time": "2026-11-20T15:00:00Z", "price": 47.5}], or pick a row of present values by its columns with where`)
	}
	return f.found, nil
}

// finder collects the lists of a document.
type finder struct {
	name   string
	found  []*Table
	wanted func(*Table) bool
}

// maxDepth is how deep a list may lie.
const maxDepth = 10

// walk looks for lists below a value. path leads to it, beside is what was said on
// the way about units and zones.
func (f *finder) walk(n node, path string, beside map[string]string, depth int) {
	if depth > maxDepth {
		return
	}
	if n.is('[') {
		before := len(f.found)
		n.each(func(_ string, v node) bool {
			if v.is('{') && strings.Contains(string(v), "[") { // what lies deeper are the lists
				f.walk(v, path, beside, depth+1)
				return true
			}
			return false
		})
		if t := rowsOf(n, path); len(f.found) == before && f.wanted(t) {
			f.add(t, path, beside)
		}
		return
	}
	if !n.is('{') {
		return
	}
	beside = besideIn(n, beside)
	if t := columnsOf(n); f.wanted(t) {
		f.add(t, path, beside)
		return
	}
	if t := keyed(n); f.wanted(t) {
		f.add(t, path, beside)
		return
	}
	var names []string // of the columns of a list of lists
	n.each(func(_ string, v node) bool {
		if list := namesIn(v); list != nil {
			names = list
		}
		return true
	})
	n.each(func(key string, v node) bool {
		before := len(f.found)
		f.walk(v, strings.TrimPrefix(path+"."+key, "."), beside, depth+1)
		if len(f.found) == before+1 && len(f.found[before].Columns) == len(names) && f.found[before].Columns[0] == "0" {
			f.found[before].Columns = names
		}
		return true
	})
}

func (f *finder) add(t *Table, path string, beside map[string]string) {
	t.Name, t.list, t.typed, t.beside = f.name, path, true, beside
	f.found = append(f.found, t)
}

// timed reports a list in which some column has times.
func (t *Table) timed() bool {
	return t != nil && len(t.Rows) > 0 && len(t.Columns) > 1 && len(t.TimeColumns()) > 0
}

// besideIn adds what an object says of all lists below it.
func besideIn(n node, beside map[string]string) map[string]string {
	own := map[string]string{}
	n.each(func(key string, v node) bool {
		if fact := factOf(key); fact != "" && v.text() != "" {
			own[fact] = v.text()
		}
		return true
	})
	if len(own) == 0 {
		return beside
	}
	for k, v := range beside {
		if own[k] == "" {
			own[k] = v
		}
	}
	return own
}

var facts = pattern.New(`(?i)^(?:(units?|uom|einheit)|(currency(?:_?code)?|vs_currency|w\x{e4}hrung)|(time_?zone|tz|zeitzone|time zone))$`)

// factOf says what a member or a column tells about the numbers beside it.
func factOf(name string) string {
	m := facts.FindStringSubmatch(name)
	for i, fact := range []string{"unit", "currency", "zone"} {
		if m != nil && m[i+1] != "" {
			return fact
		}
	}
	return ""
}

// rowsOf reads an array of objects, or of lists.
func rowsOf(n node, path string) *Table {
	t := &Table{}
	n.each(func(_ string, v node) bool {
		switch {
		case v.is('{'):
			t.Rows = append(t.Rows, t.record(v, "", nil, 0))
		case v.is('['):
			row := make([]string, 0, len(t.Columns))
			v.each(func(_ string, c node) bool {
				row = append(row, c.text())
				return true
			})
			t.Rows = append(t.Rows, row)
			for len(t.Columns) < len(row) {
				t.Columns = append(t.Columns, strconv.Itoa(len(t.Columns)))
			}
		default:
			t.Rows = nil
			return false
		}
		return true
	})
	if len(t.Rows) > 0 && t.Columns != nil && t.Columns[0] == "0" {
		t.nameLists(path)
	}
	return t
}

// record reads an object into a row. What lies in objects of it has names such as
// entryPerArea.SE3.
func (t *Table) record(n node, path string, row []string, depth int) []string {
	if row == nil {
		row = make([]string, 0, len(t.Columns)+1)
	}
	n.each(func(key string, v node) bool {
		if path != "" {
			key = path + "." + key
		}
		if v.is('{') && depth < 3 {
			row = t.record(v, key, row, depth+1)
			return true
		}
		if v.is('[') || v.is('{') {
			return true
		}
		at := len(row)
		if at >= len(t.Columns) || t.Columns[at] != key { // not in the order of the rows before
			if at = slices.Index(t.Columns, key); at < 0 {
				if len(t.Columns) >= maxColumns {
					return false
				}
				at = len(t.Columns)
				t.Columns = append(t.Columns, key)
			}
		}
		for len(row) <= at {
			row = append(row, "")
		}
		row[at] = v.text()
		return true
	})
	return row
}

// maxColumns bounds the members of rows: beyond it they are data, not names.
const maxColumns = 1000

// nameLists names the columns of a list of lists: by its first row, by what the
// values can only be, or by their place.
func (t *Table) nameLists(path string) {
	first := t.Rows[0]
	if len(t.Rows) > 1 && !slices.ContainsFunc(first, func(c string) bool { return c == "" || IsDecimal(c) || IsTime(c) }) {
		t.Columns, t.Rows = first, t.Rows[1:]
		return
	}
	if len(t.Columns) == 2 {
		t.Columns = []string{"time", path[strings.LastIndexByte(path, '.')+1:]}
		if t.Columns[1] == "" {
			t.Columns[1] = "value"
		}
		return
	}
	if names := candles(t.Rows); names != nil {
		copy(t.Columns[1:], names)
	}
}

// candles names the prices of an exchange's candles. Exchanges order them in
// several ways, of which at most one has the lowest and the highest in place.
func candles(rows [][]string) []string {
	var fit [][]string
	for _, names := range [][]string{{"open", "high", "low", "close"}, {"low", "high", "open", "close"}, {"open", "close", "high", "low"}} {
		if !slices.ContainsFunc(rows, func(row []string) bool { return !candle(row, names) }) {
			fit = append(fit, names)
		}
	}
	if len(fit) != 1 {
		return nil
	}
	if len(rows[0]) > 5 {
		return append(slices.Clone(fit[0]), "volume")
	}
	return fit[0]
}

func candle(row, names []string) bool {
	if len(row) < 5 {
		return false
	}
	price := map[string]float64{}
	for i, name := range names {
		v, err := strconv.ParseFloat(row[i+1], 64)
		if err != nil {
			return false
		}
		price[name] = v
	}
	return price["low"] > 0 && price["low"] <= min(price["open"], price["close"]) && max(price["open"], price["close"]) <= price["high"]
}

// namesIn reads the names of columns that stand beside a list of lists: strings, or
// objects with a name.
func namesIn(n node) []string {
	var names []string
	if !n.is('[') {
		return nil
	}
	n.each(func(_ string, v node) bool {
		name := v.text()
		if v.is('{') {
			v.each(func(key string, m node) bool {
				if key == "name" {
					name = m.text()
				}
				return true
			})
		}
		if name == "" || IsDecimal(name) || len(names) >= maxColumns {
			names = nil
			return false
		}
		names = append(names, name)
		return true
	})
	return names
}

// columnsOf reads an object with an array for each column. Shorter arrays tell
// something else.
func columnsOf(n node) *Table {
	t := &Table{}
	var all [][]string
	n.each(func(key string, v node) bool {
		var column []string
		flat := v.is('[')
		v.each(func(_ string, c node) bool {
			flat = flat && !c.is('{') && !c.is('[')
			column = append(column, c.text())
			return flat
		})
		if !flat || len(column) == 0 || len(all) > 0 && len(column) < len(all[0]) {
			return len(all) < maxColumns
		}
		if len(all) > 0 && len(column) > len(all[0]) {
			all, t.Columns = nil, nil
		}
		all, t.Columns = append(all, column), append(t.Columns, key)
		return len(all) < maxColumns
	})
	if len(all) < 2 {
		return nil
	}
	for i := range all[0] {
		row := make([]string, len(all))
		for c := range all {
			row[c] = all[c][i]
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

// keyed reads an object whose members are the rows: its keys are times, or the names
// of what each member has a time and values for.
func keyed(n node) *Table {
	t := &Table{Columns: []string{"time"}, Unordered: true}
	times, objects := true, true
	n.each(func(key string, v node) bool {
		times = times && (IsTime(key) || isNumberedTime(key)) && !v.is('[')
		objects = objects && v.is('{')
		if !times && !objects {
			t.Rows = nil
			return false
		}
		row := []string{key}
		if v.is('{') {
			row = t.record(v, "", row, 3)
		} else {
			row = append(row, v.text())
		}
		t.Rows = append(t.Rows, row)
		return true
	})
	if times && len(t.Columns) == 1 {
		t.Columns = append(t.Columns, "value")
	}
	if !times && slices.Contains(t.Columns, "name") {
		t.Columns[0] = "key"
	} else if !times {
		t.Columns[0] = "name"
	}
	return t
}

// single reads a document without any list: one object with a time and values.
func (f *finder) single(n node, beside map[string]string, depth int) {
	if !n.is('{') || depth > maxDepth {
		return
	}
	beside = besideIn(n, beside)
	t := &Table{}
	n.each(func(key string, v node) bool {
		if !v.is('{') && !v.is('[') && len(t.Columns) < maxColumns {
			t.Columns = append(t.Columns, key)
			t.Rows = [][]string{append(slices.Concat(t.Rows...), v.text())}
		}
		return true
	})
	if t.timed() {
		f.add(t, "", beside)
		return
	}
	n.each(func(_ string, v node) bool {
		f.single(v, beside, depth+1)
		return len(f.found) == 0
	})
}
