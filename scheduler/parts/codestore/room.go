package codestore

import (
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
)

// smallArchive is the size that always passes. It is far less than a job's log, and people can still run a script on a full disk.
const smallArchive = 1 << 20

// guardedFolder refuses an archive before a node on the same disk would remove files for it.
type guardedFolder struct {
	folder   code.Folder
	statDisk func(dir string) (workload.Disk, error)
}

func (g guardedFolder) Save(next func() ([]byte, error), want string) (string, error) {
	size := 0
	return g.folder.Save(func() ([]byte, error) {
		chunk, err := next()
		size += len(chunk)
		if err == nil && size > smallArchive {
			err = g.checkRoom(int64(len(chunk)))
		}
		return chunk, err
	}, want)
}

func (g guardedFolder) checkRoom(bytes int64) error {
	d, err := g.statDisk(string(g.folder))
	if err != nil || d.Free-bytes >= d.PressureFloor() {
		return err
	}
	return workload.Errorf(workload.Exhausted, "a server has no room for the code, as it keeps %s of its disk free for jobs and the log",
		workload.FormatBytes(d.PressureFloor())).Hint("list data and weights in .gitignore, or have an admin free that disk")
}
