package filetree

import (
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestAHalfWrittenFileReplacesNoWholeOne(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only nodes see a file's writers")
	}
	synctest.Test(t, testHalfWrittenFiles) // Its clock stands still, so a closed file stays recent.
}

func testHalfWrittenFiles(t *testing.T) {
	long := strings.Repeat("row,", 100)
	cases := map[string]struct {
		ours, theirs string
		open, spared bool
	}{
		"an open file is rewritten":       {"whole", "new", true, true},
		"the rewrite is longer already":   {"whole", "new rows", true, true},
		"the rewrite has the same rows":   {"1 2 3", "1 2", true, true},
		"an open file grows":              {"1 2", "1 2 3", true, false},
		"a shell rewrites a file":         {long, "other", false, true},
		"a shell has almost rewritten it": {long + "end", long, false, true},
		"a whole version was just closed": {"step 100", "step 99", false, false},
	}
	for what, c := range cases {
		for _, name := range []string{"last.pt", "predictions.csv", "rows.jsonl", "train.log", "stdout"} {
			from, to := tree(t, name+"="+c.theirs), tree(t, name+"="+c.ours)
			must(t, from.Chtimes(name, time.Now(), time.Now()))
			if c.open {
				f, err := from.OpenFile(name, os.O_WRONLY, 0)
				must(t, err)
				t.Cleanup(func() { f.Close() })
			}
			want, spared := name+"="+c.theirs, []string(nil)
			if c.spared {
				want, spared = name+"="+c.ours, []string{name}
			}
			if u := copyAgain(t, from, ".", to); list(to) != want || !slices.Equal(u.Spared, spared) {
				t.Errorf("%s: got %.40q, sparing %v; want %.40q, sparing %v", what, list(to), u.Spared, want, spared)
			}
		}
	}
}

func TestALogOfTextIsNeverHalfWritten(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only nodes see a file's writers")
	}
	for name, c := range map[string]struct {
		content     string
		grows, open bool
	}{
		"a log":                 {"step 1\n", true, false},
		"text that is no log":   {"step 1\n", false, true},
		"a file without a line": {"step 1", true, true},
		"a binary file":         {"step\x001\n", true, true},
	} {
		from := tree(t, "out="+c.content)
		f, err := from.OpenFile("out", os.O_WRONLY, 0)
		must(t, err)
		u := &Unpacker{Root: tree(t)}
		transfer(t, &Packer{Root: from, Path: ".", MarkUnfinished: true, IsLog: func(fs.FileInfo) bool { return c.grows }}, u)
		must(t, f.Close())
		if got := len(u.Open) > 0; got != c.open {
			t.Errorf("%s: got the unfinished files %q, want some: %t", name, u.Open, c.open)
		}
	}
}

func TestANewRunsShortFileReplacesThatOfAnEarlierRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		started := time.Now().Add(-time.Hour)
		for copiedAfter, want := range map[time.Duration][]string{-time.Minute: nil, time.Minute: {"log"}} {
			from, to := tree(t, "log=new"), tree(t, "log="+strings.Repeat("row,", 100))
			must(t, from.Chtimes("log", time.Now(), time.Now()))
			must(t, to.Chtimes("log", started.Add(copiedAfter), started.Add(copiedAfter)))
			u := &Unpacker{Root: to}
			transfer(t, &Packer{Root: from, Path: ".", MarkUnfinished: true, RunStarted: started}, u)
			if !slices.Equal(u.Spared, want) {
				t.Errorf("a copy from %s after the start: got %q spared, want %q", copiedAfter, u.Spared, want)
			}
		}
	})
}
