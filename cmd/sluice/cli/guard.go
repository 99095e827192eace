package cli

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"sync"
	"unicode/utf8"
)

// PlainCSI begins a control sequence, as a terminal expects it.
const PlainCSI = "\x1b["

// CSI begins a control sequence that this program writes to a terminal, as in CSI + "K". Once a
// Terminal exists, it ends with a random parameter, which the Terminal takes out again. No text
// from elsewhere can know that parameter.
var CSI = PlainCSI

var chooseCSI = sync.OnceFunc(func() { CSI = fmt.Sprintf("%s%020d;", PlainCSI, rand.Uint64()) })

// Terminal is the only way by which output reaches a terminal. It replaces all control characters
// but line ends, tabs and the sequences that begin with CSI, because an escape sequence could
// rewrite the screen, set the title or type into the shell. A lone carriage return becomes a line
// end. A job's output passes through JobOutput first, which keeps its progress bars and colours.
type Terminal struct {
	file *os.File

	mu     sync.Mutex
	filter controlFilter
}

// Guard returns a Terminal for a file that is one, and otherwise the file, which gets every byte.
// A program calls it before it writes anything.
func Guard(f *os.File) io.Writer {
	if IsTerminal(f) {
		enableSequences(f)
		return NewTerminal(f)
	}
	return f
}

// NewTerminal treats any file as a terminal.
func NewTerminal(f *os.File) *Terminal {
	chooseCSI()
	return &Terminal{file: f}
}

// Unguarded returns the file behind a Terminal, for a program that the user runs interactively.
// It returns any other writer as it is.
func Unguarded(w io.Writer) io.Writer {
	if t, ok := w.(*Terminal); ok {
		return t.file
	}
	return w
}

// Fd returns the terminal's file descriptor.
func (t *Terminal) Fd() uintptr { return t.file.Fd() }

// Write implements io.Writer.
func (t *Terminal) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, err := t.file.Write(t.filter.next(p)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// controlFilter holds what a Terminal remembers between two writes.
type controlFilter struct {
	held        []byte // These bytes begin a character, or CSI.
	afterReturn bool
}

// next returns what may be shown of the next bytes of a stream.
func (f *controlFilter) next(p []byte) []byte {
	data, own := append(f.held, p...), []byte(CSI)
	out := make([]byte, 0, len(data))
	for len(data) > 0 && utf8.FullRune(data) {
		if len(data) < len(own) && bytes.HasPrefix(own, data) {
			break
		}
		r, size := utf8.DecodeRune(data)
		if f.afterReturn && r != '\n' {
			out = append(out, '\n')
		}
		f.afterReturn = r == '\r'
		switch {
		case f.afterReturn:
		case bytes.HasPrefix(data, own):
			out, size = append(out, PlainCSI...), len(own)
		case r == '\n' || r == '\t':
			out = append(out, byte(r))
		default:
			out = utf8.AppendRune(out, harmless(r))
		}
		data = data[size:]
	}
	f.held = bytes.Clone(data)
	return out
}
