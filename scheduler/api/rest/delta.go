package rest

import (
	"bytes"
	"encoding/json"
	"strconv"
)

// What changed between two answers, itself as JSON. A change is one of
//
//	{"v": value}                  it is this now
//	{"o": {name: change}, "d": [name]}   an object of which these members changed, or are gone
//	{"l": [part]}                 a list, made of these parts one after the other
//
// and a part of a list is [i, n], n elements of the former list from i on, [i, change],
// element i with a change, or {"v": value}, a new one.

// identities name the members by which elements of a list are known again.
var identities = []string{"id", "key", "name", "site", "hall", "rack", "node", "model", "use", "coin", "defies", "feed", "target", "date", "at_ms", "from_ms", "step", "number"}

const (
	mostSlide   = 8   // by how many places a series may have moved on
	worthwhile  = 0.8 // a change longer than this part of the whole is the whole
	smallEnough = 64  // bytes, below which nothing is compared
)

// Delta says how to make the newer of two JSON texts out of the older.
func Delta(from, to json.RawMessage) json.RawMessage {
	if len(to) > smallEnough && len(from) > 0 && from[0] == to[0] {
		var out json.RawMessage
		switch to[0] {
		case '{':
			out = changesOfObject(from, to)
		case '[':
			out = changesOfList(from, to)
		}
		if out != nil && float64(len(out)) < worthwhile*float64(len(to)) {
			return out
		}
	}
	return whole(to)
}

func whole(v json.RawMessage) json.RawMessage {
	return append(append(json.RawMessage(`{"v":`), v...), '}')
}

func changesOfObject(from, to json.RawMessage) json.RawMessage {
	var a, b map[string]json.RawMessage
	if json.Unmarshal(from, &a) != nil || json.Unmarshal(to, &b) != nil {
		return nil
	}
	changed, gone := map[string]json.RawMessage{}, []string{}
	for k, v := range b { // json.Marshal sorts
		if was, ok := a[k]; !ok {
			changed[k] = whole(v)
		} else if !bytes.Equal(was, v) {
			changed[k] = Delta(was, v)
		}
	}
	for k := range a {
		if _, ok := b[k]; !ok {
			gone = append(gone, k)
		}
	}
	out := map[string]any{"o": changed}
	if len(gone) > 0 {
		out["d"] = gone
	}
	text, err := json.Marshal(out)
	if err != nil {
		return nil
	}
	return text
}

// parts writes a list's parts. Neighbours that are copied are one part.
type parts struct {
	text    []byte
	from, n int
}

func (p *parts) copy(i int) {
	if p.n > 0 && p.from+p.n == i {
		p.n++
		return
	}
	p.flush()
	p.from, p.n = i, 1
}

func (p *parts) flush() {
	if p.n > 0 {
		p.add(append(strconv.AppendInt(append(strconv.AppendInt([]byte{'['}, int64(p.from), 10), ','), int64(p.n), 10), ']'))
	}
	p.n = 0
}

func (p *parts) add(part []byte) {
	if len(p.text) > 0 {
		p.text = append(p.text, ',')
	}
	p.text = append(p.text, part...)
}

func (p *parts) fresh(v json.RawMessage) {
	p.flush()
	p.add(whole(v))
}

func (p *parts) change(i int, c json.RawMessage) {
	p.flush()
	p.add(append(append(append(strconv.AppendInt([]byte{'['}, int64(i), 10), ','), c...), ']'))
}

func (p *parts) done() json.RawMessage {
	p.flush()
	return append(append(json.RawMessage(`{"l":[`), p.text...), "]}"...)
}

func changesOfList(from, to json.RawMessage) json.RawMessage {
	var a, b []json.RawMessage
	if json.Unmarshal(from, &a) != nil || json.Unmarshal(to, &b) != nil || len(a) == 0 || len(b) == 0 {
		return nil
	}
	if c := b[0][0]; c != '{' && c != '[' {
		return slide(a, b)
	}
	same, known := make(map[string]int, len(a)), map[string]int(nil)
	for i, v := range a {
		same[string(v)] = i
	}
	var p parts
	for i, v := range b {
		if i < len(a) && bytes.Equal(a[i], v) {
			p.copy(i)
			continue
		}
		if at, ok := same[string(v)]; ok {
			p.copy(at)
			continue
		}
		if known == nil {
			known = make(map[string]int, len(a))
			for at, was := range a {
				known[knownBy(was)] = at
			}
		}
		if at, ok := known[knownBy(v)]; ok {
			p.change(at, Delta(a[at], v))
			continue
		}
		p.fresh(v)
	}
	return p.done()
}

// knownBy is what an element is known by; elements without any are all alike.
func knownBy(v json.RawMessage) string {
	var members map[string]json.RawMessage
	if json.Unmarshal(v, &members) != nil {
		return ""
	}
	var out []byte
	for _, name := range identities {
		out = append(append(out, members[name]...), 0)
	}
	return string(out)
}

// slide compares series of figures, which lose their first as they get new ones.
func slide(a, b []json.RawMessage) json.RawMessage {
	shift, begin := 0, 0
	for s := range min(mostSlide, len(a)) {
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
	var p parts
	for i := range begin {
		p.copy(shift + i)
	}
	for _, v := range b[begin : len(b)-end] {
		p.fresh(v)
	}
	for i := range end {
		p.copy(len(a) - end + i)
	}
	return p.done()
}
