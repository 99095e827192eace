package mining

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// explainFailure says why an expression yields no number. It prefers the first path that leads to a
// wrong value, and otherwise names the first path that is missing.
func (e *expr) explainFailure(doc any) string {
	missing := ""
	for _, a := range e.alternatives {
		for _, s := range a {
			for _, t := range s.factors {
				if _, ok := t.value(doc); ok {
					continue
				}
				reason, there := t.explainFailure(doc)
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

// explainFailure describes the wrong value at a path, or the key at which the path breaks off.
func (t term) explainFailure(doc any) (reason string, there bool) {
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
			return fmt.Sprintf("there is no %s%s", term{steps: t.steps[:i+1]}, suggestKey(s.key, object)), false
		}
		at = next
	}
	return fmt.Sprintf("%s has no figure yet", t), false
}

// suggestKey names the key that was perhaps meant.
func suggestKey(key string, object map[string]any) string {
	best, least := "", 3
	for _, k := range slices.Sorted(maps.Keys(object)) {
		if d := editDistance(strings.ToLower(key), strings.ToLower(k)); d < least {
			best, least = k, d
		}
	}
	if best == "" {
		return ""
	}
	return "; perhaps " + best + " is meant"
}

// editDistance returns the Levenshtein distance of two words, or 64 if one is longer than that.
func editDistance(a, b string) int {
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
