package codestore

import (
	"bytes"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
)

func TestSnapshotsLeaveTheNodesReserve(t *testing.T) {
	for name, tt := range map[string]struct {
		freeGiB     int64
		size, files int
	}{
		"beside a full store": {70, 2 << 20, 1},
		"near the reserve":    {55, 2 << 20, 0},
		"a small script":      {55, 1000, 1},
	} {
		statDisk := func(string) (workload.Disk, error) { return workload.Disk{Size: 1 << 40, Free: tt.freeGiB << 30}, nil }
		folder := code.Folder(t.TempDir())
		_, err := guardedFolder{folder, statDisk}.Save(chunksOf(bytes.NewReader(make([]byte, tt.size))), "")
		expect.Equal(t, name+": refused", workload.KindOf(err) == workload.Exhausted, tt.files == 0)
		expect.Equal(t, name+": files", len(folder.List()), tt.files)
	}
}
