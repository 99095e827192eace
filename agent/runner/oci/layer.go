//go:build linux

package oci

import (
	"archive/tar"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip" // a third faster than the standard one
	"github.com/klauspost/compress/zstd"
)

// What an image may hold at most.
const (
	maxImage = 256 << 30 // bytes
	maxFiles = 4_000_000
	// maxRatio bounds what a compressed layer may grow to: beyond it lies no
	// program but an attack.
	maxRatio = 200
)

// unpacker applies layers below one directory. Nothing it does leaves it: all
// goes through os.Root, which refuses names and links that lead out.
type unpacker struct {
	root  *os.Root
	left  int64
	files int
	chown bool
	// room reports an error where so many bytes would not fit; unasked is what
	// was written since it was asked.
	room    func(need int64) error
	unasked int64
	// made are the names that the layer under way has written, with the directories
	// above them: its whiteouts hide what lower layers have, wherever they stand in it.
	made map[string]bool
}

func newUnpacker(dir string, room func(int64) error) (*unpacker, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	return &unpacker{root: root, left: maxImage, chown: os.Geteuid() == 0, room: room}, nil
}

func (u *unpacker) close() { u.root.Close() }

// layer applies one layer and checks it, to its last byte.
func (u *unpacker) layer(from source, d descriptor) error {
	open, known := layerKinds[d.MediaType]
	if !known {
		return fmt.Errorf("media type %q is not one of %s", d.MediaType, strings.Join(slices.Sorted(maps.Keys(layerKinds)), ", "))
	}
	digest, err := d.digest()
	if err != nil {
		return err
	}
	blob, err := from.blob(d)
	if err != nil {
		return err
	}
	defer blob.Close()
	sum := &summed{r: blob, sum: sha256.New()}
	in, err := open(sum)
	if err != nil {
		return err
	}
	defer in.Close()
	if err := u.apply(tar.NewReader(&ratioLimited{r: in, in: sum})); err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, sum); err != nil {
		return err
	}
	if hex.EncodeToString(sum.sum.Sum(nil)) != digest {
		return errors.New("it does not match its digest")
	}
	return nil
}

// layerKinds are the media types of layers, and how each is read.
var layerKinds = map[string]func(io.Reader) (io.ReadCloser, error){
	"application/vnd.oci.image.layer.v1.tar":            plain,
	"application/vnd.oci.image.layer.v1.tar+gzip":       gunzip,
	"application/vnd.oci.image.layer.v1.tar+zstd":       unzstd,
	"application/vnd.docker.image.rootfs.diff.tar":      plain,
	"application/vnd.docker.image.rootfs.diff.tar.gzip": gunzip,
	"application/vnd.docker.image.rootfs.diff.tar.zstd": unzstd,
}

func plain(r io.Reader) (io.ReadCloser, error)  { return io.NopCloser(r), nil }
func gunzip(r io.Reader) (io.ReadCloser, error) { return gzip.NewReader(r) }

// maxWindow bounds what a zstd layer makes us remember: 128 MiB is what its
// --long option asks for, and nothing writes more unasked.
const maxWindow = 128 << 20

func unzstd(r io.Reader) (io.ReadCloser, error) {
	z, err := zstd.NewReader(r, zstd.WithDecoderMaxWindow(maxWindow), zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true))
	if err != nil {
		return nil, err
	}
	return z.IOReadCloser(), nil
}

type summed struct {
	r   io.Reader
	sum hash.Hash
	n   int64
}

func (s *summed) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	s.sum.Write(p[:n])
	s.n += int64(n)
	return n, err
}

type ratioLimited struct {
	r   io.Reader
	in  *summed
	out int64
}

func (l *ratioLimited) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	l.out += int64(n)
	if l.out > 1<<20 && l.out/maxRatio > l.in.n {
		return n, fmt.Errorf("it grows more than %d times", maxRatio)
	}
	return n, err
}

