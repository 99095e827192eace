package history

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"iter"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/workload"
)

// memoryArchive counts its uploads, and may lose the end of each.
type memoryArchive struct {
	objects map[string][]byte
	puts    int
	cut     int
}

func newMemoryArchive() *memoryArchive { return &memoryArchive{objects: map[string][]byte{}} }

func (m *memoryArchive) Get(name string, to io.Writer) error {
	data, found := m.objects[name]
	if !found {
		return fs.ErrNotExist
	}
	_, err := to.Write(data)
	return err
}

func (m *memoryArchive) Put(name, file string) error {
	data, err := os.ReadFile(file)
	m.objects[name] = data[:max(len(data)-m.cut, 0)]
	m.puts++
	return err
}

// archiveBefore moves every file that ends before an entry.
func archiveBefore(t *testing.T, l *Log, archive Archive, index uint64) []Archived {
	t.Helper()
	l.UseArchive(archive)
	for {
		moved, err := l.ArchiveOldest(entry(index).At, "test-")
		if err != nil {
			t.Fatal(err)
		}
		if moved == nil {
			return l.ArchivedTo(math.MaxUint64)
		}
	}
}

// archivedLog returns a log of 200 entries, of which about half are archived.
func archivedLog(t *testing.T) (*Log, *memoryArchive, []Archived) {
	t.Helper()
	l, archive := open(t, t.TempDir()), newMemoryArchive()
	fill(t, l, 1, 10)
	if err := l.Sync(); err != nil { // The mark stays in a file that moves.
		t.Fatal(err)
	}
	fill(t, l, 11, 200)
	archived := archiveBefore(t, l, archive, 100)
	if n := len(archived); n < 3 || archived[n-1].End.Index >= 100 || archived[n-1].End.Index < 75 {
		t.Fatalf("got the archived files %+v, want all that end before entry 100", archived)
	}
	return l, archive, archived
}

func collect(t *testing.T, parts ...iter.Seq2[[]byte, error]) []byte {
	t.Helper()
	var text []byte
	for _, lines := range parts {
		for line, err := range lines {
			if err != nil {
				t.Fatal(err)
			}
			text = append(text, line...)
		}
	}
	return text
}

func TestArchivedEntriesComeBack(t *testing.T) {
	l, archive, archived := archivedLog(t)
	for _, a := range archived {
		if _, err := os.Stat(filepath.Join(l.dir, segmentName(a.First))); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the file of %s: got %v, want it gone", a.Object, err)
		}
	}
	same(t, l, 0, 200)
	same(t, l, 30, 200)

	// The server crashes, and starts while the archive is away.
	again := open(t, l.dir)
	if err := again.Adopt(Head{Index: 5}); err != nil {
		t.Fatal(err)
	}
	fill(t, again, 6, 260)
	if _, complete := again.Contiguous(); !complete {
		t.Error("got a gap, want the stubs to close the chain")
	}
	if _, err := again.Verify(); !errors.Is(err, ErrArchive) || workload.KindOf(err) != workload.Unavailable {
		t.Errorf("verifying without the archive: got %v, want Unavailable", err)
	}
	archiveBefore(t, again, archive, 1000)
	if files, _ := filepath.Glob(filepath.Join(l.dir, "*.jsonl")); len(files) != 1 {
		t.Errorf("got the files %q, want only the newest", files)
	}
	same(t, again, 0, 260)
}

func TestAFileMayMoveWhileItsLogIsRead(t *testing.T) {
	l := open(t, t.TempDir())
	fill(t, l, 1, 200)
	archive := newMemoryArchive()
	var got []uint64
	for e, err := range l.Read(0) {
		if err != nil {
			t.Fatal(err)
		}
		archiveBefore(t, l, archive, 1000)
		got = append(got, e.Index)
	}
	if want := indexes(1, 200); !slices.Equal(got, want) {
		t.Errorf("got the entries %v, want %v", got, want)
	}
}

func TestServersShareEqualFiles(t *testing.T) {
	_, archive, archived := archivedLog(t)
	other := open(t, t.TempDir())
	fill(t, other, 1, 200)
	if got := archiveBefore(t, other, archive, 100); !slices.Equal(got, archived) || archive.puts != len(archived) {
		t.Errorf("got %d uploads and %+v, want one for each of %+v", archive.puts, got, archived)
	}
}

