package config

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"github.com/sluice-project/sluice/workload"
)

// keyAndNumber matches `min: 2`. Its group is the part before the number.
var keyAndNumber = regexp.MustCompile(`^([^:]*:\s*)[^\s,}#]+`)

// SetReplicas sets one number below `replicas` in a service's document. It edits the text, so that the author's
// comments and layout stay. The caller validates the result.
func SetReplicas(document, key string, value int) (string, error) {
	refusal := workload.Errorf(workload.Conflict, "Sluice cannot set replicas.%s in this service's document", key).
		Hint("edit the document, and apply it again")
	r, nodes, err := open("service", []byte(document))
	if err != nil || len(nodes) != 1 {
		return "", refusal
	}
	pair := func(key string, value any) string {
		if json.Valid([]byte(document)) {
			key = strconv.Quote(key)
		}
		return fmt.Sprintf("%s: %v", key, value)
	}
	top, isMapping := nodes[0].(*ast.MappingNode)
	if !isMapping {
		return "", refusal
	}
	section := pairOf(top, "replicas")
	if section == nil {
		return r.withPair(top, pair("replicas", "{"+pair(key, value)+"}")), nil
	}
	replicas, isMapping := section.Value.(*ast.MappingNode)
	if !isMapping {
		return "", refusal
	}
	old := pairOf(replicas, key)
	if old == nil {
		return r.withPair(replicas, pair(key, value)), nil
	}
	before, after := r.cutAt(startOf(old))
	if !keyAndNumber.MatchString(after) {
		return "", refusal
	}
	return before + keyAndNumber.ReplaceAllString(after, "${1}"+strconv.Itoa(value)), nil
}

func pairOf(m *ast.MappingNode, key string) *ast.MappingValueNode {
	i := slices.IndexFunc(m.Values, func(v *ast.MappingValueNode) bool { return v.Key.GetToken().Value == key })
	if i < 0 {
		return nil
	}
	return m.Values[i]
}

// withPair returns the text with a new pair in a mapping. The pair goes before the last key, as the parser
// does not say where a value ends.
func (r *reader) withPair(m *ast.MappingNode, pair string) string {
	if len(m.Values) == 0 {
		before, after := r.cutAt(placeOf(m.End))
		return before + pair + after
	}
	last := startOf(m.Values[len(m.Values)-1])
	before, after := r.cutAt(last)
	if m.IsFlowStyle {
		return before + pair + ", " + after
	}
	return before + pair + "\n" + strings.Repeat(" ", last.column-1) + after
}

func (r *reader) cutAt(at place) (before, after string) {
	row := min(at.line, len(r.lines)) - 1
	line := []rune(r.lines[row])
	offset := len(string(line[:min(at.column-1, len(line))]))
	for _, earlier := range r.lines[:row] {
		offset += len(earlier) + 1
	}
	text := strings.Join(r.lines, "\n")
	return text[:offset], text[offset:]
}
