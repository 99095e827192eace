package runner

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/workload"
)

// disk describes the file system of the runs, in bytes. Files can run out before bytes do, so each
// file counts for at least perFile.
type disk struct {
	workload.Disk
	perFile int64
	device  uint64
}

// statDisk describes the file system of the runs. It returns the zero value if it cannot.
func (r *Runner) statDisk() disk {
	statfs, dir := r.config.Statfs, r.config.Root
	if statfs == nil {
		statfs = unix.Statfs
	}
	var fs unix.Statfs_t
	var st unix.Stat_t
	if statfs(dir, &fs) != nil || unix.Stat(dir, &st) != nil {
		return disk{}
	}
	bytes := workload.DiskOfBlocks(int64(fs.Bsize), fs.Blocks, fs.Bfree, fs.Bavail)
	return disk{Disk: bytes.WithInodes(fs.Files, fs.Ffree), perFile: bytes.BytesPerInode(fs.Files), device: st.Dev}
}

// urgentLack is what the disk lacks to its JobFloor once it is below its TrimFloor, and else 0.
func (d disk) urgentLack() int64 {
	if d.Free >= d.TrimFloor() {
		return 0
	}
	return d.JobFloor() - d.Free
}

// UrgentLack returns the bytes that must go so that the disk does not fill for all tenants.
func (r *Runner) UrgentLack() int64 { return r.statDisk().urgentLack() }

// usage returns the room that a directory takes in all, and the part below its subdirectories. It
// follows no link, stays on the disk, and passes over what it cannot read.
func (d disk) usage(path string) (all, below int64) { return d.usageAt(unix.AT_FDCWD, path, 0) }

// maxDepth bounds the directories that a measurement has open at once.
const maxDepth = 1000

func (d disk) usageAt(parent int, name string, depth int) (all, below int64) {
	fd, err := unix.Openat(parent, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return 0, 0
	}
	dir := os.NewFile(uintptr(fd), name)
	defer dir.Close()
	for err == nil {
		var names []string
		names, err = dir.Readdirnames(1024)
		for _, name := range names {
			var st unix.Stat_t
			if unix.Fstatat(fd, name, &st, unix.AT_SYMLINK_NOFOLLOW) != nil || st.Dev != d.device {
				continue
			}
			size := max(st.Blocks*512, d.perFile)
			if st.Mode&unix.S_IFMT != unix.S_IFDIR {
				all += size / max(int64(st.Nlink), 1) // Package managers link one file many times.
				continue
			}
			if depth < maxDepth {
				inside, _ := d.usageAt(fd, name, depth+1)
				size += inside
			}
			all += size
			below += size
		}
	}
	return all, below
}

// Disk describes the file system of the runs.
func (r *Runner) Disk() workload.Disk { return r.statDisk().Disk }

// shortage counts idle inputs as free, as they go first.
func (r *Runner) shortage() workload.DiskShortage {
	d, before := r.Disk(), r.FilesReport().Shortage.Pressure
	s := workload.DiskShortage{FetchNeeds: r.inputs.fetchNeeds()}
	if d.UnderPressure(before) {
		trimmed := d
		trimmed.Free += r.idleInputBytes()
		s.Pressure = trimmed.UnderPressure(before)
	}
	if s.Pressure || s.FetchNeeds > 0 {
		s.Disk = d
	}
	return s
}

// ShortageChanged reports whether the next Prune has news about a lack of room.
func (r *Runner) ShortageChanged() bool { return !r.shortage().SameNeeds(r.FilesReport().Shortage) }
