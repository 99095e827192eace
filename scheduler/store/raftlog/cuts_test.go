package raftlog

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/sluice-project/sluice/test/wait"
)

// Each cut of the end leaves a file and is counted. Dropping the head is no cut.
func TestCutsAreCounted(t *testing.T) {
	dir := t.TempDir()
	disk, err := openDisk(dir, 64<<10, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	for i := uint64(1); i < 7; i += 2 {
		if err := disk.StoreLogs([]*raft.Log{{Index: i, Term: 1}, {Index: i + 1, Term: 1}, {Index: i + 2, Term: 1}}); err != nil {
			t.Fatal(err)
		}
		if err := disk.DeleteRange(i+2, i+2); err != nil {
			t.Fatal(err)
		}
	}
	files, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err := disk.DeleteRange(1, 3); err != nil || disk.cuts.Load() != 3 || len(files) != 4 {
		t.Errorf("%d cuts, %d files, %v", disk.cuts.Load(), len(files), err)
	}
}

func TestCutsCauseASnapshot(t *testing.T) {
	g := newGroup(t)
	m := g.start("s1", func(c *Config) { c.Bootstrap, c.segmentSize = true, 4<<10 })
	g.waitLeader(m)
	for n := range uint64(3 * cutsTrailing) {
		g.must(m, n)
	}
	usual, files := m.raft.ReloadableConfig(), func() int {
		all, _ := os.ReadDir(filepath.Join(m.conf.Dir, "log"))
		return len(all)
	}
	before := files()
	m.disk.cuts.Store(maxCuts)
	wait.Until(g.t, "old files go, and the usual settings return", func() bool { return files() < before && m.raft.ReloadableConfig() == usual })
}
