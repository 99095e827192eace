package place

import (
	"strings"
	"syscall"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAFolderListsOneLevelAndDropsEmptiedDirectories(t *testing.T) {
	f := newFolder(t.TempDir())
	walk := func(f folder, dir string) (map[string]int64, error) {
		sizes := map[string]int64{}
		return sizes, f.Walk(t.Context(), dir, func(name string, size int64) { sizes[name] = size })
	}
	expectWalk := func(dir string, want map[string]int64) {
		t.Helper()
		got, err := walk(f, dir)
		expect.NoError(t, err)
		expect.Equal(t, "entries of "+dir, got, want)
	}
	for _, name := range []string{"data/index", "data/set/1/piece"} {
		expect.NoError(t, f.Write(t.Context(), name, strings.NewReader("abc")))
	}
	expectWalk("data/", map[string]int64{"data/index": 3, "data/set/": 0})
	expect.NoError(t, f.Remove(t.Context(), "data/set/1/piece"))
	expectWalk("data/", map[string]int64{"data/index": 3})
	expectWalk("data/set/", map[string]int64{})

	unmounted := newFolder(f.path("unmounted"))
	_, err := walk(unmounted, "data/")
	expect.Equal(t, "a walk of a missing folder", workload.KindOf(err), workload.NotFound)
	expect.Equal(t, "a write into it", workload.KindOf(unmounted.Write(t.Context(), "data/piece", strings.NewReader("x"))), workload.NotFound)
	_, known := unmounted.Disk()
	expect.Equal(t, "it has a disk", known, false)
	if disk, known := f.Disk(); !known || disk.Size <= 0 {
		t.Errorf("got the disk %+v, known: %t, want one with a size", disk, known)
	}
}

func TestAFoldersFaultHasItsNextStep(t *testing.T) {
	for _, c := range []struct {
		group string
		cause error
		want  string
	}{
		{"", syscall.EROFS, "ReadWritePaths=-/backup"},
		{"", syscall.EACCES, "everywhere, set SLUICE_BACKUP_GROUP=GROUP beside SLUICE_BACKUP_TO, restart the servers, and run chgrp -R GROUP /backup/"},
		{"my staff", syscall.EACCES, "everywhere, restart the servers, and run chgrp -R 'my staff' /backup/"},
	} {
		if got := workload.NextOf(folder{dir: "/backup", group: c.group}.explainError(c.cause)); !strings.Contains(got, c.want) {
			t.Errorf("%v with the group %q: got %q, want %q", c.cause, c.group, got, c.want)
		}
	}
}
