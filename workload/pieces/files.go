package pieces

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"slices"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
)

// A job's tree has its list of files behind the archive's end, where earlier releases do not look. The last piece is
// the trailer, which holds the list's offset.
const (
	trailerMagic = "sluice list at"
	trailerSize  = int64(len(trailerMagic) + 8)
)

// Files is a stored tree that can be read in parts.
type Files struct {
	List filetree.List

	ctx      context.Context
	get      Get
	manifest Manifest
	starts   []int64 // It holds each piece's offset, and then the tree's size.
}

// span is a range of a tree's bytes.
type span struct{ from, to int64 }

func spanOf(e filetree.Entry) span { return span{e.Offset, e.Offset + e.Length} }

// OpenFiles reads a tree's list. It returns filetree.ErrNoList for a tree without one.
func OpenFiles(ctx context.Context, get Get, tree workload.Tree) (*Files, error) {
	manifest, _, err := get.Manifest(ctx, tree)
	if err != nil {
		return nil, err
	}
	if len(manifest) == 0 || manifest[len(manifest)-1].Size != trailerSize {
		return nil, filetree.ErrNoList
	}
	var trailer bytes.Buffer
	if err := get.Verified(ctx, manifest[len(manifest)-1].ID, &trailer); err != nil {
		return nil, err
	}
	offset, found := bytes.CutPrefix(trailer.Bytes(), []byte(trailerMagic))
	if !found || len(offset) != 8 {
		return nil, filetree.ErrNoList
	}
	f := &Files{ctx: ctx, get: get, manifest: manifest, starts: []int64{0}}
	for i, p := range manifest {
		f.starts = append(f.starts, f.starts[i]+p.Size)
	}
	list := span{int64(binary.BigEndian.Uint64(offset)), f.starts[len(manifest)-1]}
	if list.from < 0 || list.from >= list.to {
		return nil, ErrDamaged
	}
	err = f.read([]span{list}, func(r io.Reader) (err error) {
		f.List, err = filetree.ReadList(r)
		return err
	})
	if err == nil && !fills(f.List, list.from) {
		err = ErrDamaged
	}
	return f, err
}

// fills reports whether the entries follow each other within an archive's size.
func fills(list filetree.List, size int64) bool {
	var end int64
	for _, e := range list {
		if e.Offset != end {
			return false
		}
		end += e.Length
	}
	return end <= size
}

// pieceAt returns the index of the piece that holds a byte.
func (f *Files) pieceAt(offset int64) int {
	next, _ := slices.BinarySearch(f.starts, offset+1)
	return next - 1
}

// read passes some ascending spans to use as one stream. It fetches only their pieces.
func (f *Files) read(spans []span, use func(io.Reader) error) error {
	var needed Manifest
	var skipped int64 // It counts the bytes of the pieces that are left out.
	next := 0
	for i, s := range spans {
		first := max(f.pieceAt(s.from), next)
		skipped += f.starts[first] - f.starts[next]
		next = f.pieceAt(s.to-1) + 1
		needed = append(needed, f.manifest[first:next]...)
		spans[i] = span{s.from - skipped, s.to - skipped}
	}
	return needed.read(f.ctx, f.get, func(r io.Reader) error { return use(&spanReader{stream: r, left: spans}) })
}

type spanReader struct {
	stream io.Reader
	at     int64
	left   []span
}

func (r *spanReader) Read(p []byte) (int, error) {
	if len(r.left) == 0 {
		return 0, io.EOF
	}
	s := r.left[0]
	if r.at < s.from {
		if _, err := io.CopyN(io.Discard, r.stream, s.from-r.at); err != nil {
			return 0, err
		}
		r.at = s.from
	}
	n, err := r.stream.Read(p[:min(int64(len(p)), s.to-r.at)])
	r.at += int64(n)
	if r.at == s.to {
		r.left = r.left[1:]
	}
	return n, err
}

// Source reads a node's part of a job's copy. It keeps no list between its calls, as a job may have many parts.
func Source(ctx context.Context, get Get, part workload.NodeTree) filetree.Source {
	list := func() (filetree.List, error) {
		f, err := OpenFiles(ctx, get, part.Tree)
		if err != nil {
			return nil, err
		}
		return f.List, nil
	}
	read := func(want filetree.Want, use func(io.Reader) error) error {
		if want == nil {
			return Read(ctx, get, part.Tree, use)
		}
		f, err := OpenFiles(ctx, get, part.Tree)
		if err != nil {
			return err
		}
		var spans []span
		for _, e := range f.List {
			if want[e.Name] && e.Length > 0 {
				spans = append(spans, spanOf(e))
			}
		}
		return f.read(spans, use)
	}
	return filetree.Source{Node: string(part.Node), List: list, Read: read}
}
