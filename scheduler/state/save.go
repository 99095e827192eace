package state

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// Save writes the whole state. Equal states give equal bytes, the same as encoding/json would write. It
// streams tables entry by entry, because encoding/json would hold several copies of the output.
func (s *State) Save(w io.Writer) error {
	out := bufio.NewWriterSize(w, 64<<10)
	v := reflect.ValueOf(s).Elem()
	next := "{"
	for i := range v.NumField() {
		f := v.Type().Field(i)
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if !f.IsExported() || name == "-" || (strings.Contains(options, "omitempty") && isEmpty(v.Field(i))) || (strings.Contains(options, "omitzero") && v.Field(i).IsZero()) {
			continue
		}
		fmt.Fprintf(out, "%s%q:", next, name)
		next = ","
		if err := writeJSON(out, v.Field(i).Interface()); err != nil {
			return err
		}
	}
	out.WriteString("}\n")
	return out.Flush() // Flush returns the first error of any write.
}

func writeJSON(out *bufio.Writer, value any) error {
	if t, ok := value.(interface{ stream(*bufio.Writer) error }); ok && !reflect.ValueOf(value).IsNil() {
		return t.stream(out)
	}
	raw, err := json.Marshal(value)
	if err != nil {
		return err
	}
	_, err = out.Write(raw)
	return err
}

// stream writes the same bytes as MarshalJSON, which sorts keys as text even if they are numbers.
func (t *Table[K, V]) stream(out *bufio.Writer) error {
	type entry struct {
		text string
		key  K
	}
	entries := make([]entry, 0, t.Len())
	for k := range t.Keys() {
		text := ""
		if v := reflect.ValueOf(k); v.Kind() == reflect.String {
			text = v.String()
		} else {
			text = strconv.FormatUint(v.Uint(), 10)
		}
		entries = append(entries, entry{text, k})
	}
	slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.text, b.text) })
	next := byte('{')
	for _, e := range entries {
		key, err := json.Marshal(e.text)
		if err != nil {
			return err
		}
		value, err := json.Marshal(t.shards[t.shard(e.key)][e.key])
		if err != nil {
			return err
		}
		out.WriteByte(next)
		out.Write(key)
		out.WriteByte(':')
		if _, err := out.Write(value); err != nil {
			return err
		}
		next = ','
	}
	if len(entries) == 0 {
		out.WriteByte('{')
	}
	return out.WriteByte('}')
}

// isEmpty reports whether omitempty omits a value.
func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Map, reflect.Slice, reflect.String:
		return v.Len() == 0
	case reflect.Struct:
		return false
	}
	return v.IsZero()
}
