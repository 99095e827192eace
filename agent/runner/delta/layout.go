package delta

import (
	"bytes"
	"compress/flate"
	"context"
	"encoding/binary"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/workload/pieces"
)

// A piece's layout is a compressed list of spans. Each is a spanHeader, and then a file's name. A span without a name
// holds its bytes itself: these are the archive's headers and padding.
type spanHeader struct {
	Offset           int64
	Length, NameSize uint32
}

type span struct {
	spanHeader
	name string
}

func layoutPath(dir string, digest pieces.Digest) string {
	return filepath.Join(dir, layoutsDir, digest.String())
}

func (b base) layout(digest pieces.Digest) ([]byte, error) {
	if b.files == nil {
		return nil, fs.ErrNotExist
	}
	return os.ReadFile(layoutPath(b.dir, digest))
}

func readSpan(layout io.Reader) (s span, err error) {
	if err := binary.Read(layout, binary.BigEndian, &s.spanHeader); err != nil {
		return s, err
	}
	if max(s.Length, s.NameSize) > pieces.MaxSize {
		return s, fs.ErrInvalid
	}
	name := make([]byte, s.NameSize)
	_, err = io.ReadFull(layout, name)
	s.name = string(name)
	return s, err
}

// rebuild is a pieces.Get that reads the version's files.
func (b base) rebuild(ctx context.Context, id pieces.ID, to *bytes.Buffer) error {
	compressed, err := b.layout(id.Digest)
	if err != nil {
		return err
	}
	layout := flate.NewReader(bytes.NewReader(compressed))
	for ctx.Err() == nil && to.Len() <= pieces.MaxSize {
		s, err := readSpan(layout)
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = b.copySpan(to, s, layout)
		}
		if err != nil {
			return err
		}
	}
	return fs.ErrInvalid
}

func (b base) copySpan(to io.Writer, s span, from io.Reader) error {
	if s.name != "" {
		f, err := b.files.Open(s.name)
		if err != nil {
			return err
		}
		defer f.Close()
		from = io.NewSectionReader(f, s.Offset, int64(s.Length))
	}
	_, err := io.CopyN(to, from, int64(s.Length))
	return err
}

// firstFile returns the first file that has bytes in a piece, or "".
func (b base) firstFile(digest pieces.Digest) string {
	compressed, err := b.layout(digest)
	if err != nil {
		return ""
	}
	layout := flate.NewReader(bytes.NewReader(compressed))
	for {
		s, err := readSpan(layout)
		if err != nil || s.name != "" {
			return s.name
		}
		io.CopyN(io.Discard, layout, int64(s.Length)) // The next span reports a failure.
	}
}

// recorder passes an archive on, and writes the layouts of its pieces. Its reader must not read ahead.
type recorder struct {
	archive io.Reader
	dir     string
	base    base

	left pieces.Manifest
	done int64 // So many bytes of left[0] have passed.
	// file says where the next bytes go. It has no name between files.
	file       span
	layout     bytes.Buffer
	compressor *flate.Writer
}

func newRecorder(archive io.Reader, manifest pieces.Manifest, dir string, old base) *recorder {
	r := &recorder{archive: archive, left: manifest, dir: dir, base: old}
	r.compressor, _ = flate.NewWriter(&r.layout, flate.BestSpeed) // Only a bad level fails.
	return r
}

func (r *recorder) Read(p []byte) (int, error) {
	if len(r.left) == 0 {
		return 0, io.EOF
	}
	n, err := r.archive.Read(p[:min(int64(len(p)), r.left[0].Size-r.done)])
	r.done += int64(n)
	if r.file.name == "" {
		r.addSpan(spanHeader{Length: uint32(n)}, p[:n])
	} else {
		r.file.Length += uint32(n)
	}
	if err != nil || r.done < r.left[0].Size {
		return n, err
	}
	if err := r.endPiece(); err != nil {
		return 0, err // io.ReadFull would drop an error beside the last bytes.
	}
	return n, nil
}

// addSpan writes to memory, which cannot fail.
func (r *recorder) addSpan(h spanHeader, rest []byte) {
	binary.Write(r.compressor, binary.BigEndian, h)
	r.compressor.Write(rest)
}

// moveTo says that the next bytes lie in a file from an offset on. With "" they lie in none.
func (r *recorder) moveTo(name string, offset int64) {
	if r.file.Length > 0 {
		r.addSpan(r.file.spanHeader, []byte(r.file.name))
	}
	r.file = span{spanHeader{Offset: offset, NameSize: uint32(len(name))}, name}
}

// formerName returns the base's name for a file that begins here, if it begins a piece. Every large file does.
func (r *recorder) formerName() string {
	if r.done > 0 || len(r.left) == 0 {
		return ""
	}
	return r.base.firstFile(r.left[0].Digest)
}

func (r *recorder) endPiece() error {
	r.moveTo(r.file.name, r.file.Offset+int64(r.file.Length))
	r.compressor.Close()
	err := r.saveLayout(r.left[0].Digest)
	r.left, r.done = r.left[1:], 0
	r.layout.Reset()
	r.compressor.Reset(&r.layout)
	return err
}

// saveLayout shares an unchanged layout with the base. For small files, all layouts take about 1 % of the set.
func (r *recorder) saveLayout(digest pieces.Digest) error {
	file := layoutPath(r.dir, digest)
	if _, err := os.Lstat(file); err == nil { // The piece occurs twice.
		return nil
	}
	old, _ := r.base.layout(digest) // A missing one differs.
	if bytes.Equal(old, r.layout.Bytes()) && os.Link(layoutPath(r.base.dir, digest), file) == nil {
		return nil
	}
	return os.WriteFile(file, r.layout.Bytes(), 0o600)
}
