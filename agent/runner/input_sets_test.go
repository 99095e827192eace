package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// setSource is a folder, and a store in memory that holds its versions.
type setSource struct {
	t       *testing.T
	root    *os.Root
	random  *rand.ChaCha8
	stored  sync.Map
	fetched atomic.Int64
}

func newSetSource(t *testing.T) *setSource {
	s := &setSource{t: t, random: rand.NewChaCha8([32]byte{})}
	s.root = s.open(t.TempDir())
	return s
}

func (s *setSource) must(errs ...error) {
	s.t.Helper()
	if err := errors.Join(errs...); err != nil {
		s.t.Fatal(err)
	}
}

func (s *setSource) open(dir string) *os.Root {
	root, err := os.OpenRoot(dir)
	s.must(err)
	s.t.Cleanup(func() { root.Close() })
	return root
}

// write puts random bytes into a file.
func (s *setSource) write(name string, offset, size int64) {
	s.must(s.root.MkdirAll(filepath.Dir(name), 0o755))
	f, err := s.root.OpenFile(name, os.O_WRONLY|os.O_CREATE, 0o644)
	s.must(err)
	_, err = io.CopyN(io.NewOffsetWriter(f, offset), s.random, size)
	s.must(err, f.Close())
}

func (s *setSource) get(_ context.Context, id pieces.ID, to *bytes.Buffer) error {
	data, _ := s.stored.Load(id)
	n, err := to.Write(data.([]byte))
	s.fetched.Add(int64(n))
	return err
}

func (s *setSource) upload(root *os.Root) workload.Input {
	packer := filetree.Set{Path: root.Name()}
	id, err := pieces.Write(s.t.Context(), func(_ context.Context, digest pieces.Digest, data []byte) (pieces.ID, error) {
		s.stored.Store(pieces.ID{Digest: digest}, bytes.Clone(data))
		return pieces.ID{Digest: digest}, nil
	}, packer.Pack)
	s.must(err)
	tree := workload.Tree{Manifest: id.Digest.String()}
	manifest, _, err := pieces.Get(s.get).Manifest(s.t.Context(), tree)
	s.must(err)
	tree.Content, tree.Bytes = manifest.Content(), manifest.Bytes()
	return workload.Input{Name: "set", Tenant: "red", Tree: tree}
}

// cacheOn brings the folder into a node's cache, and returns the bytes that this has fetched.
func (s *setSource) cacheOn(r *Runner, limit int64) (in workload.Input, fetched int64) {
	s.t.Helper()
	in = s.upload(s.root)
	s.fetched.Store(0)
	s.must(r.AddSet(s.t.Context(), in, workload.DiskLimit{Bytes: limit}, s.get))
	fetched = s.fetched.Load()
	s.checkCached(r, in)
	return in, fetched
}

func (s *setSource) checkCached(r *Runner, in workload.Input) {
	s.t.Helper()
	if got := s.upload(s.open(r.inputPath(in.Key(), filesPart))); got.Key() != in.Key() {
		s.t.Errorf("the cached files: got the version %s, want %s", got.Tree.Version(), in.Tree.Version())
	}
}

func halfEmptyDisk(_ string, fs *unix.Statfs_t) error {
	*fs = unix.Statfs_t{Bsize: 1 << 30, Blocks: 100, Bavail: 50}
	return nil
}

func newCacheRunner(t *testing.T) *Runner {
	return newRunnerWith(t, Config{Root: t.TempDir(), Data: t.TempDir(), Available: &shim.Available{}, Statfs: halfEmptyDisk})
}

