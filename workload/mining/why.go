package mining

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// why says what keeps an expression from a figure: the reason of its first alternative that has
// something in its place, else of the first.
func (e *expr) why(doc any) string {
	missing := ""
	for _, a := range e.alternatives {
		for _, s := range a {
			for _, t := range s.factors {
				if _, ok := t.value(doc); ok {
					continue
				}
				reason, there := t.why(doc)
				if there {
					return reason
				}
				if missing == "" {
					missing = reason
				}
			}
		}
	}
	if missing == "" {
		return "its result is negative or too large"
	}
	return missing
}

// why finds what stands where a path leads, or the key at which it ends.
func (t term) why(doc any) (reason string, there bool) {
	var bad any
	found := false
	walk(doc, t.steps, func(leaf any) bool {
		if _, ok := numberOf(leaf); ok || leaf == nil {
			return true
		}
		bad, found = leaf, true
		return false
	})
	if found {
		switch bad := bad.(type) {
		case string:
			return fmt.Sprintf("%s is %.60q, which is no number", t, bad), true
		case map[string]any, []any:
			return fmt.Sprintf("%s is a list or an object, and no number", t), true
		}
		return fmt.Sprintf("%s is %.60v, which is no number of at least 0", t, bad), true
	}
	at := doc
	for i, s := range t.steps {
		object, ok := at.(map[string]any)
		if !ok || s.key == "" {
			list, isList := at.([]any)
			if s.all && isList && len(list) > 0 {
				at = list[0]
				continue
			}
			if s.index >= 0 && isList && s.index < len(list) {
				at = list[s.index]
				continue
			}
			return fmt.Sprintf("there is no %s", term{steps: t.steps[:i+1]}), false
		}
		next, known := object[s.key]
		if !known {
			return fmt.Sprintf("there is no %s%s", term{steps: t.steps[:i+1]}, near(s.key, object)), false
		}
		at = next
	}
	return fmt.Sprintf("%s has no figure yet", t), false
}

// near names the key that was perhaps meant.
func near(key string, object map[string]any) string {
	best, least := "", 3
	for _, k := range slices.Sorted(maps.Keys(object)) {
		if d := distance(strings.ToLower(key), strings.ToLower(k)); d < least {
			best, least = k, d
		}
	}
	if best == "" {
		return ""
	}
	return "; perhaps " + best + " is meant"
}

// distance is how many letters have to change to make one word of the other.
func distance(a, b string) int {
	if len(a) > 64 || len(b) > 64 {
		return 64
	}
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		last := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := last
			if a[i] != b[j] {
				cost++
			}
			last, row[j+1] = row[j+1], min(cost, row[j+1]+1, row[j]+1)
		}
	}
	return row[len(b)]
}

// String writes a path as documents do.
func (t term) String() string {
	if t.number != nil {
		return t.number.RatString()
	}
	var b strings.Builder
	for _, s := range t.steps {
		switch {
		case s.all:
			b.WriteString("[*]")
		case s.part >= 0:
			fmt.Fprintf(&b, "[;%d]", s.part)
		case s.index >= 0:
			fmt.Fprintf(&b, "[%d]", s.index)
		default:
			if b.Len() > 0 {
				b.WriteByte('.')
			}
			if strings.ContainsAny(s.key, " .[") {
				fmt.Fprintf(&b, "%q", s.key)
			} else {
				b.WriteString(s.key)
			}
		}
	}
	return b.String()
}
