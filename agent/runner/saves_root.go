package runner

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload/pattern"
	"github.com/sluice-project/sluice/workload/training"
)

// The releases up to a1e2795 created a job's folder as root, and gave only its epochs to the account. An
// upgraded cluster goes on doing so, because its job files count on it and because those releases look
// nowhere else. Root now creates folders only inside its own, and outside the system's and the agent's.

// systemDirs are the folders in which a tenant's folder could change how the machine works.
var systemDirs = []string{"/bin", "/boot", "/dev", "/etc", "/lib", "/lib32", "/lib64", "/proc", "/root", "/run", "/sbin", "/sys", "/usr", "/var/spool"}

// agentDirs are the agent's own names in its data directory. Its other files have a dot in their names.
var agentDirs = []string{"code", "guest", "identity", "images", "lock", "miners", removedDir, "runs", "superseded"}

// accountDir matches a path in the folder that the agent keeps for one tenant and account.
var accountDir = pattern.New(`^` + savesDir + `/[^/]+\.\d{3,}(/|$)`)

// isFreeForJobs reports whether a path below the data directory is none of the agent's own.
func isFreeForJobs(dir string) bool {
	first, _, _ := strings.Cut(dir, "/")
	return !strings.Contains(first, ".") && !slices.Contains(agentDirs, first) && !accountDir.MatchString(dir)
}

// isRootOnly reports whether nobody but root can change a folder.
func isRootOnly(info fs.FileInfo) bool { return ownerOf(info) == 0 && info.Mode()&0o022 == 0 }

// newestEpoch returns the number of the account's newest epoch in a folder, or 0.
func (s *Saves) newestEpoch(dir string) (newest uint64) {
	entries, _ := os.ReadDir(dir) // A missing folder has no epoch.
	for _, e := range entries {
		if !training.IsEpochDir(e.Name()) {
			continue
		}
		if info, err := e.Info(); err == nil && info.IsDir() && ownerOf(info) == s.reach.UID {
			n, _ := strconv.ParseUint(strings.TrimPrefix(e.Name(), "epoch-"), 10, 64) // IsEpochDir has checked it.
			newest = max(newest, n)
		}
	}
	return newest
}

// newestRootEpoch is newestEpoch for a folder that only root can change, and 0 for any other.
func (s *Saves) newestRootEpoch(dir string) uint64 {
	if info, err := os.Stat(dir); err != nil || !isRootOnly(info) {
		return 0
	}
	return s.newestEpoch(dir)
}

// createInData creates a relative path as root below the data directory, and reports whether it could.
func createInData(data, dir string) bool {
	if !isFreeForJobs(dir) {
		return false
	}
	base, err := os.OpenFile(data, unix.O_PATH|unix.O_DIRECTORY, 0)
	if err != nil {
		return false
	}
	made, err := createAsRoot(base, dir)
	if err == nil {
		made.Close()
	}
	return err == nil
}

// openAsRoot creates the missing end of an absolute path as root. Where the account cannot reach the part
// that exists, it may get its epochs as doors.
func (s *Saves) openAsRoot() error {
	existing := s.Dir
	base, err := s.reach.Open(existing, unix.O_PATH|unix.O_DIRECTORY)
	for errors.Is(err, fs.ErrNotExist) && existing != "/" {
		existing = filepath.Dir(existing)
		base, err = s.reach.Open(existing, unix.O_PATH|unix.O_DIRECTORY)
	}
	if errors.Is(err, fs.ErrPermission) && s.mayBeDoor() {
		s.door, existing = s.Dir, "/"
		base, err = os.OpenFile(existing, unix.O_PATH|unix.O_DIRECTORY, 0)
	}
	if err != nil {
		return err
	}
	rest := strings.TrimPrefix(s.Dir, existing)
	target := filepath.Join(shim.RealPath(base), rest)
	if slices.ContainsFunc(systemDirs, func(dir string) bool { return shim.Below(target, dir) }) {
		base.Close()
		return fs.ErrPermission
	}
	s.Close()
	s.dir, err = createAsRoot(base, rest)
	s.rootOwned = err == nil
	return err
}

// mayBeDoor reports whether the folder lies in a temporary directory, and only root can replace it or one above it.
// A job has its own temporary directories, in which doors appear. Anywhere else a closed folder would stop it.
func (s *Saves) mayBeDoor() bool {
	if !shim.Below(s.Dir, "/tmp") && !shim.Below(s.Dir, "/var/tmp") {
		return false
	}
	for _, closed := range s.reach.Closed {
		if at, err := filepath.EvalSymlinks(closed); err == nil && shim.Below(s.Dir, at) {
			return false
		}
	}
	for dir := s.Dir; dir != "/"; dir = filepath.Dir(dir) {
		info, err := os.Lstat(dir)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil || !info.IsDir() || ownerOf(info) != 0 {
			return false
		}
		if !isRootOnly(info) && info.Mode()&fs.ModeSticky == 0 {
			return false
		}
	}
	return true
}

// createAsRoot creates and opens a path below a folder, which it closes. It follows no link, and enters
// no folder of another account.
func createAsRoot(dir *os.File, path string) (*os.File, error) {
	for part := range strings.FieldsFuncSeq(path, func(r rune) bool { return r == '/' }) {
		next, err := createIn(dir, part)
		dir.Close()
		if err != nil {
			return nil, err
		}
		dir = next
	}
	if info, err := dir.Stat(); err != nil || !isRootOnly(info) {
		dir.Close()
		return nil, fs.ErrPermission
	}
	return dir, nil
}

func createIn(parent *os.File, name string) (*os.File, error) {
	// The name of an epoch would take the place of a later attempt's folder.
	if info, err := parent.Stat(); err != nil || ownerOf(info) != 0 || training.IsEpochDir(name) || strings.HasSuffix(name, recordSuffix) {
		return nil, fs.ErrPermission
	}
	path := filepath.Join(shim.Via(parent), name)
	made := os.Mkdir(path, 0o755)
	if made != nil && !errors.Is(made, fs.ErrExist) {
		return nil, made
	}
	dir, err := os.OpenFile(path, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil || made != nil {
		return dir, err
	}
	// The account lists the folder, whatever the agent's umask is.
	if info, err := dir.Stat(); err != nil || ownerOf(info) != 0 || dir.Chmod(0o755) != nil {
		dir.Close()
		return nil, fs.ErrPermission
	}
	return dir, nil
}
