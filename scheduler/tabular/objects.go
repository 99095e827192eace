package tabular

import (
	"encoding/json"
	"math/big"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// object is a JSON object, reduced to its single values.
type Object struct {
	Key    string // The key under which its parent holds it.
	Fields map[string]string
}

// objectsOf lists the objects of a JSON document that hold single values, at any depth. It returns
// nothing for other text.
func JSONObjects(text string) []Object {
	if !json.Valid([]byte(text)) {
		return nil
	}
	var found []Object
	var walk func(name string, n node, depth int)
	walk = func(name string, n node, depth int) {
		own := Object{Key: name, Fields: map[string]string{}}
		n.each(func(key string, v node) bool {
			nested := v.is('{') || v.is('[')
			if nested && depth < maxDepth {
				walk(key, v, depth+1)
			} else if !nested && n.is('{') {
				own.Fields[key] = strings.TrimSpace(v.text())
			}
			return true
		})
		if len(own.Fields) > 0 {
			found = append(found, own)
		}
	}
	walk("", node(strings.TrimSpace(text)), 0)
	return found
}

// is reports whether a field has a value, in any case.
func (o Object) FieldIs(field, value string) bool { return strings.EqualFold(o.Fields[field], value) }

// positive reads a field that must be above 0. Sources write 0, -1 or null for a figure that they lack.
func (o Object) Positive(field string) (*big.Rat, error) {
	text := o.Fields[field]
	if text == "" {
		return nil, workload.Errorf(workload.Unavailable, "the answer has no %s", field)
	}
	r, err := workload.ParseDecimal(text)
	if err != nil || r.Sign() <= 0 {
		return nil, workload.Errorf(workload.Unavailable, "%s is %.40q, which is no number above 0", field, text)
	}
	return r, nil
}
