package output

import (
	"io"
	"unicode"
	"unicode/utf8"
)

// Neutral writes what a stranger's program wrote to a person's terminal. Only
// line ends and tabs stay control characters: an escape sequence could rewrite
// what is above it, set the title or type into the shell. A carriage return
// alone becomes a line end, so that a progress bar shows as lines.
type Neutral struct {
	W    io.Writer
	rest []byte // the beginning of a character whose end has not come yet
	cr   bool
}

func (n *Neutral) Write(p []byte) (int, error) {
	data := append(n.rest, p...)
	n.rest = nil
	out := make([]byte, 0, len(data))
	for len(data) > 0 {
		if !utf8.FullRune(data) {
			n.rest = append([]byte(nil), data...)
			break
		}
		r, size := utf8.DecodeRune(data)
		data = data[size:]
		if n.cr && r != '\n' {
			out = append(out, '\n')
		}
		n.cr = r == '\r'
		switch {
		case n.cr:
		case r == '\n' || r == '\t':
			out = append(out, byte(r))
		case unicode.IsControl(r) || unicode.Is(unicode.Cf, r):
			out = utf8.AppendRune(out, unicode.ReplacementChar)
		default:
			out = utf8.AppendRune(out, r)
		}
	}
	if _, err := n.W.Write(out); err != nil {
		return 0, err
	}
	return len(p), nil
}
