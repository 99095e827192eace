package filetree

import (
	"io/fs"
	"testing"
	"time"
)

func TestOtherNodesFilesFollowARenamedDirectory(t *testing.T) {
	renamedAt := time.Unix(100, 0)
	first, second := Version{Epoch: 2}, Version{Epoch: 2, Rank: 1}
	dir := func(name string, writer Version) Entry { return Entry{Name: name, Mode: fs.ModeDir, Version: writer} }
	file := func(name string, writer Version, size, modTime int64) Entry {
		return Entry{Name: name, Size: size, ModTime: modTime, Version: writer}
	}
	kept := func(size, modTime int64) Entry {
		e := file("tmp/shard", first, size, modTime)
		e.Deleted = true
		return e
	}
	shard := file("step/shard", first, 1, 1)
	for name, c := range map[string]struct {
		renamer List // The renaming node has these beside the new directory.
		want    string
	}{
		"the renamer has other files":           {List{file("step/index", first, 1, 1)}, "step/shard"},
		"it has a directory of that name":       {List{dir("step/shard", first)}, "step/shard"},
		"it wrote that name itself":             {List{shard}, ""},
		"it kept that file from before":         {List{shard, kept(1, 1)}, "step/shard"},
		"it rewrote the file with another size": {List{shard, kept(2, 1)}, ""},
		"it rewrote the file at another time":   {List{shard, kept(1, 2)}, ""},
	} {
		var u Union
		for _, entries := range []List{
			append(List{dir("step", first), Removal("tmp", "step", first, renamedAt)}, c.renamer...),
			{dir("tmp", second), file("tmp/shard", Version{Epoch: 2, Rank: 1}, 1, 1)},
		} {
			must(t, u.Add(Source{List: func() (List, error) { return entries, nil }}))
		}
		if got, renamed := u.NewName("tmp/shard"); got != c.want || renamed != (c.want != "") {
			t.Errorf("%s: got %q, %t, want %q", name, got, renamed, c.want)
		}
	}
}
