package filetree

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

type memorySpool struct{ bytes.Buffer }

func (s *memorySpool) ReadAt(p []byte, offset int64) (int, error) {
	return bytes.NewReader(s.Bytes()).ReadAt(p, offset)
}

func repack(listed, packed []byte) (archive []byte, spooled int, err error) {
	var p Repacker
	var out bytes.Buffer
	var spool memorySpool
	if err = p.List(bytes.NewReader(listed)); err == nil {
		err = p.Pack(&out, bytes.NewReader(packed), &spool)
	}
	return out.Bytes(), spool.Len(), err
}

// outputOf returns an archive of the folder out, in which each file holds its name. A name with a slash at its end is a folder.
func outputOf(names string) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for i, name := range slices.Insert(strings.Fields(names), 0, "/") {
		h := &tar.Header{Name: filepath.Clean("out/" + name), Size: int64(len(name)), Mode: 0o600, ModTime: time.Unix(int64(i), 0)}
		if strings.HasSuffix(name, "/") {
			h.Typeflag, h.Size = tar.TypeDir, 0
		}
		w.WriteHeader(h)
		w.Write([]byte(name[:h.Size]))
	}
	w.Close()
	return archive.Bytes()
}

func TestARepackedArchiveDependsOnContentAlone(t *testing.T) {
	sorted, mixed := outputOf("#x a/ a/0 a/1 a-0 é"), outputOf("a/ a/1 é #x a-0 a/0")
	want, spooled, err := repack(sorted, sorted)
	if err != nil || spooled > 0 {
		t.Errorf("entries in order: got %d spooled bytes and %v, want none", spooled, err)
	}
	if got, _, err := repack(mixed, mixed); !bytes.Equal(got, want) {
		t.Errorf("another order: got %q and %v, want %q", got, err, want)
	}
	for _, later := range []string{"a", "a b c", "a c"} {
		if _, _, err := repack(outputOf("a b"), outputOf(later)); !errors.Is(err, ErrChanged) {
			t.Errorf("a b, and then %s: got %v, want %v", later, err, ErrChanged)
		}
	}
}

func TestRepackingFillsHoles(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	f, _ := root.Create("holes") // The next calls report a failure.
	_, err = f.WriteAt([]byte("x"), Chunk)
	var dense, sparse bytes.Buffer
	err = errors.Join(err, f.Truncate(2*Chunk), f.Close(), (&Packer{Root: root, Path: ".", Name: "."}).Pack(&dense),
		(&Packer{Root: root, Path: "holes", Name: "holes", Sparse: true}).Pack(&sparse))
	if err != nil {
		t.Fatal(err)
	}
	want, _, _ := repack(dense.Bytes(), dense.Bytes())
	if got, _, err := repack(sparse.Bytes(), sparse.Bytes()); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d bytes and %v, want the %d of the folder without holes", len(got), err, len(want))
	}
}

func TestWithoutASpoolEntriesKeepTheirOrder(t *testing.T) {
	var p Repacker
	var out bytes.Buffer
	must(t, p.List(bytes.NewReader(outputOf("b a"))))
	must(t, p.Pack(&out, bytes.NewReader(outputOf("b a")), nil))
	var got []string
	must(t, eachEntry(&out, func(h *tar.Header, _ io.Reader) error {
		got = append(got, h.Name)
		return nil
	}))
	if want := []string{".", "b", "a"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if err := p.Pack(io.Discard, bytes.NewReader(outputOf("a b")), nil); !errors.Is(err, ErrChanged) {
		t.Errorf("another order in the second reading: got %v, want %v", err, ErrChanged)
	}
}
