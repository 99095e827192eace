package decide

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"
)

// tokens splits JSON text as it arrives and holds a buffer of it at a time. The decoder of
// encoding/json allocates for every token, and a large problem has thirty million.
type tokens struct {
	from io.Reader
	buf  []byte // arrived and not split yet
	room []byte
	size int64 // bytes so far
	line int   // of the last token, from 1
	err  error // io.EOF, or why nothing more arrives

	// The last token. Its kind is its first byte, but '0' for all numbers. Its text is that of a
	// number or the content of a string, and is valid until the next token.
	kind byte
	text []byte
}

const (
	tokenRoom = 64 << 10 // no token of a sound file is longer than a hundred bytes
	number    = '0'
)

// defect is a fault of the text, which is not yet given its place.
type defect string

func (d defect) Error() string { return string(d) }

const errCut = defect("the file ends here, in the middle")

// more adds to buf, or reports that nothing is left to add.
func (t *tokens) more() bool {
	if t.room == nil {
		t.room = make([]byte, tokenRoom)
	}
	if t.err == nil && len(t.buf) == len(t.room) {
		t.err = defect(fmt.Sprintf("is longer than %d KiB", tokenRoom>>10))
	}
	if t.err != nil {
		return false
	}
	kept := copy(t.room, t.buf)
	n, err := io.ReadAtLeast(t.from, t.room[kept:], 1)
	t.buf, t.err = t.room[:kept+n], err
	if t.size += int64(n); t.size > MaxFile {
		t.buf, t.err = t.room[:kept], defect(fmt.Sprintf("is larger than %d MiB", MaxFile>>20))
	}
	return len(t.buf) > kept
}

// ended is the error for text that stops where more belongs.
func (t *tokens) ended() error {
	if errors.Is(t.err, io.EOF) {
		return errCut
	}
	return t.err
}

// skip passes blanks and reports whether something follows.
func (t *tokens) skip() bool {
	for len(t.buf) > 0 || t.more() {
		switch t.buf[0] {
		case '\n':
			t.line++
		case ' ', '\t', '\r':
		default:
			return true
		}
		t.buf = t.buf[1:]
	}
	return false
}

// next reads a token.
func (t *tokens) next() error {
	if !t.skip() {
		return t.ended()
	}
	switch t.kind = t.buf[0]; t.kind {
	case '{', '}', '[', ']', ',', ':':
		t.buf = t.buf[1:]
		return nil
	case '"':
		return t.quoted()
	}
	return t.bare()
}

// quoted reads a string.
func (t *tokens) quoted() error {
	plain := true
	for n := 1; ; n++ {
		for n >= len(t.buf) {
			if !t.more() {
				return t.ended()
			}
		}
		switch c := t.buf[n]; {
		case c == '"':
			whole := t.buf[:n+1]
			t.text, t.buf = whole[1:n], t.buf[n+1:]
			if plain {
				return nil
			}
			return t.unquote(whole)
		case c == '\\':
			plain = false
			n++
		case c < ' ':
			return defect("is not JSON: a text in quotes is not closed on its line")
		case c >= utf8.RuneSelf:
			plain = false
		}
	}
}

func (t *tokens) unquote(whole []byte) error {
	if !utf8.Valid(whole) {
		return defect("is not UTF-8 text")
	}
	var s string
	if err := json.Unmarshal(whole, &s); err != nil {
		return defect("is not JSON: " + err.Error())
	}
	t.text = []byte(s)
	return nil
}

// bare reads a number, true, false or null.
func (t *tokens) bare() error {
	n, digits := 0, true
	for ; n < len(t.buf) || t.more(); n++ {
		c := t.buf[n]
		if '0' <= c && c <= '9' {
			continue
		}
		if bytes.IndexByte([]byte(",}] \n\t\r:\"[{"), c) >= 0 {
			break
		}
		digits = false
	}
	cut := n == len(t.buf)
	t.text, t.buf = t.buf[:n], t.buf[n:]
	switch {
	case cut: // a file ends with a brace
		return t.ended()
	case digits && (n == 1 || t.kind != '0'):
		t.kind = number
	case !json.Valid(t.text):
		return defect(fmt.Sprintf("is not JSON: %q is no value", brief(string(t.text))))
	case t.kind != 't' && t.kind != 'f' && t.kind != 'n':
		t.kind = number
	}
	return nil
}

// String says what the last token is.
func (t *tokens) String() string {
	switch t.kind {
	case '"':
		return fmt.Sprintf("the text %q", brief(string(t.text)))
	case '[':
		return "a list"
	case '{':
		return "an object"
	case '}', ']', ',', ':':
		return fmt.Sprintf("%q", t.kind)
	}
	return brief(string(t.text))
}
