package part

import (
	"os"
	"syscall"

	"github.com/sluice-project/sluice/workload"
)

// StatDisk describes the file system of a directory, which it makes if need be.
func StatDisk(dir string) (workload.Disk, error) {
	var fs syscall.Statfs_t
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = syscall.Statfs(dir, &fs)
	}
	if err != nil {
		return workload.Disk{}, workload.Errorf(workload.Unavailable, "the server cannot use its disk: %v", err).Hint("sluice doctor")
	}
	bytes := workload.DiskOfBlocks(int64(fs.Bsize), fs.Blocks, fs.Bfree, fs.Bavail)
	return bytes.WithInodes(fs.Files, fs.Ffree), nil
}
