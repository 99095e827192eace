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

// jsonValue is the source text of one value in a valid JSON document. Scanning the text builds no tree, so
// unwanted values cost little.
type jsonValue string

func (n jsonValue) startsWith(firstByte byte) bool { return n != "" && n[0] == firstByte }

// text returns the content of a scalar. It returns "" for null, objects and arrays.
func (n jsonValue) text() string {
	switch {
	case n == "" || n[0] == '{' || n[0] == '[' || n == "null":
		return ""
	case n[0] != '"':
		return string(n)
	case strings.IndexByte(string(n), '\\') < 0:
		return string(n[1 : len(n)-1])
	}
	var s string
	_ = json.Unmarshal([]byte(n), &s) // The document was validated.
	return s
}

// forEachChild calls f with the members of an object, or the elements of an array, until it
// returns false.
func (n jsonValue) forEachChild(f func(key string, v jsonValue) bool) {
	if !n.startsWith('{') && !n.startsWith('[') {
		return
	}
	for i := skipSpace(n, 1); n[i] != '}' && n[i] != ']'; {
		key := ""
		if n[0] == '{' {
			end := valueEnd(n, i)
			key = clipName(n[i:end].text())
			i = skipSpace(n, skipSpace(n, end)+1) // This skips the colon.
		}
		end := valueEnd(n, i)
		if !f(key, n[i:end]) {
			return
		}
		i = skipSpace(n, end)
		if n[i] == ',' {
			i = skipSpace(n, i+1)
		}
	}
}

func skipSpace(n jsonValue, i int) int {
	for n[i] == ' ' || n[i] == '\n' || n[i] == '\t' || n[i] == '\r' {
		i++
	}
	return i
}

// valueEnd returns the offset just after the value that begins at i.
func valueEnd(n jsonValue, i int) int {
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
			depth--
			if depth <= 0 {
				return i + 1 + min(depth, 0) // A negative depth is the end of the enclosing object or array.
			}
		case ',', ' ', '\n', '\t', '\r':
			if depth == 0 {
				return i
			}
		}
	}
	return i
}

// ReadJSON returns a table for each list of times and values in a JSON document. If there is none, it returns the
// lists that have a column for each key of where, or else a single object with a time.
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
	f := listFinder{name: name, wanted: (*Table).hasTimes}
	root := jsonValue(strings.TrimSpace(text))
	f.walk(root, "", nil, 0)
	if len(f.found) == 0 && len(where) > 0 {
		f.wanted = func(t *Table) bool { return t.hasColumns(where) }
		f.walk(root, "", nil, 0)
	}
	if f.err != nil {
		return nil, workload.Errorf(workload.Invalid, "%s %w", name, f.err)
	}
	if len(f.found) == 0 {
		f.findSingleRow(root, nil, 0)
	}
	if len(f.found) == 0 {
		return nil, workload.Errorf(workload.Invalid, "%s: has no array of objects with a time and a value", name).
			Hint(`write one such as [{"time": "2026-11-20T15:00:00Z", "price": 47.5}], or pick a row of present values by its columns with where`)
	}
	return f.found, nil
}

// listFinder collects the lists of a JSON document as tables.
type listFinder struct {
	name   string
	found  []*Table
	wanted func(*Table) bool
	kept   budget // It counts the lists that were found.
	err    error  // It is the limit that a list has passed, and ends the search.
}

// try parses a value as a table, and keeps the table if it is wanted. A table that is dropped has counted
// against the limits only while it was built.
func (f *listFinder) try(parse func(*budget) *Table, path string, metadata map[string]string) (kept bool) {
	b := f.kept
	t := parse(&b)
	if f.err == nil {
		f.err = b.err()
	}
	if f.err != nil || !f.wanted(t) {
		return false
	}
	f.kept = b
	f.add(t, path, metadata)
	if len(f.found) > maxLists {
		f.err = limitError{maxLists, "lists"}
	}
	return true
}

// maxDepth is the deepest nesting at which a list is found.
const maxDepth = 10