func TestANodeFetchesAndKeepsOnlyWhatHasChanged(t *testing.T) {
	r, s := newCacheRunner(t), newSetSource(t)
	s.write("a-large", 0, 8*mib+100)
	s.write("holes", mib, mib)
	s.write("holes", 4*mib, mib)
	s.write("empty", 0, 0)
	s.must(s.root.Symlink("empty", "link"))
	for i := range 100 {
		s.write(fmt.Sprint("small/", i), 0, 64<<10)
	}
	first, _ := s.cacheOn(r, 0)
	onDisk := func() int64 {
		all, _ := r.statDisk().usage(r.inputPath(""))
		return all
	}
	const little = 200 << 10
	for _, tt := range []struct {
		name                 string
		change               func()
		maxFetched, maxAdded int64
	}{
		{"a small file in the middle", func() { s.write("small/50", 0, 65<<10) }, 2 * mib, little},
		{"a renamed file", func() { s.must(s.root.Rename("a-large", "b-large")) }, 3 * mib, little},
		{"a run bit", func() { s.must(s.root.Chmod("small/7", 0o755)) }, 2 * mib, little},
		{"the end of a large file", func() { s.write("b-large", 8*mib, 10) }, little, 8*mib + little},
		{"a filled hole", func() { s.write("holes", 3*mib, 4096) }, 3 * mib, 2*mib + little},
		{"a file that has become a hole", func() {
			file := filepath.Join(s.root.Name(), "small/9")
			s.must(os.Truncate(file, 0), os.Truncate(file, 64<<10))
		}, 3 * mib, little},
	} {
		before := onDisk()
		tt.change()
		_, fetched := s.cacheOn(r, 0)
		if added := onDisk() - before; fetched > tt.maxFetched || added > tt.maxAdded {
			t.Errorf("%s: got %d bytes fetched and %d added, want at most %d and %d", tt.name, fetched, added, tt.maxFetched, tt.maxAdded)
		}
	}
	s.checkCached(r, first)
}

func TestDamageInTheCacheReachesNoNewVersion(t *testing.T) {
	r, s := newCacheRunner(t), newSetSource(t)
	s.write("a", 0, mib)
	s.write("b", 0, mib)
	s.write("c", 0, mib)
	first, _ := s.cacheOn(r, 0)
	cached := s.open(r.inputPath(first.Key(), filesPart))
	s.must(cached.Remove("a"), cached.Remove("b"), cached.WriteFile("a", make([]byte, mib), 0o444))
	s.write("c", 0, 1)
	s.cacheOn(r, 0)
}

func TestSharedFilesCountOnce(t *testing.T) {
	const limit = 12 * mib
	r, s := newCacheRunner(t), newSetSource(t)
	s.write("large", 0, 8*mib+100)
	for range 3 {
		s.write("labels", 0, 10)
		s.cacheOn(r, limit)
	}
	r.Prune(time.Now())
	if got := r.FilesReport().Shares; len(got) != 1 || got[0].Inputs/mib != 8 {
		t.Errorf("three versions: got the shares %+v, want 8 MiB of inputs", got)
	}
	s.write("large", 8*mib, 10)
	if err := r.AddSet(t.Context(), s.upload(s.root), workload.DiskLimit{Bytes: limit}, s.get); workload.KindOf(err) != workload.Exhausted {
		t.Errorf("a second large file beside versions in use: got %v, want a refusal", err)
	}
	r.KeepInputs(map[workload.InputKey]bool{}, nil)
	s.cacheOn(r, limit)
	if got := r.CachedInputs(); len(got) != 1 {
		t.Errorf("beside idle versions: got %v, want only the new one", got)
	}
}

func TestACachedResultKeepsItsTimes(t *testing.T) {
	r, s, want := newCacheRunner(t), newSetSource(t), time.Unix(1_700_000_000, 0)
	s.write("work/model", 0, 1)
	s.must(s.root.Chtimes("work/model", want, want))
	in, packer := workload.Input{Tenant: "red", Result: true}, filetree.Packer{Root: s.root, Path: ".", Name: "."}
	s.must(r.AddInput(in, workload.DiskLimit{}, func(use func(io.Reader) error) error { return filetree.Pipe(packer.Pack, use) }))
	info, err := os.Stat(r.inputPath(in.Key(), filesPart, "model"))
	s.must(err)
	if got := info.ModTime(); !got.Equal(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
