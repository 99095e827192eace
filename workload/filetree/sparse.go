package filetree

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"strconv"
	"syscall"
)

// extent is a range of a file that is no hole.
type extent struct{ Offset, Length int64 }

func totalLength(extents []extent) (bytes int64) {
	for _, e := range extents {
		bytes += e.Length
	}
	return bytes
}

func damagedHoles(h *tar.Header) error { return fmt.Errorf("%q has a damaged list of holes", h.Name) }

// FileSize returns the length of an entry's file, with its holes.
func FileSize(h *tar.Header) (int64, error) {
	if h.PAXRecords[sizeRecord] == "" {
		return h.Size, nil
	}
	size, err := strconv.ParseInt(h.PAXRecords[sizeRecord], 10, 64)
	if err != nil || size < 0 {
		return 0, damagedHoles(h)
	}
	return size, nil
}

// EachExtent visits the parts of an entry's file that are no holes, ascending. visit must read all of data.
func EachExtent(h *tar.Header, content io.Reader, visit func(offset, length int64, data io.Reader) error) error {
	if h.PAXRecords[sizeRecord] == "" {
		return visit(0, h.Size, content)
	}
	size, err := FileSize(h)
	if err != nil {
		return err
	}
	for end := int64(0); ; {
		var e extent
		if err := binary.Read(content, binary.BigEndian, &e); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		if e.Offset < end || e.Length <= 0 || e.Length > size-e.Offset {
			return damagedHoles(h)
		}
		end = e.Offset + e.Length
		data := &io.LimitedReader{R: content, N: e.Length}
		if err := visit(e.Offset, e.Length, data); err != nil {
			return err
		}
		if data.N > 0 {
			return damagedHoles(h)
		}
	}
}

// writeSparse fills a new file from an entry with a sizeRecord.
func (u *Unpacker) writeSparse(f *os.File, h *tar.Header, content io.Reader, buffer []byte) error {
	err := EachExtent(h, content, func(offset, length int64, data io.Reader) error {
		const block = 4 << 10 // An extent of one byte takes a whole block.
		if err := u.reserve(offset%block + (block-(offset+length)%block)%block); err != nil {
			return err
		}
		_, err := io.CopyBuffer(counter{io.NewOffsetWriter(f, offset), u}, data, buffer)
		return err
	})
	if err != nil {
		return err
	}
	size, _ := FileSize(h) // EachExtent has checked it.
	return f.Truncate(size)
}

// SameContent reports whether two files or links below a root can be read, and are equal. It reads no hole that both have.
func SameContent(root *os.Root, a, b string) bool {
	targetA, errA := root.Readlink(a)
	targetB, errB := root.Readlink(b)
	if errA == nil || errB == nil {
		return targetA == targetB
	}
	var files [2]*os.File
	var sizes [2]int64
	for i, name := range []string{a, b} {
		f, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return false
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil || !info.Mode().IsRegular() {
			return false
		}
		files[i], sizes[i] = f, info.Size()
	}
	if sizes[0] != sizes[1] {
		return false
	}
	extents := dataExtents(files[0], sizes[0])
	if totalLength(extents) < sizes[0] {
		extents = append(extents, dataExtents(files[1], sizes[1])...)
	}
	sumA, errA := digestOf(files[0], extents...)
	sumB, errB := digestOf(files[1], extents...)
	return errA == nil && errB == nil && sumA == sumB
}

// digest is half a SHA-256, which keeps long lists small.
type digest [16]byte

func digestOfText(text string) digest {
	sum := sha256.Sum256([]byte(text))
	return digest(sum[:])
}

func digestOf(f io.ReaderAt, extents ...extent) (digest, error) {
	sum := sha256.New()
	for _, e := range extents {
		if _, err := io.Copy(sum, io.NewSectionReader(f, e.Offset, e.Length)); err != nil {
			return digest{}, err
		}
	}
	return digest(sum.Sum(nil)), nil
}
