package rest

import (
	"bytes"
	"encoding/json"
	"strconv"
)

// A delta describes in JSON how one JSON value differs from another. It has one of three forms:
//
//	{"v": value}                        replaces the value.
//	{"o": {name: delta}, "d": [name]}   changes and deletes members of an object.
//	{"l": [part]}                       builds a list from parts.
//
// The part [i, n] copies n elements of the old list, starting at index i. The part [i, delta] is
// the old element i with a change, and {"v": value} is a new element.

// identityFields are the fields that identify a list element across two responses.
var identityFields = []string{"id", "key", "name", "site", "hall", "rack", "node", "model", "use", "coin", "defies", "feed", "target", "date", "at_ms", "from_ms", "step", "number"}

const (
	maxShift      = 8   // seriesDelta looks for fewer than this many values dropped from the front.
	maxDeltaShare = 0.8 // A delta above this share of the value's size is replaced by the value.
	minDeltaBytes = 64  // Values of up to this many bytes are sent without a comparison.
)

// Delta returns the delta that turns the JSON text from into the JSON text to.
func Delta(from, to json.RawMessage) json.RawMessage {
	if len(to) > minDeltaBytes && len(from) > 0 && from[0] == to[0] {
		var out json.RawMessage
		switch to[0] {
		case '{':
			out = objectDelta(from, to)
		case '[':
			out = listDelta(from, to)
		}
		if out != nil && float64(len(out)) < maxDeltaShare*float64(len(to)) {
			return out
		}
	}
	return replacementDelta(to)
}

// replacementDelta returns the delta that replaces any value by v.
func replacementDelta(v json.RawMessage) json.RawMessage {
	return append(append(json.RawMessage(`{"v":`), v...), '}')
}

func objectDelta(from, to json.RawMessage) json.RawMessage {
	var a, b map[string]json.RawMessage
	if json.Unmarshal(from, &a) != nil || json.Unmarshal(to, &b) != nil {
		return nil
	}
	changed, deleted := map[string]json.RawMessage{}, []string{}
	for k, v := range b { // The order does not matter, because json.Marshal sorts the keys.
		if old, ok := a[k]; !ok {
			changed[k] = replacementDelta(v)
		} else if !bytes.Equal(old, v) {
			changed[k] = Delta(old, v)
		}
	}
	for k := range a {
		if _, ok := b[k]; !ok {
			deleted = append(deleted, k)
		}
	}
	out := map[string]any{"o": changed}
	if len(deleted) > 0 {
		out["d"] = deleted
	}
	text, err := json.Marshal(out)
	if err != nil {
		return nil
	}
	return text
}

// listDeltaBuilder writes the parts of a list's delta. It merges copies of adjacent elements into one part.
type listDeltaBuilder struct {
	text    []byte
	from, n int
}

func (p *listDeltaBuilder) copyElement(i int) {
	if p.n > 0 && p.from+p.n == i {
		p.n++
		return
	}
	p.flush()
	p.from, p.n = i, 1
}

func (p *listDeltaBuilder) flush() {
	if p.n > 0 {
		p.add(append(strconv.AppendInt(append(strconv.AppendInt([]byte{'['}, int64(p.from), 10), ','), int64(p.n), 10), ']'))
	}
	p.n = 0
}

func (p *listDeltaBuilder) add(part []byte) {
	if len(p.text) > 0 {
		p.text = append(p.text, ',')
	}
	p.text = append(p.text, part...)
}

func (p *listDeltaBuilder) insert(v json.RawMessage) {
	p.flush()
	p.add(replacementDelta(v))
}

func (p *listDeltaBuilder) changeElement(i int, c json.RawMessage) {
	p.flush()
	p.add(append(append(append(strconv.AppendInt([]byte{'['}, int64(i), 10), ','), c...), ']'))
}

func (p *listDeltaBuilder) finish() json.RawMessage {
	p.flush()
	return append(append(json.RawMessage(`{"l":[`), p.text...), "]}"...)
}

func listDelta(from, to json.RawMessage) json.RawMessage {
	var a, b []json.RawMessage
	if json.Unmarshal(from, &a) != nil || json.Unmarshal(to, &b) != nil || len(a) == 0 || len(b) == 0 {
		return nil
	}
	if c := b[0][0]; c != '{' && c != '[' {
		return seriesDelta(a, b)
	}
	byContent, byIdentity := make(map[string]int, len(a)), map[string]int(nil)
	for i, v := range a {
		byContent[string(v)] = i
	}
	var p listDeltaBuilder
	for i, v := range b {
		if i < len(a) && bytes.Equal(a[i], v) {
			p.copyElement(i)
			continue
		}
		if at, ok := byContent[string(v)]; ok {
			p.copyElement(at)
			continue
		}
		if byIdentity == nil {
			byIdentity = make(map[string]int, len(a))
			for at, old := range a {
				byIdentity[identityOf(old)] = at
			}
		}
		if at, ok := byIdentity[identityOf(v)]; ok {
			p.changeElement(at, Delta(a[at], v))
			continue
		}
		p.insert(v)
	}
	return p.finish()
}

// identityOf returns the identifying fields of an element as one string. Elements without such fields all
// get the same string.
func identityOf(v json.RawMessage) string {
	var members map[string]json.RawMessage
	if json.Unmarshal(v, &members) != nil {
		return ""
	}
	var out []byte
	for _, name := range identityFields {
		out = append(append(out, members[name]...), 0)
	}
	return string(out)
}

// seriesDelta compares two time series, which drop old values at the front as they gain new ones.
func seriesDelta(a, b []json.RawMessage) json.RawMessage {
	shift, begin := 0, 0
	for s := range min(maxShift, len(a)) {
		n := 0
		for s+n < len(a) && n < len(b) && bytes.Equal(a[s+n], b[n]) {
			n++
		}
		if n > begin {
			shift, begin = s, n
		}
	}
	end := 0
	for end < len(a)-shift-begin && end < len(b)-begin && bytes.Equal(a[len(a)-1-end], b[len(b)-1-end]) {
		end++
	}
	var p listDeltaBuilder
	for i := range begin {
		p.copyElement(shift + i)
	}
	for _, v := range b[begin : len(b)-end] {
		p.insert(v)
	}
	for i := range end {
		p.copyElement(len(a) - end + i)
	}
	return p.finish()
}
