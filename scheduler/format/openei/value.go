package openei

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// value is a JSON value with its place in the rate, as the file spells it. raw is nil if it is absent.
type value struct {
	path     string
	raw      json.RawMessage
	conflict bool // This is set if its key occurs again with another value.
}

// object holds the members of a JSON object by their canonical keys.
type object map[string]value

// parseObject returns nil if v is no object. It skips members that are null or "".
func parseObject(v value) object {
	decoder := json.NewDecoder(bytes.NewReader(v.raw))
	if first, _ := decoder.Token(); first != json.Delim('{') {
		return nil
	}
	members := object{}
	for decoder.More() {
		token, _ := decoder.Token()
		spelling, _ := token.(string)
		member := value{path: strings.TrimPrefix(v.path+"."+oneLine(spelling), ".")}
		if decoder.Decode(&member.raw) != nil {
			return nil
		}
		if string(member.raw) == "null" || string(member.raw) == `""` {
			continue
		}
		key := canonicalKey(spelling)
		if earlier, found := members[key]; found {
			member.conflict = earlier.conflict || earlier.text() != member.text()
		}
		members[key] = member
	}
	return members
}

// take removes a member and returns it.
func (o object) take(key string) value {
	member, found := o[key]
	if !found {
		return value{path: key}
	}
	delete(o, key)
	return member
}

// decode unwraps the notation of the bulk download, such as {"$date": {"$numberLong": "1"}}.
func (v value) decode() (decoded any) {
	if v.raw != nil && json.Unmarshal(v.raw, &decoded) != nil {
		return string(v.raw) // It holds a number that is too large for a float.
	}
	for _, key := range []string{"$oid", "$date", "$numberLong", "$numberInt", "$numberDouble", "$numberDecimal"} {
		if wrapper, ok := decoded.(map[string]any); ok && wrapper[key] != nil {
			decoded = wrapper[key]
		}
	}
	return decoded
}

// text returns a string's content or any other value's JSON, on one line.
func (v value) text() string {
	switch decoded := v.decode().(type) {
	case nil:
		return ""
	case string:
		return oneLine(decoded)
	default:
		var compact strings.Builder
		encoder := json.NewEncoder(&compact)
		encoder.SetEscapeHTML(false)
		_ = encoder.Encode(decoded) // Decoded JSON always encodes.
		return oneLine(compact.String())
	}
}

func (v value) excerpt() string {
	const maxLength = 160
	text := []rune(v.text())
	if len(text) > maxLength {
		return string(text[:maxLength]) + "..."
	}
	return string(text)
}

// date reads Unix seconds, Unix milliseconds or ISO 8601.
func (v value) date() string {
	seconds, err := strconv.ParseInt(v.text(), 10, 64)
	if err != nil {
		day, _, _ := strings.Cut(v.excerpt(), "T")
		return day
	}
	if max(seconds, -seconds) > 1e10 {
		seconds /= 1000
	}
	return time.Unix(seconds, 0).UTC().Format(time.DateOnly)
}

// isEmpty reports whether the value holds nothing but zeros.
func (v value) isEmpty() bool { return !hasContent(v.decode()) }

func hasContent(decoded any) bool {
	switch d := decoded.(type) {
	case []any:
		return slices.ContainsFunc(d, hasContent)
	case map[string]any:
		return len(d) > 0
	}
	return !slices.Contains([]any{nil, false, 0.0, "", "0"}, decoded)
}

// oneLine makes text safe for a YAML comment and for a terminal.
func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
}

// number reads a number, which may stand in quotes. An absent number is 0.
func (c *converter) number(v value, low, high float64) float64 {
	if v.raw == nil {
		return 0
	}
	n, err := strconv.ParseFloat(v.text(), 64)
	switch {
	case err != nil || math.IsNaN(n):
		c.fail(v, "%q is not a number such as 1250.5", v.excerpt())
	case n < low || n > high:
		c.fail(v, "%s is not between %g and %g", v.excerpt(), low, high)
	default:
		return n
	}
	return 0
}

func (c *converter) integer(v value) int {
	n := c.number(v, 0, 1e5)
	if n != math.Trunc(n) {
		c.fail(v, "%s is not a whole number", v.excerpt())
	}
	return int(n)
}

// list reads a list of a permitted length.
func (c *converter) list(v value, minLength, maxLength int) (items []value) {
	var raws []json.RawMessage
	switch {
	case v.raw == nil:
		if minLength > 0 {
			c.fail(v, "is missing")
		}
	case json.Unmarshal(v.raw, &raws) != nil:
		c.fail(v, "is not a list")
	case len(raws) < minLength:
		c.fail(v, "has %d entries, but needs %d", len(raws), minLength)
	case len(raws) > maxLength:
		c.fail(v, "has %d entries, but takes at most %d", len(raws), maxLength)
	default:
		for i, raw := range raws {
			items = append(items, value{path: fmt.Sprintf("%s[%d]", v.path, i), raw: raw})
		}
	}
	return items
}

// monthly reads an optional list with one value for each month.
func (c *converter) monthly(v value) []value {
	if v.isEmpty() {
		return nil
	}
	return c.list(v, 12, 12)
}
