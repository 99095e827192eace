package oci

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/test/expect"
)

func importLayers(l *scribe, layers ...map[string]any) (Store, Image) {
	l.t.Helper()
	digest := l.image(layers...)
	s := Store{Dir: l.t.TempDir()}
	if _, err := s.Import(l.dir); err != nil {
		l.t.Fatal(err)
	}
	return s, mustOpen(l.t, s, "x@sha256:"+digest)
}

func mustOpen(t testing.TB, s Store, ref string) Image {
	t.Helper()
	image, err := s.Open(ref)
	if err != nil {
		t.Fatal(err)
	}
	return image
}

// Python recompiles a module whose time differs from that in its .pyc file.
func TestFilesKeepTheirTimes(t *testing.T) {
	built := time.Unix(1_750_000_000, 0)
	entries := []tar.Header{
		{Name: "lib", Typeflag: tar.TypeDir, Mode: 0o755, ModTime: built},
		{Name: "lib/a.py", ModTime: built.Add(time.Hour)},
		{Name: "lib/reproducible.py", ModTime: time.Unix(0, 0)},
		{Name: "lib/link", Typeflag: tar.TypeSymlink, Linkname: "a.py", ModTime: built},
		{Name: "lib/caf\xe9", ModTime: built, Format: tar.FormatGNU},
	}
	l := newLayout(t)
	_, image := importLayers(l, l.layer(true, entries...), l.layer(true, tar.Header{Name: "lib/later"}))
	for _, h := range entries {
		info, err := os.Lstat(filepath.Join(image.Root, h.Name))
		if err != nil {
			t.Fatal(err)
		}
		if !info.ModTime().Equal(h.ModTime) {
			t.Errorf("%s: got time %v, want %v", h.Name, info.ModTime(), h.ModTime)
		}
	}
}

