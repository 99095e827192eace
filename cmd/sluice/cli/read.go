package cli

import (
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/sluice-project/sluice/workload"
)

// MaxDocument is the size in bytes of the largest document that the servers accept.
const MaxDocument = 1 << 20

// Stdin is standard input. Where it is a terminal, Prompt gets a line that says how to end the text.
type Stdin struct {
	In     io.Reader
	TTY    bool
	Prompt io.Writer
}

// Read reads a text of limited size from a file, or from standard input for "-".
func Read(stdin Stdin, file string, limit int64) (data []byte, err error) {
	err = Stream(stdin, file, limit, func(r io.Reader) error {
		data, err = io.ReadAll(r)
		return err
	})
	if err != nil {
		return nil, err
	}
	return data, nil
}

// Stream is like Read, but passes the text to read as it arrives. If the input itself is bad, that
// error replaces the one from read.
func Stream(stdin Stdin, file string, limit int64, read func(io.Reader) error) error {
	in := stdin.In
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			kind := workload.Invalid
			if os.IsNotExist(err) {
				kind = workload.NotFound
			}
			return workload.Errorf(kind, "%w", err)
		}
		defer f.Close()
		if info, err := f.Stat(); err == nil && info.IsDir() {
			return workload.Errorf(workload.Invalid, "%s: is a folder, but a file is expected", file)
		}
		in = f
	} else if stdin.TTY {
		fmt.Fprintln(stdin.Prompt, "reading the document from the terminal; end it with Ctrl-D")
	}
	// A byte order mark identifies UTF-16, which Windows calls Unicode.
	limited := &io.LimitedReader{R: transform.NewReader(in, unicode.BOMOverride(transform.Nop)), N: limit + 1}
	text := &errorRecorder{from: transform.NewReader(limited, encoding.UTF8Validator)}
	err := read(text)
	switch {
	case limited.N == 0:
		return workload.Errorf(workload.Invalid, "%s: is larger than %d MiB", file, limit>>20)
	case errors.Is(text.err, encoding.ErrInvalidUTF8):
		return workload.Errorf(workload.Invalid, "%s: is not UTF-8 text", file).Hint("iconv -f WINDOWS-1252 -t UTF-8 %s > new converts a file from Western European Windows", file)
	case text.err != nil && !errors.Is(text.err, io.EOF):
		return workload.Errorf(workload.Invalid, "%s: %w", file, text.err)
	}
	return err
}

// errorRecorder is a reader that keeps the error of its last read.
type errorRecorder struct {
	from io.Reader
	err  error
}

func (w *errorRecorder) Read(p []byte) (n int, err error) {
	n, w.err = w.from.Read(p)
	return n, w.err
}
