package feed

import (
	"encoding/json"
	"math/big"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// object is a JSON object, reduced to its single values.
type object struct {
	name   string // The key under which its parent holds it.
	fields map[string]string
}

// objectsOf lists the objects of a JSON document that hold single values, at any depth. It returns
// nothing for other text.
func objectsOf(text string) []object {
	if !json.Valid([]byte(text)) {
		return nil
	}
	var found []object
	var walk func(name string, n node, depth int)
	walk = func(name string, n node, depth int) {
		own := object{name: name, fields: map[string]string{}}
		n.each(func(key string, v node) bool {
			nested := v.is('{') || v.is('[')
			if nested && depth < maxDepth {
				walk(key, v, depth+1)
			} else if !nested && n.is('{') {
				own.fields[key] = strings.TrimSpace(v.text())
			}
			return true
		})
		if len(own.fields) > 0 {
			found = append(found, own)
		}
	}
	walk("", node(strings.TrimSpace(text)), 0)
	return found
}

// is reports whether a field has a value, in any case.
func (o object) is(field, value string) bool { return strings.EqualFold(o.fields[field], value) }

// positive reads a field that must be above 0. Sources write 0, -1 or null for a figure that they lack.
func (o object) positive(field string) (*big.Rat, error) {
	text := o.fields[field]
	if text == "" {
		return nil, workload.Errorf(workload.Unavailable, "the answer has no %s", field)
	}
	r, err := workload.ParseDecimal(text)
	if err != nil || r.Sign() <= 0 {
		return nil, workload.Errorf(workload.Unavailable, "%s is %.40q, which is no number above 0", field, text)
	}
	return r, nil
}
