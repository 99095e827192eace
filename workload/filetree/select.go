package filetree

import (
	"archive/tar"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"strings"
)

// OwnPrefix begins the names of Sluice's own files among a job's. People's copies leave them out.
const OwnPrefix = ".sluice-"

// Select writes one file or folder of an archive as an archive of its own, under a new name. It follows no link.
// The error is fs.ErrNotExist if the archive lacks the path; nothing is written then. Absolute links below
// origin, where the archive's top lay, become relative.
func Select(w io.Writer, r io.Reader, origin, from, name string) error {
	out, found := NewWriter(w, false), false
	err := eachEntry(r, func(h *tar.Header, content io.Reader) error {
		if !strings.HasPrefix(h.Name+"/", from+"/") || strings.Contains(strings.TrimPrefix(h.Name, from), "/"+OwnPrefix) {
			return nil
		}
		found = true
		if target, inside := strings.CutPrefix(h.Linkname, origin+"/"); inside {
			relative, _ := filepath.Rel(path.Join("/", path.Dir(h.Name)), path.Join("/", target)) // Both are absolute.
			h.Linkname = filepath.ToSlash(relative)
		}
		h.Name, h.Format = path.Join(name, strings.TrimPrefix(h.Name, from)), tar.FormatPAX
		if err := out.WriteHeader(h); err != nil {
			return err
		}
		_, err := io.CopyBuffer(out, content, out.buffer)
		return err
	})
	if err != nil {
		return err
	}
	if !found {
		return fs.ErrNotExist
	}
	return out.Close()
}

// Pipe passes what write produces to read, and returns when both have ended.
func Pipe(write func(io.Writer) error, read func(io.Reader) error) error {
	r, w := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.CloseWithError(write(w))
	}()
	err := read(r)
	r.Close()
	<-done
	return err
}
