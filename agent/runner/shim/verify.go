//go:build linux

package shim

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload/checkpoint"
)

// maxFiles bounds how many files one checkpoint may have.
const maxFiles = 1 << 16

// verify finds a claimed checkpoint below the epoch's directory, compares it
// with what was claimed and has it on disk. A claim without a
// path is taken at its word. It returns when the newest file was last written.
func (l *listener) verify(ctx context.Context, s *checkpoint.Saved) (time.Time, error) {
	s.Proof = checkpoint.ByWord
	if s.Path == "" {
		return time.Time{}, nil
	}
	if l.spec.Checkpoints == "" {
		return time.Time{}, errors.New("the job has no checkpoint.dir to look in")
	}
	var w weight
	err := l.inEpoch(func(root *os.Root) (err error) {
		w, err = weigh(ctx, root, s.Path, s.SHA256 != "")
		return err
	})
	switch {
	case err != nil:
		return time.Time{}, err
	case s.Bytes != 0 && w.bytes != s.Bytes:
		return time.Time{}, fmt.Errorf("it has %d bytes, not the %d reported", w.bytes, s.Bytes)
	case s.SHA256 != "" && w.digest != s.SHA256:
		return time.Time{}, errors.New("its digest differs from the report: it is incomplete or was changed")
	}
	s.Bytes, s.Proof = w.bytes, checkpoint.BySize
	if s.SHA256 != "" {
		s.Proof = checkpoint.ByDigest
	}
	return w.written, nil
}

// mark writes this node's marker, if the job has a directory.
func (l *listener) mark(s checkpoint.Saved) error {
	if l.spec.Checkpoints == "" {
		return nil
	}
	return l.inEpoch(func(root *os.Root) error { return Mark(root, l.spec.NodeRank, s) })
}

// inEpoch runs f in the epoch's directory. It works as the workload's account, and opens nothing
// outside the directory, whatever links the workload has made.
func (l *listener) inEpoch(f func(*os.Root) error) error {
	dir, err := l.spec.Reach.Open(l.spec.Checkpoints, unix.O_PATH|unix.O_DIRECTORY)
	if err != nil {
		return plain(err)
	}
	defer dir.Close()
	return l.spec.Reach.As(func() error {
		root, err := os.OpenRoot(Via(dir))
		if err != nil {
			return plain(err)
		}
		defer root.Close()
		return f(root)
	})
}

// weight is what was found of a checkpoint.
type weight struct {
	bytes   int64
	digest  string
	written time.Time // newest
}

// weigh adds up the length of a file, or of all files below a directory, and
// with digest reads them. Every file is on disk when it returns.
//
// The digest of a directory is that of its listing: for each file, in the byte
// order of the paths, 64 hexadecimal digits, two spaces, the path below the
// directory and a newline, as sha256sum prints it.
func weigh(ctx context.Context, root *os.Root, path string, digest bool) (weight, error) {
	if !filepath.IsLocal(path) {
		return weight{}, errors.New("it lies outside SLUICE_CHECKPOINT_DIR")
	}
	info, err := root.Lstat(path)
	if err != nil {
		return weight{}, plain(err)
	}
	if !info.IsDir() {
		return weighFile(ctx, root, path, digest)
	}
	var total weight
	files := 0
	listing := sha256.New()
	// WalkDir goes in the order of names, directory by directory; the listing
	// is in the order of whole paths.
	var paths []string
	err = fs.WalkDir(root.FS(), filepath.ToSlash(filepath.Clean(path)), func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if !d.IsDir() && !checkpoint.IsMarker(d.Name()) {
			paths = append(paths, name)
		}
		if files++; files > maxFiles {
			return fmt.Errorf("it has more than %d files", maxFiles)
		}
		return nil
	})
	if err != nil {
		return weight{}, plain(err)
	}
	slices.Sort(paths)
	prefix := filepath.ToSlash(filepath.Clean(path)) + "/"
	for _, p := range paths {
		w, err := weighFile(ctx, root, p, digest)
		if !digest && errors.Is(err, fs.ErrNotExist) { // Another rank has renamed its temporary file.
			continue
		}
		if err != nil {
			return weight{}, err
		}
		total.bytes += w.bytes
		if w.written.After(total.written) {
			total.written = w.written
		}
		fmt.Fprintf(listing, "%s  %s\n", w.digest, strings.TrimPrefix(p, prefix))
	}
	total.digest = hex.EncodeToString(listing.Sum(nil))
	return total, nil
}

func weighFile(ctx context.Context, root *os.Root, path string, digest bool) (weight, error) {
	f, err := root.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK|unix.O_NOFOLLOW, 0)
	if err != nil {
		return weight{}, plain(err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return weight{}, plain(err)
	}
	if !info.Mode().IsRegular() {
		return weight{}, fmt.Errorf("%s is not a plain file", filepath.Base(path))
	}
	sum := ""
	if digest {
		h := sha256.New()
		if err := pour(ctx, h, f); err != nil {
			return weight{}, err
		}
		sum = hex.EncodeToString(h.Sum(nil))
	}
	// What is acknowledged must survive a power cut, whether the job saw to it
	// or not. A file system that cannot is not worth losing the checkpoint for.
	if err := f.Sync(); err != nil && !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.EROFS) {
		return weight{}, plain(err)
	}
	return weight{bytes: info.Size(), digest: sum, written: info.ModTime()}, nil
}

func pour(ctx context.Context, h hash.Hash, f *os.File) error {
	buf := make([]byte, 256<<10)
	for {
		if ctx.Err() != nil {
			return errors.New("it could not be read in time")
		}
		n, err := f.Read(buf)
		h.Write(buf[:n])
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return plain(err)
		}
	}
}

// releasedMarkerBytes is how much of a marker the released agents read. One of them may come back.
const releasedMarkerBytes = 16 << 10

// encodeMarker leaves out the oldest checkpoints of a long marker. The two before the newest stay,
// because the nodes of a gang may be a step apart.
func encodeMarker(s checkpoint.Saved) ([]byte, error) {
	for {
		data, err := json.Marshal(s)
		if err != nil || len(data) <= releasedMarkerBytes || len(s.Earlier) <= 2 {
			return data, err
		}
		s.Earlier = s.Earlier[1:]
	}
}

// Mark puts the marker into the epoch's directory, durably and in one piece. A
// later attempt resumes from the newest epoch that has one.
func Mark(root *os.Root, rank int, s checkpoint.Saved) error {
	data, err := encodeMarker(s)
	if err != nil {
		return err
	}
	name := checkpoint.MarkerName(rank)
	tmp := name + ".tmp"
	root.Remove(tmp)
	f, err := root.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_EXCL|unix.O_NOFOLLOW, 0o644)
	if err != nil {
		return plain(err)
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return plain(err)
	}
	if err := root.Rename(tmp, name); err != nil {
		return plain(err)
	}
	d, err := root.Open(".")
	if err != nil {
		return plain(err)
	}
	d.Sync() // not every file system can, and the rename itself is done
	return plain(d.Close())
}

// plain leaves the paths of this node out of what a job is told.
func plain(err error) error {
	var path *fs.PathError
	if errors.As(err, &path) {
		return fmt.Errorf("%s: %w", filepath.Base(path.Path), path.Err)
	}
	return err
}
