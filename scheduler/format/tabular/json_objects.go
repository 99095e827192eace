package tabular

import (
	"encoding/json"
	"math/big"
	"strings"

	"github.com/sluice-project/sluice/workload"
)

// Object is a JSON object, reduced to its scalar members.
type Object struct {
	Key    string            // This is the object's key in its parent object, or "".
	Fields map[string]string // It holds the text of each scalar member.
}

// maxObjectFields bounds the members of all objects together. A source's list of all coins has a tenth as many.
const maxObjectFields = 300_000

// JSONObjects returns the objects of a JSON document that have scalar members, nested ones included. It
// returns nil if the text is not JSON, or has too many members.
func JSONObjects(text string) []Object {
	if !json.Valid([]byte(text)) {
		return nil
	}
	var found []Object
	fields := 0
	var walk func(name string, n jsonValue, depth int)
	walk = func(name string, n jsonValue, depth int) {
		own := Object{Key: name, Fields: map[string]string{}}
		n.forEachChild(func(key string, v jsonValue) bool {
			nested := v.startsWith('{') || v.startsWith('[')
			if nested && depth < maxDepth {
				walk(key, v, depth+1)
			} else if !nested && n.startsWith('{') {
				own.Fields[key] = strings.TrimSpace(v.text())
				fields++
			}
			return fields <= maxObjectFields
		})
		if len(own.Fields) > 0 {
			found = append(found, own)
		}
	}
	walk("", jsonValue(strings.TrimSpace(text)), 0)
	if fields > maxObjectFields {
		return nil
	}
	return found
}

// FieldIs reports whether a field has the given value, ignoring case.
func (o Object) FieldIs(field, value string) bool { return strings.EqualFold(o.Fields[field], value) }

// Positive parses a field as a decimal number, and fails unless it is above 0. Data sources write 0, -1 or null for
// a figure that they lack.
func (o Object) Positive(field string) (*big.Rat, error) {
	text := o.Fields[field]
	if text == "" {
		return nil, workload.Errorf(workload.Unavailable, "the response has no field %s", field)
	}
	r, err := workload.ParseDecimal(text)
	if err != nil || r.Sign() <= 0 {
		return nil, workload.Errorf(workload.Unavailable, "%s is %.40q, which is not a number above 0", field, text)
	}
	return r, nil
}
