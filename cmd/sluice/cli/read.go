package cli

import (
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/sluice-project/sluice/workload"
)

// MaxDocument is what servers accept, in bytes.
const MaxDocument = 1 << 20

// Stdin is standard input. Where it is a terminal, Prompt gets a line that says how to end the text.
type Stdin struct {
	In     io.Reader
	TTY    bool
	Prompt io.Writer
}

// Read reads a text of limited size from a file, or from standard input for "-".
func Read(stdin Stdin, file string, limit int64) ([]byte, error) {
	in := stdin.In
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			kind := workload.Invalid
			if os.IsNotExist(err) {
				kind = workload.NotFound
			}
			return nil, workload.Errorf(kind, "%w", err)
		}
		defer f.Close()
		if info, err := f.Stat(); err == nil && info.IsDir() {
			return nil, workload.Errorf(workload.Invalid, "%s: is a folder, where one file is meant", file)
		}
		in = f
	} else if stdin.TTY {
		fmt.Fprintln(stdin.Prompt, "reading the document from the terminal; end it with Ctrl-D")
	}
	// What Windows calls Unicode says so by the mark at its beginning.
	in = transform.NewReader(in, unicode.BOMOverride(transform.Nop))
	data, err := io.ReadAll(io.LimitReader(in, limit+1))
	switch {
	case err != nil:
		return nil, workload.Errorf(workload.Invalid, "%s: %w", file, err)
	case int64(len(data)) > limit:
		return nil, workload.Errorf(workload.Invalid, "%s: is larger than %d MiB", file, limit>>20)
	case !utf8.Valid(data):
		return nil, workload.Errorf(workload.Invalid, "%s: is not UTF-8 text", file).Hint("iconv -f WINDOWS-1252 -t UTF-8 %s > new converts what Western European Windows wrote", file)
	}
	return data, nil
}
