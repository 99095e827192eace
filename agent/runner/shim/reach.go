//go:build linux

package shim

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// Reach is the part of the host's files that a workload's account can access. Agent, shim and guard are
// root, and open every path for a workload through it: the kernel then checks access as it would for the
// workload, and the descriptor pins the result.
type Reach struct {
	// Switch says that the account is UID and GID, not the agent's own.
	Switch bool   `json:"switch,omitempty"`
	UID    uint32 `json:"uid,omitempty"`
	GID    uint32 `json:"gid,omitempty"`
	// Groups are the supplementary groups.
	Groups []uint32 `json:"groups,omitempty"`
	// Doors are paths that the agent gives to the workload, whatever the folders above them
	// allow. Only the agent can replace a door or a folder above it.
	Doors []string `json:"doors,omitempty"`
	// Closed lists the agent's own folders. The workload can enter them only through Doors.
	Closed []string `json:"closed,omitempty"`
}

// As runs f with the account's rights instead of root's, on the calling goroutine only. The thread takes
// all ids of the account, because FUSE does not go by the filesystem id alone.
func (r Reach) As(f func() error) error {
	if !r.Switch {
		return f()
	}
	runtime.LockOSThread()
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var had [2]unix.CapUserData
	uid, gid := os.Geteuid(), os.Getegid()
	groups, err := unix.Getgroups()
	// The thread keeps the capabilities that it needs to switch back, and does not use them meanwhile.
	if err = errors.Join(err, unix.Capget(&header, &had[0]), unix.Prctl(unix.PR_SET_KEEPCAPS, 1, 0, 0, 0)); err != nil {
		runtime.UnlockOSThread()
		return err
	}
	none := had
	none[0].Effective, none[1].Effective = 0, 0
	if err = errors.Join(become(int(r.UID), int(r.GID), r.AllGroups()), unix.Capset(&header, &none[0])); err == nil {
		err = f()
	}
	if lost := errors.Join(unix.Capset(&header, &had[0]), become(uid, gid, groups), unix.Prctl(unix.PR_SET_KEEPCAPS, 0, 0, 0, 0)); lost != nil {
		return errors.Join(err, lost) // The thread stays locked, and exits with its goroutine.
	}
	runtime.UnlockOSThread()
	return err
}

// AllGroups lists the primary group and the supplementary ones.
func (r Reach) AllGroups() []int {
	groups := []int{int(r.GID)}
	for _, id := range r.Groups {
		groups = append(groups, int(id))
	}
	return groups
}

// become changes the account of this thread. The calls of package syscall would change every thread.
func become(uid, gid int, groups []int) error {
	if err := unix.Setgroups(groups); err != nil {
		return fmt.Errorf("setgroups: %w", err)
	}
	if _, _, errno := unix.RawSyscall(unix.SYS_SETRESGID, uintptr(gid), uintptr(gid), uintptr(gid)); errno != 0 {
		return fmt.Errorf("setresgid: %w", errno)
	}
	if _, _, errno := unix.RawSyscall(unix.SYS_SETRESUID, uintptr(uid), uintptr(uid), uintptr(uid)); errno != 0 {
		return fmt.Errorf("setresuid: %w", errno)
	}
	return nil
}

// Open opens a path as the account would, with the flags of open(2).
func (r Reach) Open(path string, flags int) (*os.File, error) {
	f, err := r.open(filepath.Clean(path), flags)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return f, nil
}

func (r Reach) open(path string, flags int) (*os.File, error) {
	from, rest, door := unix.AT_FDCWD, path, r.door(path)
	if door != "" {
		fd, err := unix.Open(door, unix.O_PATH|unix.O_CLOEXEC, 0)
		if err != nil {
			return nil, err
		}
		if path == door {
			return os.NewFile(uintptr(fd), path), nil
		}
		defer unix.Close(fd)
		from, rest = fd, path[len(door)+1:]
	}
	var fd int
	err := r.As(func() (err error) {
		// Links such as /proc/self/fd/3 would lead to what this process has open.
		fd, err = unix.Openat2(from, rest, &unix.OpenHow{Flags: uint64(flags | unix.O_CLOEXEC), Resolve: unix.RESOLVE_NO_MAGICLINKS})
		if err == unix.ENOSYS { // Linux before 5.6 lacks this call.
			fd, err = unix.Openat(from, rest, flags|unix.O_CLOEXEC, 0)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	f := os.NewFile(uintptr(fd), path)
	// Links and .. may have led anywhere, so check the real path.
	at := RealPath(f)
	inside := func(dir string) bool { return Below(at, resolved(dir)) }
	if at == "" || (!slices.ContainsFunc(r.Doors, inside) && (door != "" || slices.ContainsFunc(r.Closed, inside))) {
		f.Close()
		return nil, unix.EACCES
	}
	return f, nil
}

// door returns the nearest door at or above a path, or "" if there is none.
func (r Reach) door(path string) (nearest string) {
	for _, door := range r.Doors {
		if door = filepath.Clean(door); Below(path, door) && len(door) > len(nearest) {
			nearest = door
		}
	}
	return nearest
}

// Via is a path to an open file that nobody can redirect.
func Via(f *os.File) string { return "/proc/self/fd/" + strconv.Itoa(int(f.Fd())) }

// RealPath returns the real path of an open file, or "" if the kernel does not report it.
func RealPath(f *os.File) string {
	at, _ := os.Readlink(Via(f))
	return at
}

// resolved returns a path without links. A missing path is returned unchanged.
func resolved(path string) string {
	if at, err := filepath.EvalSymlinks(path); err == nil {
		return at
	}
	return filepath.Clean(path)
}

// giveWork hands the run's work folder to the account. Root must create nothing there afterwards,
// as the account could replace the file with a link.
func (r Reach) giveWork(run string) error {
	if !r.Switch {
		return nil
	}
	err := os.Lchown(filepath.Join(run, "work"), int(r.UID), int(r.GID))
	if errors.Is(err, fs.ErrNotExist) { // A step uses the folder of its job.
		return nil
	}
	return err
}
