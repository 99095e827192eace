package filetree

import (
	"archive/tar"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"slices"
	"testing"
	"time"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// transfer copies, and returns the archive's length.
func transfer(t testing.TB, p *Packer, u *Unpacker) int {
	t.Helper()
	var archive bytes.Buffer
	p.Name, u.Path = NameOf(p.Path), "."
	must(t, p.Pack(&archive))
	must(t, u.Unpack(bytes.NewReader(archive.Bytes())))
	return archive.Len()
}

func TestHolesCostNothing(t *testing.T) {
	const size, small = 1 << 40, 8 << 20
	root := tree(t, "db/data=head")
	f, err := root.OpenFile("db/data", os.O_WRONLY, 0)
	must(t, err)
	_, err = f.WriteAt([]byte("middle"), size/2)
	must(t, errors.Join(err, f.Truncate(size), f.Close()))
	p := &Packer{Root: root, Path: "db/data", Sparse: true}
	if total, err := p.Size(); total > small || err != nil {
		t.Fatalf("got the size %d, %v; want at most %d", total, err, small)
	}
	sent := transfer(t, p, &Unpacker{Root: root, MaxBytes: small})
	stored, _ := (&Packer{Root: root, Path: "data", Sparse: true}).Size()
	if same := SameContent(root, "data", "db/data"); sent > small || stored > small || !same {
		t.Errorf("got %d bytes sent, %d stored, equal: %t; want an equal file within %d", sent, stored, same, small)
	}
}

// sparseArchive has a file with one byte behind each extent.
func sparseArchive(size string, extents ...extent) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	w.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: "out"})
	w.WriteHeader(&tar.Header{Name: "out/db", Size: int64(17 * len(extents)), PAXRecords: map[string]string{sizeRecord: size}})
	for _, e := range extents {
		binary.Write(w, binary.BigEndian, e)
		io.WriteString(w, "x")
	}
	w.Close()
	return b.Bytes()
}

func TestBadHolesChangeNothing(t *testing.T) {
	var scattered []extent
	for i := range int64(20) {
		scattered = append(scattered, extent{i << 12, 1})
	}
	for _, extents := range [][]extent{{{-1, 1}}, {{100000, 1}}, {{5, 1}, {5, 1}}, {{0, 2}}, {{0, -1}}, scattered} {
		if got, err := unpackBeside(t, bytes.NewReader(sparseArchive("100000", extents...))); err == nil || got != untouched {
			t.Errorf("%v: got %.80q, %v; want a refusal and %s", extents, got, err, untouched)
		}
	}
}

func TestUnchangedInputsReplaceNoEdits(t *testing.T) {
	inputs, err := InputsOf(bytes.NewReader(archiveOf("code=old", "config=old", "link>code", "same=old")))
	must(t, err)
	job := tree(t, "code=old", "config=job", "link>code", "model=job", "same=old")
	transfer(t, &Packer{Root: tree(t, "upload=old")}, &Unpacker{Root: job, Inputs: inputs})
	laptop := tree(t, "code=new", "config=old", "link>same", "model=old", "same=old", "upload=new")
	u := &Unpacker{Root: laptop, KeepEdits: true}
	transfer(t, &Packer{Root: job, Inputs: ReadInputs(bytes.NewReader(inputs.Bytes(nil)))}, u)
	if got, want := list(laptop), "code=new config=job link>same model=job same=old upload=new"; got != want || len(u.Kept) != 3 {
		t.Errorf("got %s with %q kept; want %s with three", got, u.Kept, want)
	}
}

func TestNewerFilesStayWithoutMarks(t *testing.T) {
	job, laptop, past := tree(t, "code=old", "model=new"), tree(t, "code=new", "model=old"), time.Unix(1e9, 0)
	must(t, errors.Join(job.Chtimes("code", past, past), laptop.Chtimes("model", past, past)))
	transfer(t, &Packer{Root: job}, &Unpacker{Root: laptop, KeepEdits: true})
	if got, want := list(laptop), "code=new model=new"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAbsoluteLinksWithinTheFolder(t *testing.T) {
	job := tree(t, "ck/5/w=5", "ck/last>/job/ck/5", "ck/other>/jobs/ck/5")
	for from, want := range map[string]string{"ck": "ck/5/w=5 ck/last>5", "ck/last": "last/w=5", "ck/last/w": "w=5"} {
		to := tree(t)
		transfer(t, &Packer{Root: job, Path: from, Aliases: []string{"/job"}}, &Unpacker{Root: to, LocalLinks: true})
		if got := list(to); got != want {
			t.Errorf("%s: got %s, want %s", from, got, want)
		}
	}
}

func TestUploadOfLinksToBlobs(t *testing.T) {
	snapshot, err := tree(t, "blobs/1=#!w", "snapshot/model>../blobs/1", "snapshot/gone>../blobs/2").OpenRoot("snapshot")
	must(t, err)
	defer snapshot.Close()
	p, job := &Packer{Root: snapshot, FollowOutside: true, MarkPrograms: true}, tree(t)
	transfer(t, p, &Unpacker{Root: job})
	if got, want := list(job), "gone>../blobs/2 model=#!w"; got != want || !slices.Equal(p.Dangling, []string{"gone"}) {
		t.Fatalf("got %s with %q dangling; want %s with gone", got, p.Dangling, want)
	}
	if info, _ := job.Stat("model"); info.Mode()&0o100 == 0 {
		t.Errorf("got the mode %v, want an executable script", info.Mode())
	}
}

func TestNamesForWindows(t *testing.T) {
	to := tree(t)
	from := tree(t, "04:30/aux.txt=1", "04:30/end.=2", "04:30/auxiliary=3")
	transfer(t, &Packer{Root: from, Path: "04:30"}, &Unpacker{Root: to, Name: "04:30", WindowsNames: true})
	if got, want := list(to), "04%3A30/%61ux.txt=1 04%3A30/auxiliary=3 04%3A30/end%2E=2"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestUnionLosesNoNodesFile(t *testing.T) {
	nodes := []*os.Root{tree(t, "out/code=1", "out/d/log=a", "out/last>s0", "out/s0=0"), tree(t, "out/code=1", "out/d/log=b", "out/last>s1", "out/s1=1")}
	for from, want := range map[string]string{
		"out":       "out/code=1 out/d/log=a out/last>s0 out/node-b/d/log=b out/node-b/last>../s1 out/s0=0 out/s1=1",
		"out/.":     "code=1 d/log=a last>s0 node-b/d/log=b node-b/last>../s1 s0=0 s1=1",
		"out/code":  "code=1",
		"out/d/log": "",
	} {
		var joint bytes.Buffer
		var err error
		union, to := &Union{}, tree(t)
		for i, name := range []string{"a", "b"} {
			archive, _ := pack(nodes[i], from)
			read := func(_ Want, use func(io.Reader) error) error { return use(bytes.NewReader(archive)) }
			must(t, union.Add(Source{name, (&Packer{Root: nodes[i], Path: from, Name: NameOf(from)}).List, read}))
		}
		if err = union.Write(&joint, nil); err == nil {
			must(t, (&Unpacker{Root: to, Path: "."}).Unpack(&joint))
		}
		if got := list(to); got != want {
			t.Errorf("%s: got %q, %v; want %q", from, got, err, want)
		}
	}
}
