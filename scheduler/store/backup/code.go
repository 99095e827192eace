package backup

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
)

// WithCode returns a body that is followed by the snapshots of code that its jobs need. files maps their
// digests to their paths. They form a tar archive, which comes before the history and ends with its length.
func WithCode(body io.WriterTo, files map[string]string) io.WriterTo { return withCode{body, files} }

type withCode struct {
	body  io.WriterTo
	files map[string]string
}

func (b withCode) WriteTo(w io.Writer) (int64, error) {
	before, err := b.body.WriteTo(w)
	if err != nil || len(b.files) == 0 {
		return before, err
	}
	count := &counter{w: w}
	archive := tar.NewWriter(count)
	for _, digest := range slices.Sorted(maps.Keys(b.files)) {
		err := addFile(archive, digest, b.files[digest])
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // The code of a job that has just ended may be gone.
			return before + count.n, err
		}
	}
	if err = archive.Close(); err == nil {
		_, err = fmt.Fprintf(count, footer, codePart, count.n)
	}
	return before + count.n, err
}

func addFile(archive *tar.Writer, name, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Name: name, Size: info.Size(), Mode: 0o600}); err != nil {
		return err
	}
	_, err = io.Copy(archive, file)
	return err
}

// EachCode passes each snapshot of code to use. Backups of earlier releases have none.
func (f *File) EachCode(use func(digest string, archive io.Reader) error) error {
	file, err := os.Open(f.name)
	if err != nil {
		return err
	}
	defer file.Close()
	archive := tar.NewReader(io.NewSectionReader(file, f.code.at, f.code.size))
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = use(header.Name, archive)
		}
		if err != nil {
			return fmt.Errorf("the code in the backup: %w", err)
		}
	}
}
