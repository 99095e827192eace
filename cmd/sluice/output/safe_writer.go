package output

import (
	"io"
	"unicode"
	"unicode/utf8"
)

// SafeWriter writes the output of an untrusted program to a terminal. It replaces all control
// characters but line ends and tabs, because an escape sequence could rewrite the screen, set the
// title or type into the shell. A lone carriage return becomes a line end, so that a progress bar
// shows as lines.
type SafeWriter struct {
	W                   io.Writer
	partialRune         []byte // rest holds the first bytes of an incomplete character.
	afterCarriageReturn bool
}

// Write implements io.Writer. It holds back an incomplete character until the next call.
func (n *SafeWriter) Write(p []byte) (int, error) {
	data := append(n.partialRune, p...)
	n.partialRune = nil
	out := make([]byte, 0, len(data))
	for len(data) > 0 {
		if !utf8.FullRune(data) {
			n.partialRune = append([]byte(nil), data...)
			break
		}
		r, size := utf8.DecodeRune(data)
		data = data[size:]
		if n.afterCarriageReturn && r != '\n' {
			out = append(out, '\n')
		}
		n.afterCarriageReturn = r == '\r'
		switch {
		case n.afterCarriageReturn:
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
