// Package filetree copies a file or a folder as a tar archive, with modes, times and symbolic links. It
// never reads or writes outside the folder that it is given, and works on every operating system.
package filetree

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
)

// Chunk is the size of one message of a copy.
const Chunk = 256 << 10

// maxChanged bounds the names that Packer.Changed lists.
const maxChanged = 10

// Packer writes a file or folder below a root as an archive. It leaves out sockets, pipes and devices.
type Packer struct {
	Root *os.Root
	// Path is the file or folder, with slashes. If it is a link, the packer follows it within Root.
	Path string
	// Name is its name in the archive. "." stands for a folder's content without the folder.
	Name string
	// Skip leaves out an entry by its path below Root, and Check may refuse a file. Both may be nil.
	Skip  func(name string) bool
	Check func(name string, info fs.FileInfo) error
	// Changed lists some of the files that were written while Pack read them.
	Changed []string
}

// NameOf returns the name in an archive of a path that a person has typed. As for cp, "out/." means the content of out.
func NameOf(typed string) string {
	if name := path.Base(typed); name != "/" && name != ".." {
		return name
	}
	return "."
}

// walk visits Path and all below it, each folder before its content. It passes over what vanishes meanwhile.
func (p *Packer) walk(visit func(name string, info fs.FileInfo) error) error {
	top := path.Clean(p.Path)
	info, err := p.Root.Stat(top)
	if err != nil {
		return err
	}
	if !info.IsDir() && !info.Mode().IsRegular() {
		return fmt.Errorf("%s is neither a file nor a folder", top)
	}
	return p.walkFrom(top, info, visit)
}

func (p *Packer) walkFrom(name string, info fs.FileInfo, visit func(string, fs.FileInfo) error) error {
	if err := visit(name, info); err != nil || !info.IsDir() {
		return err
	}
	dir, err := p.open(name)
	if err != nil {
		return err
	}
	names, err := dir.Readdirnames(-1)
	dir.Close()
	if err != nil {
		return err
	}
	for _, base := range names {
		child := path.Join(name, base)
		if p.Skip != nil && p.Skip(child) {
			continue
		}
		info, err := p.Root.Lstat(child)
		if err == nil {
			err = p.walkFrom(child, info, visit)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// open does not wait for a pipe that has taken a file's place.
func (p *Packer) open(name string) (*os.File, error) {
	return p.Root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// Size returns the bytes of all files.
func (p *Packer) Size() (total int64, err error) {
	err = p.walk(func(_ string, info fs.FileInfo) error {
		if info.Mode().IsRegular() {
			total += info.Size()
		}
		return nil
	})
	return total, err
}

// Pack writes the archive.
func (p *Packer) Pack(w io.Writer) error {
	archive, buffer := tar.NewWriter(w), make([]byte, Chunk)
	err := p.walk(func(name string, info fs.FileInfo) error {
		// Only this format keeps fractions of a second, by which build tools compare files.
		h := &tar.Header{Name: p.entryName(name), Mode: int64(info.Mode().Perm()), ModTime: info.ModTime(), Format: tar.FormatPAX}
		switch {
		case info.IsDir():
			h.Typeflag = tar.TypeDir
		case info.Mode().IsRegular():
			return p.packFile(archive, h, name, buffer)
		case info.Mode()&fs.ModeSymlink != 0:
			target, err := p.Root.Readlink(name)
			if err != nil {
				return err
			}
			h.Typeflag, h.Linkname = tar.TypeSymlink, filepath.ToSlash(target)
		default:
			return nil
		}
		return archive.WriteHeader(h)
	})
	if err != nil {
		return err
	}
	return archive.Close()
}

func (p *Packer) entryName(name string) string {
	if top := path.Clean(p.Path); top != "." {
		name = strings.TrimPrefix(name, top)
	}
	return path.Join(p.Name, name)
}

func (p *Packer) packFile(archive *tar.Writer, h *tar.Header, name string, buffer []byte) error {
	f, err := p.open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return err
	}
	if p.Check != nil {
		if err := p.Check(name, info); err != nil {
			return err
		}
	}
	h.Typeflag, h.Size, h.ModTime = tar.TypeReg, info.Size(), info.ModTime()
	if err := archive.WriteHeader(h); err != nil {
		return err
	}
	n, err := io.CopyBuffer(archive, io.LimitReader(f, h.Size), buffer)
	if err != nil {
		return err
	}
	if n < h.Size {
		return fmt.Errorf("%s shrank while it was read; copy it again", name)
	}
	if now, err := f.Stat(); err == nil && !now.ModTime().Equal(h.ModTime) && len(p.Changed) < maxChanged {
		p.Changed = append(p.Changed, name)
	}
	return nil
}
