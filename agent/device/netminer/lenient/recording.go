package lenient

import (
	"bytes"
	"strings"
	"unicode/utf16"

	"github.com/sluice-project/sluice/workload"
)

// maxReplies of one recording, and maxJoins of replies that a NUL cuts.
const (
	maxReplies = 64
	maxJoins   = 16
)

// Recording reads what people save of miners: one reply or several, with
// whatever stood around them in a terminal, a log or an HTTP exchange, in JSON
// or in the text that the cgminer API gives to requests in text. Errors are
// those of Parse; Denied: what was saved is a refused login.
func Recording(data []byte) ([]Reply, error) {
	if len(data) > MaxBytes {
		return nil, workload.Errorf(workload.Invalid, "reply of %d bytes exceeds %d", len(data), MaxBytes)
	}
	in, err := body(bytes.TrimLeft(UTF8(data), "\x00 \t\r\n"))
	if err != nil {
		return nil, err
	}
	var out []Reply
	requests := 0
	for parts := whole(in); len(parts) > 0; parts = parts[1:] {
		list, asked, err := replies(parts[0], maxReplies-len(out))
		if err != nil && len(out) == 0 {
			return nil, err
		}
		out, requests = append(out, list...), requests+asked
	}
	switch {
	case len(out) > 0:
		return out, nil
	case requests > 0:
		return nil, workload.Errorf(workload.Invalid, "the recording contains a request to a miner, but no reply")
	case len(bytes.TrimSpace(in)) == 0:
		return nil, workload.Errorf(workload.Unavailable, "the reply is empty")
	}
	return nil, notJSON(in)
}

// UTF8 takes the byte order mark and colours off a text, and out of UTF-16
// what a Windows shell saved so.
func UTF8(data []byte) []byte {
	if bytes.IndexByte(data, 0x1b) >= 0 {
		data = colour.Get().ReplaceAll(data, nil)
	}
	little, big := bytes.HasPrefix(data, []byte("\xff\xfe")), bytes.HasPrefix(data, []byte("\xfe\xff"))
	if !little && !big {
		return bytes.TrimPrefix(data, []byte("\ufeff"))
	}
	units := make([]uint16, 0, len(data)/2)
	for i := 2; i+1 < len(data); i += 2 {
		low, high := data[i], data[i+1]
		if big {
			low, high = high, low
		}
		units = append(units, uint16(high)<<8|uint16(low))
	}
	return []byte(string(utf16.Decode(units)))
}

// body takes off the head of an HTTP answer, and the quotes of a reply that
// was saved as a string.
func body(in []byte) ([]byte, error) {
	if head, rest, found := bytes.Cut(in, []byte("\n")); bytes.HasPrefix(in, []byte("HTTP/")) && found {
		status := strings.Fields(string(head))
		if len(status) > 1 && (status[1] == "401" || status[1] == "403") {
			return nil, workload.Errorf(workload.Denied, "the miner requires a login: %s", quote(string(head)))
		}
		if _, after, found := bytes.Cut(bytes.ReplaceAll(rest, []byte("\r\n"), []byte("\n")), []byte("\n\n")); found {
			in = bytes.TrimSpace(after)
		}
	}
	if bytes.HasPrefix(in, []byte(`"{\"`)) {
		p := &parser{in: in}
		if text, closed := p.str(); closed {
			return []byte(text), nil
		}
	}
	return in, nil
}

// whole splits a recording at the NULs that end replies. A NUL inside a reply
// ends nothing: what follows begins no reply of its own.
func whole(in []byte) (parts [][]byte) {
	joins := 0
	for part := range bytes.SplitSeq(in, []byte{0}) {
		trimmed := bytes.TrimSpace(part)
		if len(trimmed) == 0 {
			continue
		}
		if last := len(parts) - 1; last >= 0 && joins < maxJoins && start(trimmed, 0) != 0 {
			if r, err := Parse(parts[last]); err == nil && r.Truncated {
				joins++
				parts[last] = append(append(bytes.Clone(parts[last]), ' '), trimmed...)
				continue
			}
		}
		if len(parts) == maxReplies {
			break
		}
		parts = append(parts, trimmed)
	}
	return parts
}

// replies reads the replies of one part, and counts the requests among them.
func replies(in []byte, most int) (out []Reply, requests int, err error) {
	switch in[0] {
	case ',', '}', ']', '"', '<':
		return nil, 0, notJSON(in) // a middle without its head, or a page
	}
	at := start(in, 0)
	if text := bytes.Index(in, []byte("STATUS=")); text >= 0 && (at < 0 || text < at) {
		r := plain(in[text:])
		r.Raw = in[text:]
		return []Reply{r}, 0, nil
	}
	if at < 0 {
		return nil, 0, notJSON(in)
	}
	end, noise := 0, false
	for ; at >= 0 && len(out) < most; at = start(in, end) {
		noise = noise || between(in[end:at])
		p := &parser{in: in, at: at, single: quotedOnce(in[at:])}
		v := p.value(0)
		if p.err != nil {
			return out, requests, p.err
		}
		if end = p.at; request(v) {
			requests++
		} else {
			out = append(out, Reply{Value: v, Fixes: p.fixes, Truncated: p.cut, Raw: in[at:end]})
		}
	}
	if len(out) > 0 && (noise || between(in[end:])) {
		out[0].Fixes = append(out[0].Fixes, "text around the reply is ignored")
	}
	return out, requests, nil
}

// between reports whether more than separators stands between two replies.
func between(text []byte) bool { return len(bytes.Trim(text, " \t\r\n,]")) > 0 }

// start finds the next place where an object, or a list of objects, begins.
// The time in square brackets before a line of a log is neither.
func start(in []byte, from int) int {
	for i := from; i < len(in); i++ {
		if in[i] != '{' && in[i] != '[' {
			continue
		}
		next := bytes.TrimLeft(in[i+1:min(len(in), i+64)], " \t\r\n,")
		switch {
		case len(next) == 0:
			return i
		case in[i] == '{' && (next[0] == '"' || next[0] == '\'' || next[0] == '}' || next[0] == '{'):
			return i
		case in[i] == '[' && (next[0] == '{' || next[0] == '[' || next[0] == ']'):
			return i
		}
	}
	return -1
}

// quotedOnce reports whether a reply has its strings in single quotes, as
// scripts print what they have read.
func quotedOnce(in []byte) bool {
	at := bytes.IndexAny(in, `"'`)
	return at >= 0 && in[at] == '\''
}

// request reports whether a value is what was sent to a miner.
func request(v Value) bool {
	if !v.Has("command") && !v.Has("cmd") {
		return false
	}
	for _, m := range v.Members {
		if m.Value.Kind >= Array {
			return false
		}
	}
	return true
}
