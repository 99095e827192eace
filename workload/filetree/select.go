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
		moved, inside := rename(h.Name, from, name)
		if !inside {
			return nil
		}
		found = true
		if target, inside := strings.CutPrefix(h.Linkname, origin+"/"); inside {
			relative, _ := filepath.Rel(path.Join("/", path.Dir(h.Name)), path.Join("/", target)) // Both are absolute.
			h.Linkname = filepath.ToSlash(relative)
		}
		h.Name, h.Format = moved, tar.FormatPAX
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

// Omission selects the entries that each node's tree loses.
type Omission func(node, name string) bool

// Omit copies an archive without some entries, and passes those to omitted.
func Omit(w io.Writer, r io.Reader, omits func(name string) bool, omitted func(Entry)) error {
	out := NewWriter(w, false)
	err := eachEntry(r, func(h *tar.Header, content io.Reader) error {
		if name := path.Clean(h.Name); omits(name) {
			omitted(Entry{Name: name, Attributes: Attributes{Mode: h.FileInfo().Mode(), Size: h.Size, ModTime: h.ModTime.UnixNano()}})
			return nil
		}
		h.Format = tar.FormatPAX
		if err := out.WriteHeader(h); err != nil {
			return err
		}
		_, err := io.CopyBuffer(out, content, out.buffer)
		return err
	})
	if err != nil {
		return err
	}
	return out.Close()
}

// rename gives a path below one folder its name below another. It returns false for other paths, and for Sluice's own files.
func rename(name, from, to string) (string, bool) {
	below, inside := strings.CutPrefix(name+"/", from+"/")
	return path.Join(to, below), (inside || from == ".") && !strings.Contains("/"+below, "/"+OwnPrefix)
}

// Select narrows a source as the function Select does. A source that lacks the path sends nothing.
func (s Source) Select(origin, from, name string) Source {
	list := func() (List, error) {
		all, err := s.List()
		return all.Select(from, name), err
	}
	read := func(want Want, use func(io.Reader) error) error {
		var original Want
		if want != nil {
			original = Want{}
		}
		for wanted := range want { // The loop fills a set, so order does not matter.
			moved, _ := rename(wanted, name, from)
			original[moved] = true
		}
		return Pipe(func(w io.Writer) error {
			err := s.Read(original, func(r io.Reader) error { return Select(w, r, origin, from, name) })
			if err == fs.ErrNotExist { // A wrapped one is the source's own failure.
				return nil
			}
			return err
		}, use)
	}
	return Source{Node: s.Node, List: list, Read: read}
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
