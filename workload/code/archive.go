// Package code packs a folder into the archive that a job runs from, and stores and unpacks it.
// An archive is a tar.gz file, and its SHA-256 digest is its name.
package code

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/sluice-project/sluice/workload"
)

// These limits bound one snapshot.
const (
	MaxBytes = 100 << 20 // MaxBytes counts the files' contents, before compression.
	MaxFiles = 20_000
	// MaxArchive leaves room for the headers of files that do not compress.
	MaxArchive = MaxBytes + MaxFiles<<10
)

// File is a regular file or a symbolic link in a snapshot.
type File struct {
	Name string // Name is relative to the folder, with slashes.
	Info fs.FileInfo
}

// Pack writes the files of dir as an archive. Equal contents give equal bytes, as the archive has
// neither times nor owners.
func Pack(w io.Writer, dir string, files []File) error {
	zipped := gzip.NewWriter(w)
	archive := tar.NewWriter(zipped)
	for _, f := range files {
		if err := packFile(archive, filepath.Join(dir, f.Name), f); err != nil {
			return workload.Errorf(workload.Invalid, "%s cannot be packed: %w", f.Name, err).Hint("run the command again, or list the file in .gitignore")
		}
	}
	return errors.Join(archive.Close(), zipped.Close())
}

func packFile(archive *tar.Writer, source string, f File) error {
	if f.Info.Mode()&fs.ModeSymlink != 0 {
		target, err := os.Readlink(source)
		if err != nil {
			return err
		}
		return archive.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: f.Name, Linkname: filepath.ToSlash(target), Mode: 0o777})
	}
	content, err := os.Open(source)
	if err != nil {
		return err
	}
	defer content.Close()
	header := &tar.Header{Typeflag: tar.TypeReg, Name: f.Name, Size: f.Info.Size(), Mode: int64(plainMode(f.Info.Mode()))}
	if err := archive.WriteHeader(header); err != nil {
		return err
	}
	_, err = io.CopyN(archive, content, header.Size)
	return err
}

// plainMode keeps only whether a file is executable.
func plainMode(mode fs.FileMode) fs.FileMode {
	if mode&0o100 != 0 {
		return 0o755
	}
	return 0o644
}

// Unpack extracts an archive into the new directory dir, and gives everything to the account uid
// and gid; -1 keeps the caller's. A tenant wrote the archive, so nothing in it can reach outside
// dir or pass the limits.
func Unpack(r io.Reader, dir string, uid, gid int) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := extract(r, root); err != nil {
		return workload.Errorf(workload.Invalid, "run.code cannot be unpacked: %w", err).Hint("take a new snapshot with sluice run")
	}
	return filepath.WalkDir(dir, func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(name, uid, gid)
	})
}

// extractor counts what an archive has expanded to.
type extractor struct {
	root    *os.Root
	folders map[string]bool
	files   int
	bytes   int64
}

func extract(r io.Reader, root *os.Root) error {
	zipped, err := gzip.NewReader(r)
	if err != nil {
		return err
	}
	// The limit also bounds headers that describe no file.
	archive := tar.NewReader(io.LimitReader(zipped, 2*MaxArchive))
	e := extractor{root: root, folders: map[string]bool{".": true}}
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := e.add(header, archive); err != nil {
			return err
		}
	}
}

var errTooLarge = errors.New("it passes the limits of a snapshot")

func (e *extractor) add(header *tar.Header, content io.Reader) error {
	e.files++
	if e.files > MaxFiles || header.Size > MaxBytes-e.bytes {
		return errTooLarge
	}
	e.bytes += max(header.Size, 0)
	name := path.Clean(header.Name)
	if !filepath.IsLocal(name) {
		return errors.New("it names a file outside its folder")
	}
	if header.Typeflag == tar.TypeDir {
		return e.makeFolder(name)
	}
	if err := e.makeFolder(path.Dir(name)); err != nil {
		return err
	}
	switch header.Typeflag {
	case tar.TypeSymlink:
		return e.root.Symlink(header.Linkname, name)
	case tar.TypeReg:
		f, err := e.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, plainMode(header.FileInfo().Mode()))
		if err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		return errors.Join(err, f.Close())
	}
	return errors.New("it holds something other than files, folders and symbolic links")
}

// makeFolder creates a folder with its parents, and counts the new ones.
func (e *extractor) makeFolder(name string) error {
	if e.folders[name] {
		return nil
	}
	if len(name) > 4096 {
		return errTooLarge
	}
	for parent := name; !e.folders[parent]; parent = path.Dir(parent) {
		e.folders[parent] = true
	}
	if len(e.folders) > MaxFiles {
		return errTooLarge
	}
	return e.root.MkdirAll(name, 0o755)
}
