package delta

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload/filetree"
)

// fileWriter creates the files of one version.
type fileWriter struct {
	base    base
	layouts *recorder
	reserve func(bytes int64) error

	arrived, compared [filetree.Chunk]byte
}

// newFile takes no room for as long as a file of the base has the same bytes.
type newFile struct {
	*fileWriter
	root   *os.Root
	name   string
	header *tar.Header
	// twins are those files. They equal this one in its first done bytes.
	twins []*os.File
	done  int64
	own   *os.File
}

func (w *fileWriter) write(root *os.Root, name string, h *tar.Header, content io.Reader) (err error) {
	size, err := filetree.FileSize(h)
	if err != nil {
		return err
	}
	f := &newFile{fileWriter: w, root: root, name: name, header: h}
	for _, candidate := range slices.Compact([]string{h.Name, w.layouts.formerName()}) {
		if twin := w.base.openAlike(candidate, size, h.Mode); twin != nil {
			defer twin.Close()
			f.twins = append(f.twins, twin)
		}
	}
	err = filetree.EachExtent(h, content, f.addExtent)
	if err == nil {
		err = f.finish(size)
	}
	if f.own != nil {
		err = errors.Join(err, f.own.Close())
	}
	return err
}

// openAlike returns nil unless a file has a size and the run bit of a mode.
func (b base) openAlike(name string, size, mode int64) *os.File {
	if b.files == nil || name == "" {
		return nil
	}
	f, err := b.files.Open(name)
	if err != nil {
		return nil
	}
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() && info.Size() == size && (int64(info.Mode())^mode)&0o100 == 0 {
		return f
	}
	f.Close()
	return nil
}

func (f *newFile) addExtent(offset, length int64, data io.Reader) error {
	f.layouts.moveTo(f.header.Name, offset)
	defer f.layouts.moveTo("", 0)
	for end := offset + length; offset < end; offset = f.done {
		chunk := f.arrived[:min(end-offset, filetree.Chunk)]
		if _, err := io.ReadFull(data, chunk); err != nil {
			return err
		}
		if err := f.add(offset, chunk); err != nil {
			return err
		}
	}
	return nil
}

// add takes the next bytes. A hole lies before them if they begin beyond done.
func (f *newFile) add(offset int64, chunk []byte) (err error) {
	matching := slices.DeleteFunc(slices.Clone(f.twins), func(twin *os.File) bool { return !f.matches(twin, offset, chunk) })
	if len(matching) == 0 && f.own == nil {
		err = f.create()
	}
	if err == nil && f.own != nil {
		_, err = f.own.WriteAt(chunk, offset)
	}
	f.twins, f.done = matching, offset+int64(len(chunk))
	return err
}

func (f *newFile) matches(twin *os.File, offset int64, chunk []byte) bool {
	if offset > f.done && nextData(twin, f.done, offset) < offset {
		return false
	}
	n, _ := twin.ReadAt(f.compared[:len(chunk)], offset) // A short read differs.
	return bytes.Equal(f.compared[:n], chunk)
}

// nextData returns the first offset of a range that may hold data, or the range's end.
func nextData(f *os.File, from, end int64) int64 {
	at, err := f.Seek(from, unix.SEEK_DATA)
	if errors.Is(err, unix.ENXIO) {
		return end
	}
	return min(max(at, from), end)
}

// create gives the file room of its own, with the bytes that a twin has matched.
func (f *newFile) create() (err error) {
	if err := f.reserve(f.header.Size); err != nil {
		return err
	}
	f.own, err = f.root.OpenFile(f.name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o400)
	for at := int64(0); err == nil && at < f.done; {
		twin := f.twins[0]
		start := nextData(twin, at, f.done)
		at = f.done
		if hole, err := twin.Seek(start, unix.SEEK_HOLE); err == nil && hole > start {
			at = min(hole, f.done)
		}
		_, err = io.CopyN(io.NewOffsetWriter(f.own, start), io.NewSectionReader(twin, start, at-start), at-start)
	}
	return err
}

func (f *newFile) finish(size int64) error {
	if err := f.add(size, nil); err != nil {
		return err
	}
	if f.own == nil {
		twin := "/proc/self/fd/" + strconv.Itoa(int(f.twins[0].Fd()))
		if unix.Linkat(unix.AT_FDCWD, twin, unix.AT_FDCWD, filepath.Join(f.root.Name(), f.name), unix.AT_SYMLINK_FOLLOW) == nil {
			return nil
		}
		if err := f.create(); err != nil { // The twin was evicted, or has too many links.
			return err
		}
	}
	return errors.Join(f.own.Truncate(size), f.own.Chmod(filetree.ReadOnlyMode(f.header)))
}