func TestAFileStaysUnlessItsCopyIsRight(t *testing.T) {
	l, archive := open(t, t.TempDir()), newMemoryArchive()
	fill(t, l, 1, 60)
	archive.cut = 1
	l.UseArchive(archive)
	if moved, err := l.ArchiveOldest(math.MaxInt64, "test-"); moved != nil || !errors.Is(err, ErrArchive) {
		t.Errorf("got %+v, %v; want an error of the archive", moved, err)
	}
	l.UseArchive(nil)
	same(t, l, 0, 60)

	archive.cut = 0 // The next try replaces the bad copy.
	if archived := archiveBefore(t, l, archive, 1000); len(archived) == 0 {
		t.Error("got no archived file, want some")
	}
	same(t, l, 0, 60)
}

func TestVerifyNamesAnAlteredObject(t *testing.T) {
	l, archive, archived := archivedLog(t)
	victim := archived[1]
	good := archive.objects[victim.Object]
	for name, data := range map[string][]byte{
		"empty":          {},
		"cut":            good[:len(good)/2],
		"another's file": archive.objects[archived[2].Object],
		"too large":      make([]byte, maxObject+1),
	} {
		archive.objects[victim.Object] = data
		r, err := l.Verify()
		if err != nil || r.Problem == nil || r.Problem.Kind != Altered || r.Problem.Index != victim.First {
			t.Errorf("%s: got %+v, %v; want entry %d altered", name, r.Problem, err, victim.First)
		}
		for e, err := range l.Read(victim.First - 1) {
			if !errors.Is(err, ErrArchive) {
				t.Errorf("%s: got entry %d, %v; want an error of the archive", name, e.Index, err)
			}
			break
		}
	}
	delete(archive.objects, victim.Object)
	if _, err := l.Verify(); workload.KindOf(err) != workload.Unavailable {
		t.Errorf("a missing object: got %v, want Unavailable", err)
	}
}

func TestAnAlteredStubIsRefused(t *testing.T) {
	l, _, archived := archivedLog(t)
	file := filepath.Join(l.dir, stubName(segmentName(archived[0].First)))
	good := encodeStub(archived[0])
	for i := 0; i < len(good); i += 7 {
		bad := bytes.Clone(good)
		bad[i] ^= 1
		if err := os.WriteFile(file, bad, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(l.dir); workload.KindOf(err) != workload.Internal {
			t.Fatalf("byte %d: got %v, want Internal", i, err)
		}
	}
}

func TestUnpackedFilesCountAgain(t *testing.T) {
	l, archive, archived := archivedLog(t)
	entries := 0
	count := func(Entry) error {
		entries++
		return nil
	}
	if err := Each(l.dir, count); workload.KindOf(err) != workload.Unavailable {
		t.Errorf("got %v, want Unavailable", err)
	}
	for _, a := range archived {
		z, err := gzip.NewReader(bytes.NewReader(archive.objects[a.Object]))
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(z)
		if err := errors.Join(err, os.WriteFile(filepath.Join(l.dir, segmentName(a.First)), text, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := Each(l.dir, count); err != nil || entries != len(indexes(1, 200)) {
		t.Errorf("got %d entries, %v; want %d", entries, err, len(indexes(1, 200)))
	}
	same(t, open(t, l.dir), 0, 200)
}

func TestABackupNamesArchivedFiles(t *testing.T) {
	l, archive, archived := archivedLog(t)
	apart := []Archived{archived[0], archived[2]}
	for name, c := range map[string]struct {
		archived []Archived
		lines    []byte
	}{
		"the oldest files":       {archived, collect(t, l.LinesTo(200, archived...))},
		"files with one between": {apart, collect(t, l.LinesTo(200, apart...))},
		// A stopped server's lines come from Raft's log, from a snapshot on.
		"lines that repeat some": {archived, collect(t, l.LinesTo(30, archived...), l.Lines(30))},
	} {
		if head, err := Follow(bytes.NewReader(c.lines), c.archived...); err != nil || head != l.Head() {
			t.Errorf("%s: got %+v, %v; want %+v", name, head, err, l.Head())
		}
		if _, err := Follow(bytes.NewReader(c.lines), c.archived[1:]...); err == nil {
			t.Errorf("%s: got no error without the first file", name)
		}
		restored := open(t, t.TempDir())
		if err := errors.Join(restored.Adopt(l.Head()), restored.Link(c.archived)); err != nil {
			t.Fatal(err)
		}
		_, err := restored.Import(bytes.NewReader(c.lines))
		if err := errors.Join(err, restored.Close()); err != nil {
			t.Fatal(err)
		}
		restored = open(t, restored.dir)
		restored.UseArchive(archive)
		same(t, restored, 0, 200)
	}

	outside := archived[0]
	outside.Object = "../" + outside.Object
	restored := open(t, t.TempDir())
	if err := errors.Join(restored.Adopt(l.Head()), restored.Link([]Archived{outside})); workload.KindOf(err) != workload.Invalid {
		t.Errorf("a path as the object's name: got %v, want Invalid", err)
	}
}
