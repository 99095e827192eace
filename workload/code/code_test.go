package code

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAFolderComesBackAsItWasPacked(t *testing.T) {
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, "tools"), 0o700))
	must(t, os.WriteFile(filepath.Join(dir, "tools/go ü.sh"), []byte("echo"), 0o700))
	must(t, os.Symlink("/datasets/c4", filepath.Join(dir, "data")))
	pack := func() []byte {
		var files []File
		for _, name := range []string{"data", "tools/go ü.sh"} {
			info, err := os.Lstat(filepath.Join(dir, name))
			must(t, err)
			files = append(files, File{name, info})
		}
		var archive bytes.Buffer
		must(t, Pack(&archive, dir, files))
		return archive.Bytes()
	}
	first := pack()
	must(t, os.Chtimes(filepath.Join(dir, "tools/go ü.sh"), time.Unix(1, 0), time.Unix(1, 0)))
	if second := pack(); !bytes.Equal(first, second) {
		t.Errorf("a new modification time gave the archive %x, want %x", second, first)
	}

	out := filepath.Join(t.TempDir(), "code")
	must(t, Unpack(bytes.NewReader(first), out, -1, -1))
	if got, _ := os.Readlink(filepath.Join(out, "data")); got != "/datasets/c4" {
		t.Errorf("link = %q, want /datasets/c4", got)
	}
	info, err := os.Stat(filepath.Join(out, "tools/go ü.sh"))
	must(t, err)
	if info.Size() != 4 || info.Mode()&0o100 == 0 {
		t.Errorf("script has %d bytes and mode %v, want 4 and executable", info.Size(), info.Mode())
	}
}

// archiveOf writes headers without contents.
func archiveOf(t testing.TB, headers ...tar.Header) []byte {
	var b bytes.Buffer
	zipped := gzip.NewWriter(&b)
	archive := tar.NewWriter(zipped)
	for _, h := range headers {
		must(t, archive.WriteHeader(&h))
	}
	must(t, zipped.Close())
	return b.Bytes()
}

// unpackAlone unpacks an archive, and fails the test if anything appears beside its folder.
func unpackAlone(t *testing.T, archive []byte) error {
	parent := t.TempDir()
	err := Unpack(bytes.NewReader(archive), filepath.Join(parent, "code"), -1, -1)
	if entries, _ := os.ReadDir(parent); len(entries) != 1 {
		t.Errorf("the parent folder holds %v, want code alone", entries)
	}
	return err
}

func TestUnpackRefusesWhatPackNeverWrites(t *testing.T) {
	for name, headers := range map[string][]tar.Header{
		"parent":         {{Name: "../x"}},
		"through a link": {{Name: "up", Typeflag: tar.TypeSymlink, Linkname: ".."}, {Name: "up/x"}},
		"over a link":    {{Name: "x", Typeflag: tar.TypeSymlink, Linkname: "../x"}, {Name: "x"}},
		"pipe":           {{Name: "x", Typeflag: tar.TypeFifo}},
		"hard link":      {{Name: "x"}, {Name: "y", Typeflag: tar.TypeLink, Linkname: "x"}},
		"large":          {{Name: "x", Size: MaxBytes + 1}},
		"deep":           {{Name: strings.Repeat("a/", MaxFiles) + "x"}},
	} {
		if err := unpackAlone(t, archiveOf(t, headers...)); err == nil || workload.KindOf(err) != workload.Invalid {
			t.Errorf("%s: error = %v, want one of kind Invalid", name, err)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	f.Add("a", "..", "a/b")
	f.Add("a/b", "../..", "a/b/c")
	f.Fuzz(func(t *testing.T, link, target, file string) {
		headers := []tar.Header{{Name: link, Typeflag: tar.TypeSymlink, Linkname: target}, {Name: file}}
		for _, h := range headers {
			if tar.NewWriter(io.Discard).WriteHeader(&h) != nil {
				return
			}
		}
		_ = unpackAlone(t, archiveOf(t, headers...))
	})
}

func chunks(all ...string) func() ([]byte, error) {
	return func() ([]byte, error) {
		if len(all) == 0 {
			return nil, io.EOF
		}
		chunk := all[0]
		all = all[1:]
		return []byte(chunk), nil
	}
}

func TestAFolderKeepsWholeArchivesWhileTheyAreUsed(t *testing.T) {
	const abc = "sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
	folder := Folder(t.TempDir())
	if _, err := folder.Save(chunks("ab"), abc); err == nil || len(folder.List()) != 0 {
		t.Errorf("a cut archive gave error %v and %d files, want an error and none", err, len(folder.List()))
	}
	if got, err := folder.Save(chunks("ab", "c"), ""); got != abc || err != nil {
		t.Fatalf("Save = %q, %v, want %q", got, err, abc)
	}
	old := time.Now().Add(-Retention - time.Minute)
	for _, used := range []bool{true, false} {
		must(t, os.Chtimes(folder.Path(abc), old, old))
		if used {
			folder.Touch(abc)
		}
		folder.Prune()
		if kept := folder.Touch(abc); kept != used {
			t.Errorf("kept = %v, want %v", kept, used)
		}
	}
}