// Valid images write through absolute links, such as /var/run and /usr/local/cuda.
func TestLinksResolveInsideTheImage(t *testing.T) {
	outside := t.TempDir()
	if err := os.WriteFile(filepath.Join(outside, "kept"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, target := range []string{outside, strings.Repeat("../", 20) + outside} {
		l := newLayout(t)
		_, image := importLayers(l, l.layer(true, tar.Header{Name: "out", Typeflag: tar.TypeSymlink, Linkname: target}),
			l.layer(true, tar.Header{Name: "out/x"}, tar.Header{Name: "out/.wh.kept"}, tar.Header{Name: "out/.wh..wh..opq"}))
		if _, err := os.Stat(filepath.Join(image.Root, outside, "x")); err != nil {
			t.Errorf("link to %s: got %v, want the file in the image", target, err)
		}
		if got, _ := os.ReadDir(outside); len(got) != 1 || got[0].Name() != "kept" {
			t.Errorf("link to %s: got %v on the node, want only kept", target, got)
		}
	}
}

func TestAFolderReplacesAFile(t *testing.T) {
	l := newLayout(t)
	_, image := importLayers(l, l.layer(true, tar.Header{Name: "a"}),
		l.layer(true, tar.Header{Name: "a", Typeflag: tar.TypeDir, Mode: 0o755}, tar.Header{Name: "a/b"}))
	if got, err := os.ReadFile(filepath.Join(image.Root, "a/b")); string(got) != "a/b" {
		t.Errorf("got %q, %v, want a/b", got, err)
	}
}

func TestExtendedAttributesAreDropped(t *testing.T) {
	for _, name := range []string{"trusted.overlay.redirect", "user.note"} {
		l := newLayout(t)
		_, image := importLayers(l, l.layer(true, tar.Header{Name: "a", PAXRecords: map[string]string{"SCHILY.xattr." + name: "/x"}}))
		if n, err := unix.Getxattr(filepath.Join(image.Root, "a"), name, nil); err == nil {
			t.Errorf("%s: got %d bytes, want no such attribute", name, n)
		}
	}
}

// zeros returns a layer with one file of zeros. It repeats one gzip member, so that gigabytes take no time.
func (l *scribe) zeros(mib int) map[string]any {
	member := func(data []byte) []byte {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		w.Write(data)
		w.Close()
		return packed.Bytes()
	}
	var header bytes.Buffer
	tar.NewWriter(&header).WriteHeader(&tar.Header{Name: "lastlog", Typeflag: tar.TypeReg, Size: int64(mib) << 20, Mode: 0o644})
	body := bytes.Repeat(member(make([]byte, 1<<20)), mib)
	return l.blob("application/vnd.oci.image.layer.v1.tar+gzip", append(member(header.Bytes()), body...))
}

func TestZerosPassUnlessTheyAreABomb(t *testing.T) {
	l := newLayout(t)
	importLayers(l, l.zeros(3)) // useradd -u 10001 writes as much.
	l.image(l.zeros(2 << 10))
	if _, err := (Store{Dir: t.TempDir()}).Import(l.dir); err == nil || !strings.Contains(err.Error(), "unpacks to more than") {
		t.Errorf("2 GiB of zeros: got %v, want a refusal for the size", err)
	}
}

func TestHeadersCountAgainstTheLimit(t *testing.T) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for range 100 {
		w.WriteHeader(&tar.Header{Typeflag: tar.TypeXGlobalHeader, PAXRecords: map[string]string{"comment": "x"}})
	}
	w.Close()
	u := &unpacker{root: t.TempDir(), limit: int64(archive.Len() / 2)}
	if err := u.apply(&archive); err == nil || !strings.Contains(err.Error(), "unpacks to more than") {
		t.Errorf("got %v, want a refusal for the size", err)
	}
}

func TestAnImageMayUnpackToAMultipleOfItsDownload(t *testing.T) {
	for want, layers := range map[int64][]descriptor{
		zerosAllowance + 3*maxRatio: {{Size: 1}, {Size: -5}, {Size: 2}},
		maxImage:                    {{Size: math.MaxInt64}, {Size: 1}},
	} {
		expect.Equal(t, "the limit", newUnpacker("", layers, nil).limit, want)
	}
}

func TestEntriesAddUpToTheLimitsOfBytesAndFiles(t *testing.T) {
	u := &unpacker{limit: 10, files: maxFiles - 4}
	var got []bool
	for _, size := range []int64{6, 5, 4, 0, 0} {
		got = append(got, u.check(&tar.Header{Name: "a", Size: size}) == nil)
	}
	expect.Equal(t, "the entries that pass", got, []bool{true, false, true, true, false})
}

func TestTheDiskIsAskedForRoomAfterEach64MiB(t *testing.T) {
	const mib = 1 << 20
	var asked []int64
	u := newUnpacker("", nil, func(need int64) error {
		asked = append(asked, need)
		return nil
	})
	for _, size := range []int64{60 * mib, 4 * mib, 1, 2, 70 * mib} {
		expect.NoError(t, u.check(&tar.Header{Name: "a", Size: size}))
	}
	expect.Equal(t, "the sizes that were asked for", asked, []int64{1, 70 * mib})
}

func TestOnlyRootKeepsAFilesOwnerAndASparseFileIsFilled(t *testing.T) {
	sparse := &tar.Header{Typeflag: tar.TypeGNUSparse, Name: "/a", Uid: 7, Gid: 8, Mode: 0o4755}
	expect.Equal(t, "as root", sanitize(sparse, false), &tar.Header{Typeflag: tar.TypeReg, Name: "a", Uid: 7, Gid: 8, Mode: 0o755})
	expect.Equal(t, "as a user", sanitize(sparse, true), &tar.Header{Typeflag: tar.TypeReg, Name: "a", Mode: 0o755})
}

func TestALayerChangesTheOwnerOfItsFilesButNotTheTopFolder(t *testing.T) {
	l := newLayout(t)
	_, image := importLayers(l, l.layer(true, tar.Header{Name: "./", Typeflag: tar.TypeDir, Mode: 0o777}, tar.Header{Name: "a", Uid: 7}))
	var top, file syscall.Stat_t
	expect.NoError(t, errors.Join(syscall.Stat(image.Root, &top), syscall.Stat(filepath.Join(image.Root, "a"), &file)))
	expect.Equal(t, "others may write into the top folder", top.Mode&0o002 != 0, false)
	expect.Equal(t, "the owner, which only root can change", int(file.Uid), cmp.Or(os.Geteuid(), 7))
}
