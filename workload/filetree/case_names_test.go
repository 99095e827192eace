package filetree

import (
	"maps"
	"os"
	"testing"
)

func TestNamesThatDifferInCaseStayApart(t *testing.T) {
	from := tree(t, "Out/x=1", "README.md=2", "latest>readme.md", "out/own>x", "out/x=3", "readme.md=4")
	to := tree(t)
	u := &Unpacker{Root: to, Path: ".", IgnoresCase: true, LocalLinks: true}
	transfer(t, &Packer{Root: from, Path: "."}, u)
	want := "Out/x=1 README.md=2 latest>readme.case-2.md out.case-2/own>x out.case-2/x=3 readme.case-2.md=4"
	if got := list(to); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if want := map[string]string{"out.case-2": "out", "readme.case-2.md": "readme.md"}; !maps.Equal(u.Numbered, want) {
		t.Errorf("got the new names %v, want %v", u.Numbered, want)
	}
}

func TestAChangedFileDoesNotReplaceItsUnchangedNamesake(t *testing.T) {
	from := tree(t, "A=1", "a=2")
	to := tree(t)
	transfer(t, &Packer{Root: from, Path: "."}, &Unpacker{Root: to, Path: ".", IgnoresCase: true})
	must(t, from.WriteFile("a", []byte("changed"), 0o644))
	packer := &Packer{Root: from, Path: ".", Name: "."}
	files, err := packer.List()
	must(t, err)
	u := &Unpacker{Root: to, Path: ".", IgnoresCase: true}
	packer.Have = u.Compare(files)
	transfer(t, packer, u)
	if got, want := list(to), "A=1 a.case-2=changed"; got != want || u.Reused() != 1 {
		t.Errorf("got %s with %d bytes reused, want %s with 1", got, u.Reused(), want)
	}
}

func TestALinkBesideNumberedNamesKeepsAnUnaffectedTarget(t *testing.T) {
	from := tree(t, "A=1", "a=2", "b=3", "near>./b", "out/X=4", "out/up>../a", "out/x=5")
	to := tree(t)
	transfer(t, &Packer{Root: from, Path: "."}, &Unpacker{Root: to, IgnoresCase: true, LocalLinks: true})
	if got, want := list(to), "A=1 a.case-2=2 b=3 near>./b out/X=4 out/up>../a.case-2 out/x.case-2=5"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestIgnoresCaseAsksTheFolderAndLeavesNoTrace(t *testing.T) {
	root := tree(t, "README=1")
	_, err := root.Lstat("readme")
	if got, want := IgnoresCase(root), err == nil; got != want {
		t.Errorf("got %t, want %t", got, want)
	}
	if entries, err := os.ReadDir(root.Name()); err != nil || len(entries) != 1 {
		t.Errorf("got %v, %v, want only README", entries, err)
	}
}
