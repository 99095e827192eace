package backup

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strconv"

	"github.com/sluice-project/sluice/scheduler/store/history"
)

// The code and then the compressed history come last in a backup. Each part is followed by its name and
// length, because a streaming writer knows the length only at the end.
const (
	footer      = "%s %020d\n"
	codePart    = "code"
	historyPart = "history"
)

// part is the position of the code or the history in a file. The zero value means that there is none.
type part struct{ at, size int64 }

func writeHistory(w io.Writer, lines iter.Seq2[[]byte, error]) error {
	count := &counter{w: w}
	z, err := gzip.NewWriterLevel(count, gzip.BestSpeed)
	if err != nil {
		return err
	}
	for line, err := range lines {
		if err != nil {
			return err
		}
		if _, err := z.Write(line); err != nil {
			return err
		}
	}
	if err := z.Close(); err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, footer, historyPart, count.n)
	return err
}

// findPart looks for a part whose footer ends at end.
func findPart(f io.ReaderAt, name string, end int64) (part, error) {
	footerSize := int64(len(fmt.Sprintf(footer, name, 0)))
	if end < footerSize {
		return part{}, nil
	}
	last := make([]byte, footerSize)
	if _, err := f.ReadAt(last, end-footerSize); err != nil {
		return part{}, err
	}
	digits, ok := bytes.CutPrefix(bytes.TrimSuffix(last, []byte("\n")), []byte(name+" "))
	if !ok {
		return part{}, nil // These bytes are the end of an earlier part.
	}
	size, err := strconv.ParseInt(string(digits), 10, 64)
	if err != nil || size <= 0 || size > end-footerSize {
		return part{}, fmt.Errorf("it does not say how long its %s is", name)
	}
	return part{at: end - footerSize - size, size: size}, nil
}

// HistorySize returns the size of the file's history in bytes, or 0 if it has none.
func (f *File) HistorySize() int64 { return f.part.size }

// Lines opens the history, as history.Log imports it.
func (f *File) Lines() (io.ReadCloser, error) {
	if f.part.size == 0 {
		return nil, errors.New("this backup has no history")
	}
	file, err := os.Open(f.name)
	if err != nil {
		return nil, err
	}
	z, err := gzip.NewReader(io.NewSectionReader(file, f.part.at, f.part.size))
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &unzipped{Reader: z, file: file}, nil
}

type unzipped struct {
	*gzip.Reader
	file *os.File
}

func (u *unzipped) Close() error { return errors.Join(u.Reader.Close(), u.file.Close()) }

// Check rehearses a restore in memory, and verifies the history's chain up to the state's entry.
func (f *File) Check() error {
	if f.State.Book != nil {
		if err := f.State.Book.Check(); err != nil {
			return fmt.Errorf("its accounts: %w", err)
		}
	}
	f.State.Clone().Revive(f.Wall, 0)
	if f.part.size == 0 {
		return nil
	}
	lines, err := f.Lines()
	if err != nil {
		return err
	}
	defer lines.Close()
	head, err := history.Follow(lines, f.Archived...)
	if err != nil {
		return fmt.Errorf("its history: %w", err)
	}
	if head != f.History {
		return fmt.Errorf("its history ends with entry %d, and its state is at entry %d of another or a longer history", head.Index, f.History.Index)
	}
	return nil
}
