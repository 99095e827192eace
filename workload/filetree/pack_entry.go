package filetree

import (
	"archive/tar"
	"errors"
	"hash/crc32"
	"io/fs"
	"time"
)

// ChangedError names a file that is no longer as a list has it.
type ChangedError struct{ Name string }

func (e ChangedError) Error() string { return e.Name + " changed while it was copied" }

// IsOpen reports whether a process has a file below Root open for writing.
func (p *Packer) IsOpen(name string) bool {
	f, err := p.open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	return hasWriter(f)
}

// PackEntry writes one entry of the list of all Root, and notes its checksum. Of a log that grows it writes the listed part.
func (p *Packer) PackEntry(archive *Writer, e *Entry) error {
	h := &tar.Header{Name: e.Name, Mode: int64(e.Mode.Perm()), ModTime: time.Unix(0, e.ModTime), Size: e.Size, Format: tar.FormatPAX}
	switch e.Mode.Type() {
	case fs.ModeDir:
		h.Typeflag = tar.TypeDir
		return archive.WriteHeader(h)
	case fs.ModeSymlink:
		h.Typeflag, h.Linkname = tar.TypeSymlink, e.Link
		return archive.WriteHeader(h)
	}
	f, err := p.open(e.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return ChangedError{e.Name}
	}
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || !e.matches(info) {
		return ChangedError{e.Name}
	}
	archive.sum = crc32.NewIEEE()
	err = archive.AddFile(h, f, p.checkOf(e.Name, info))
	if info, statErr := f.Stat(); statErr != nil || !e.matches(info) {
		return ChangedError{e.Name}
	}
	if err != nil {
		return err
	}
	e.Sum = archive.sum.Sum32()
	return archive.Flush()
}

func (e Entry) matches(info fs.FileInfo) bool {
	now := EntryOf(e.Name, info)
	return now.Unchanged(e) || (now.IsFile() && now.Size >= e.Size && isLog(e.Name))
}
