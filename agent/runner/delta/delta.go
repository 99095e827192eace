// Package delta unpacks a version of a data set beside an earlier one. It rebuilds their common pieces from the
// earlier one's files, and makes hard links of their common files. It trusts nothing that it has not compared, so
// an earlier version may be damaged or vanish at any time.
package delta

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/filetree"
	"github.com/sluice-project/sluice/workload/pieces"
)

// These lie in the directory of an unpacked version.
const (
	FilesDir     = "files"
	layoutsDir   = "layouts" // It has a file for each piece, under the piece's digest.
	manifestFile = "manifest"
)

// Missing returns the bytes of the pieces that the version in a directory lacks.
func Missing(dir string, wanted pieces.Manifest) (bytes int64) {
	data, _ := os.ReadFile(filepath.Join(dir, manifestFile)) // Results have none, nor have the entries of older agents.
	manifest, _ := pieces.Decode(data)
	has := map[pieces.Digest]bool{}
	for _, p := range manifest {
		has[p.Digest] = true
	}
	for _, p := range wanted {
		if !has[p.Digest] {
			bytes += p.Size
		}
	}
	return bytes
}

// Fetch brings one version.
type Fetch struct {
	Tree     workload.Tree
	Manifest pieces.Manifest
	Get      pieces.Get
	// Base is the directory of the earlier version, or "".
	Base string
	// Guard wraps the archive, and Reserve may refuse the bytes of a file that is no link.
	Guard   func(io.Reader) io.Reader
	Reserve func(bytes int64) error
}

// Into fills an empty directory.
func (f Fetch) Into(ctx context.Context, dir *os.Root) error {
	if err := errors.Join(dir.Mkdir(layoutsDir, 0o700), dir.WriteFile(manifestFile, f.Manifest.Encode(), 0o600)); err != nil {
		return err
	}
	old := openBase(f.Base)
	defer old.close()
	get := func(ctx context.Context, id pieces.ID, to *bytes.Buffer) error {
		if id.Digest.String() == f.Tree.Manifest {
			_, err := to.Write(f.Manifest.Encode())
			return err
		}
		if pieces.Get(old.rebuild).Verified(ctx, id, to) == nil {
			return nil
		}
		to.Reset()
		return f.Get(ctx, id, to)
	}
	return pieces.Read(ctx, get, f.Tree, func(archive io.Reader) error {
		layouts := newRecorder(f.Guard(archive), f.Manifest, dir.Name(), old)
		files := fileWriter{base: old, layouts: layouts, reserve: f.Reserve}
		unpacker := filetree.Unpacker{Root: dir, Path: FilesDir, Name: ".", ReadOnly: true, ArrivalTimes: true, WriteFile: files.write}
		return unpacker.Unpack(layouts)
	})
}

// base is the earlier version. Its zero value has nothing.
type base struct {
	dir   string
	files *os.Root
}

func openBase(dir string) base {
	if dir == "" {
		return base{}
	}
	files, err := os.OpenRoot(filepath.Join(dir, FilesDir))
	if err != nil {
		return base{}
	}
	return base{dir, files}
}

func (b base) close() {
	if b.files != nil {
		b.files.Close()
	}
}