// walk looks for lists below the value at path. metadata has the units and zones that the enclosing objects
// state.
func (f *listFinder) walk(n jsonValue, path string, metadata map[string]string, depth int) {
	if depth > maxDepth || f.err != nil {
		return
	}
	if n.startsWith('[') {
		before := len(f.found)
		n.forEachChild(func(_ string, v jsonValue) bool {
			if v.startsWith('{') && strings.Contains(string(v), "[") { // The lists may lie inside the elements.
				f.walk(v, path, metadata, depth+1)
				return true
			}
			return false
		})
		if len(f.found) == before {
			f.try(func(b *budget) *Table { return parseRowArray(n, path, b) }, path, metadata)
		}
		return
	}
	if !n.startsWith('{') {
		return
	}
	metadata = mergeMetadata(n, metadata)
	if f.try(n.parseColumnArrays, path, metadata) || f.try(n.parseKeyedRows, path, metadata) {
		return
	}
	var names []string // These name the columns of an array of arrays.
	n.forEachChild(func(_ string, v jsonValue) bool {
		if list := columnNamesIn(v); list != nil {
			names = list
		}
		return true
	})
	n.forEachChild(func(key string, v jsonValue) bool {
		before := len(f.found)
		f.walk(v, strings.TrimPrefix(path+"."+key, "."), metadata, depth+1)
		if len(f.found) == before+1 && len(f.found[before].Columns) == len(names) && f.found[before].Columns[0] == "0" {
			f.found[before].Columns = names
		}
		return true
	})
}

func (f *listFinder) add(t *Table, path string, metadata map[string]string) {
	t.Name, t.path, t.machineWritten, t.metadata = f.name, path, true, metadata
	f.found = append(f.found, t)
}

// hasTimes reports whether a table has rows, a column of times and another column.
func (t *Table) hasTimes() bool {
	return t != nil && len(t.Rows) > 0 && len(t.Columns) > 1 && len(t.TimeColumns()) > 0
}

// mergeMetadata returns metadata, overridden by the unit, currency and zone among the members of the JSON object n.
func mergeMetadata(n jsonValue, metadata map[string]string) map[string]string {
	own := map[string]string{}
	n.forEachChild(func(key string, v jsonValue) bool {
		if fact := metadataKind(key); fact != "" && v.text() != "" {
			own[fact] = v.text()
		}
		return true
	})
	if len(own) == 0 {
		return metadata
	}
	for k, v := range metadata {
		if own[k] == "" {
			own[k] = v
		}
	}
	return own
}

var metadataNames = pattern.New(`(?i)^(?:(units?|uom|einheit)|(currency(?:_?code)?|vs_currency|w\x{e4}hrung)|(time_?zone|tz|zeitzone|time zone))$`)

// metadataKind returns "unit", "currency" or "zone" if a member or a column of that name states one, and ""
// otherwise.
func metadataKind(name string) string {
	m := metadataNames.FindStringSubmatch(name)
	for i, fact := range []string{"unit", "currency", "zone"} {
		if m != nil && m[i+1] != "" {
			return fact
		}
	}
	return ""
}

// parseRowArray reads an array of objects or of arrays.
func parseRowArray(n jsonValue, path string, b *budget) *Table {
	t := &Table{}
	n.forEachChild(func(_ string, v jsonValue) bool {
		switch {
		case v.startsWith('{'):
			t.Rows = append(t.Rows, t.appendObject(v, "", nil, 0))
		case v.startsWith('['):
			row := make([]string, 0, len(t.Columns))
			v.forEachChild(func(_ string, c jsonValue) bool {
				row = append(row, c.text())
				return len(row) <= maxLineFields
			})
			if len(row) > maxLineFields { // It is a list of values, and no row.
				t.Rows = nil
				return false
			}
			t.Rows = append(t.Rows, row)
			for len(t.Columns) < len(row) {
				t.Columns = append(t.Columns, strconv.Itoa(len(t.Columns)))
			}
		default:
			t.Rows = nil
			return false
		}
		return b.spendRow(t.Rows[len(t.Rows)-1]) == nil
	})
	if len(t.Rows) > 0 && t.Columns != nil && t.Columns[0] == "0" {
		t.nameArrayColumns(path)
	}
	return t
}

