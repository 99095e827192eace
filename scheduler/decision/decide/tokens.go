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
	buf  []byte // buf has been read but not split yet.
	room []byte
	size int64 // size counts the bytes read so far.
	line int   // line is the last token's line, from 1.
	err  error // err is io.EOF, or the error that ended the input.

	// kind and text describe the last token. kind is its first byte, or '0' for any number. text is the number or the
	// content of the string, and is valid until the next token.
	kind byte
	text []byte
}

const (
	tokenBufferSize = 64 << 10 // No token of a valid file is longer than a hundred bytes.
	number          = '0'
)

// defect is a syntax error that does not have its position yet.
type defect string

func (d defect) Error() string { return string(d) }

const errTruncated = defect("the file ends here, in the middle")

// fill reads more into buf, and reports whether it got anything.
func (t *tokens) fill() bool {
	if t.room == nil {
		t.room = make([]byte, tokenBufferSize)
	}
	if t.err == nil && len(t.buf) == len(t.room) {
		t.err = defect(fmt.Sprintf("is longer than %d KiB", tokenBufferSize>>10))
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

// endError returns the error for input that ends too early.
func (t *tokens) endError() error {
	if errors.Is(t.err, io.EOF) {
		return errTruncated
	}
	return t.err
}

// skipSpace skips white space and reports whether something follows.
func (t *tokens) skipSpace() bool {
	for len(t.buf) > 0 || t.fill() {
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
	if !t.skipSpace() {
		return t.endError()
	}
	switch t.kind = t.buf[0]; t.kind {
	case '{', '}', '[', ']', ',', ':':
		t.buf = t.buf[1:]
		return nil
	case '"':
		return t.readString()
	}
	return t.readLiteral()
}

// readString reads a string.
func (t *tokens) readString() error {
	plain := true
	for n := 1; ; n++ {
		for n >= len(t.buf) {
			if !t.fill() {
				return t.endError()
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

// readLiteral reads a number, true, false or null.
func (t *tokens) readLiteral() error {
	n, digits := 0, true
	for ; n < len(t.buf) || t.fill(); n++ {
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
	case cut: // A valid file ends with a brace.
		return t.endError()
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