// apply writes the entries of a layer in their order.
func (u *unpacker) apply(in *tar.Reader) error {
	u.made = map[string]bool{}
	for {
		h, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if h.Typeflag == tar.TypeXGlobalHeader {
			continue // says something of the archive, and is no file
		}
		if u.files++; u.files > maxFiles {
			return fmt.Errorf("more than %d files", maxFiles)
		}
		name := path.Clean(strings.TrimPrefix(h.Name, "/"))
		if name == "." {
			continue
		}
		if !fs.ValidPath(name) {
			return fmt.Errorf("entry %q leads out of the image", h.Name)
		}
		if err := u.entry(name, h, in); err != nil {
			return fmt.Errorf("entry %q: %w", h.Name, err)
		}
	}
}

// Whiteouts say that a lower layer's file is gone.
const (
	whiteout = ".wh."
	opaque   = ".wh..wh..opq"
)

func (u *unpacker) entry(name string, h *tar.Header, in io.Reader) error {
	dir, base := path.Split(name)
	dir = path.Clean(dir)
	switch {
	case base == opaque:
		return u.empty(dir)
	case strings.HasPrefix(base, whiteout):
		return u.hide(path.Join(dir, strings.TrimPrefix(base, whiteout)))
	}
	for up := name; up != "." && !u.made[up]; up = path.Dir(up) {
		u.made[up] = true
	}
	if dir != "." {
		if err := u.root.MkdirAll(dir, 0o755); err != nil {
			return err
		}
	}
	// Neither set-user-id nor set-group-id: no_new_privs makes them void, and
	// outside of the container they must not lie about.
	mode := fs.FileMode(h.Mode & 0o777)
	if h.Typeflag == tar.TypeDir {
		if err := u.root.Mkdir(name, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		if h.Mode&0o1000 != 0 {
			mode |= fs.ModeSticky
		}
		return u.finish(name, mode, h)
	}
	if err := u.root.RemoveAll(name); err != nil {
		return err
	}
	switch h.Typeflag {
	case tar.TypeReg:
		return u.file(name, mode, h, in)
	case tar.TypeSymlink:
		if err := u.root.Symlink(h.Linkname, name); err != nil {
			return err
		}
		if u.chown {
			return u.root.Lchown(name, h.Uid, h.Gid)
		}
		return nil
	case tar.TypeLink:
		return u.root.Link(path.Clean(strings.TrimPrefix(h.Linkname, "/")), name)
	case tar.TypeChar, tar.TypeBlock, tar.TypeFifo:
		return nil // a container's devices are ours to give
	}
	return fmt.Errorf("kind %q is not known", h.Typeflag)
}

func (u *unpacker) file(name string, mode fs.FileMode, h *tar.Header, in io.Reader) error {
	if u.left -= h.Size; u.left < 0 {
		return fmt.Errorf("the image is larger than %d GiB", int64(maxImage)>>30)
	}
	if u.unasked += h.Size; u.unasked > 64<<20 {
		if err := u.room(h.Size); err != nil {
			return err
		}
		u.unasked = 0
	}
	f, err := u.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, in)
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return u.finish(name, mode, h)
}

func (u *unpacker) finish(name string, mode fs.FileMode, h *tar.Header) error {
	if u.chown {
		if err := u.root.Lchown(name, h.Uid, h.Gid); err != nil {
			return err
		}
	}
	return u.root.Chmod(name, mode)
}

// hide removes what lower layers have at a name.
func (u *unpacker) hide(name string) error {
	if !u.made[name] {
		return u.root.RemoveAll(name)
	}
	if info, err := u.root.Lstat(name); err != nil || !info.IsDir() {
		return err
	}
	return u.empty(name)
}

// empty removes what lower layers have put into a directory.
func (u *unpacker) empty(dir string) error {
	f, err := u.root.Open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	names, err := f.Readdirnames(-1)
	f.Close()
	if err != nil {
		return err
	}
	for _, n := range names {
		if err := u.hide(path.Join(dir, n)); err != nil {
			return err
		}
	}
	return nil
}