// appendObject reads an object's members into a row. Nested members get dotted names, such as
// entryPerArea.SE3.
func (t *Table) appendObject(n jsonValue, path string, row []string, depth int) []string {
	if row == nil {
		row = make([]string, 0, len(t.Columns)+1)
	}
	n.forEachChild(func(key string, v jsonValue) bool {
		if path != "" {
			key = path + "." + key
		}
		if v.startsWith('{') && depth < 3 {
			row = t.appendObject(v, key, row, depth+1)
			return true
		}
		if v.startsWith('[') || v.startsWith('{') {
			return true
		}
		at := len(row)
		if at >= len(t.Columns) || t.Columns[at] != key { // The member is not where earlier rows had it.
			at = slices.Index(t.Columns, key)
			if at < 0 {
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

// maxColumns bounds the width of a table. A JSON object with more members has data as its keys, not column names.
const maxColumns = 1000

// nameArrayColumns names the columns of an array of arrays. It uses the first row if that is a header, and it
// recognises pairs and candles. Other columns keep their index as their name.
func (t *Table) nameArrayColumns(path string) {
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
	if names := candleColumns(t.Rows); names != nil {
		copy(t.Columns[1:], names)
	}
}

// candleColumns returns the names of the open, high, low and close columns in an exchange's candlestick rows.
// Exchanges order them differently, so it returns the only order in which low and high enclose the others, or nil.
func candleColumns(rows [][]string) []string {
	var fit [][]string
	for _, names := range [][]string{{"open", "high", "low", "close"}, {"low", "high", "open", "close"}, {"open", "close", "high", "low"}} {
		if !slices.ContainsFunc(rows, func(row []string) bool { return !isCandle(row, names) }) {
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

func isCandle(row, names []string) bool {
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

// columnNamesIn reads an array of column names, which are strings or objects with a name. It returns nil for
// any other value.
func columnNamesIn(n jsonValue) []string {
	var names []string
	if !n.startsWith('[') {
		return nil
	}
	n.forEachChild(func(_ string, v jsonValue) bool {
		name := v.text()
		if v.startsWith('{') {
			v.forEachChild(func(key string, m jsonValue) bool {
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

// parseColumnArrays reads an object with an array for each column. It ignores arrays that are shorter than the
// longest.
func (n jsonValue) parseColumnArrays(b *budget) *Table {
	t := &Table{}
	var all [][]string
	n.forEachChild(func(key string, v jsonValue) bool {
		var column []string
		flat := v.startsWith('[')
		v.forEachChild(func(_ string, c jsonValue) bool {
			flat = flat && !c.startsWith('{') && !c.startsWith('[')
			column = append(column, c.text())
			return flat && len(column) <= maxRows
		})
		if flat && (len(column) > maxRows || len(column)*(len(all)+1) > maxCells) {
			return b.spend(len(column), len(column)*(len(all)+1), 0) == nil
		}
		if !flat || len(column) == 0 || (len(all) > 0 && len(column) < len(all[0])) {
			return len(all) < maxColumns
		}
		if len(all) > 0 && len(column) > len(all[0]) {
			all, t.Columns = nil, nil
		}
		all, t.Columns = append(all, column), append(t.Columns, key)
		return len(all) < maxColumns
	})
	if len(all) < 2 || b.spend(len(all[0]), len(all[0])*len(all), 0) != nil {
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

// parseKeyedRows reads an object whose members are the rows. Their keys are either times or names, such as
// those of coins.
func (n jsonValue) parseKeyedRows(b *budget) *Table {
	t := &Table{Columns: []string{"time"}, Unordered: true}
	times, objects := true, true
	n.forEachChild(func(key string, v jsonValue) bool {
		times = times && (IsTime(key) || isNumericTime(key)) && !v.startsWith('[')
		objects = objects && v.startsWith('{')
		if !times && !objects {
			t.Rows = nil
			return false
		}
		row := []string{key}
		if v.startsWith('{') {
			row = t.appendObject(v, "", row, 3)
		} else {
			row = append(row, v.text())
		}
		t.Rows = append(t.Rows, row)
		return b.spendRow(row) == nil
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

// findSingleRow looks for one object with a time and values, in a document without any list.
func (f *listFinder) findSingleRow(n jsonValue, metadata map[string]string, depth int) {
	if !n.startsWith('{') || depth > maxDepth {
		return
	}
	metadata = mergeMetadata(n, metadata)
	t := &Table{Rows: [][]string{nil}}
	n.forEachChild(func(key string, v jsonValue) bool {
		if !v.startsWith('{') && !v.startsWith('[') && len(t.Columns) < maxColumns {
			t.Columns = append(t.Columns, key)
			t.Rows[0] = append(t.Rows[0], v.text())
		}
		return true
	})
	if t.hasTimes() {
		f.add(t, "", metadata)
		return
	}
	n.forEachChild(func(_ string, v jsonValue) bool {
		f.findSingleRow(v, metadata, depth+1)
		return len(f.found) == 0
	})
}
