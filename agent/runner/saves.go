package runner

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// Saves is the open folder of a job's checkpoints, with a folder for each epoch in it. Beside each
// epoch a hidden file names the job that it belongs to.
type Saves struct {
	Dir string

	// door is the agent's folder that contains Dir. It is empty if the account can reach Dir by itself.
	door  string
	reach shim.Reach
	dir   *os.File
	job   string // This is the content of the hidden files.
	owner uint32 // The account's new files get this owner; a file server may map it to another.
	// rootOwned is set if root owns the folder, and the account only its epochs. saves_root.go explains why.
	rootOwned bool
}

// savesDir holds the checkpoints of jobs that name a relative path, below Config.Data.
const savesDir = "checkpoints"

// OpenSaves opens the folder that a job names, and makes it as the job's account. A relative path
// lies in a folder that the agent keeps for this tenant and account. With asRoot, root creates the
// folder where the first releases did.
func (r *Runner) OpenSaves(spec Spec, dir string, tenant workload.TenantName, job workload.JobID, asRoot bool) (*Saves, error) {
	account, err := r.accountOf(spec)
	if err != nil {
		return nil, err
	}
	s := &Saves{Dir: filepath.Clean(dir), reach: account.Reach, job: fmt.Sprintf("%s %d\n", tenant, job), owner: account.UID}
	if !filepath.IsAbs(dir) {
		s.Dir = filepath.Join(r.config.Data, dir)
	}
	if s.reach.Switch {
		s.reach.Closed = r.config.Hide
		if filepath.IsLocal(dir) {
			err = s.chooseDir(r.config.Data, filepath.Clean(dir), tenant, asRoot)
		}
	}
	if err == nil {
		err = s.open()
	}
	if asRoot && s.reach.Switch && filepath.IsAbs(dir) && errors.Is(err, fs.ErrPermission) {
		err = s.openAsRoot()
	}
	if err != nil {
		s.Close()
		if errors.Is(err, fs.ErrPermission) && s.reach.Switch {
			return nil, workload.Errorf(workload.Denied, "checkpoint.dir: account %d of tenant %s may not write %s; choose a writable folder, or grant the account write access",
				account.UID, tenant, s.Dir)
		}
		return nil, fmt.Errorf("checkpoint.dir: %s: %w", s.Dir, err)
	}
	return s, nil
}

// chooseDir chooses the folder for a relative path: the one with the account's newest epoch, if there is any.
func (s *Saves) chooseDir(data, dir string, tenant workload.TenantName, asRoot bool) error {
	door := filepath.Join(data, savesDir, fmt.Sprintf("%s.%d", tenant, s.reach.UID))
	private := filepath.Join(door, strings.TrimPrefix(dir, savesDir+"/"))
	var newest uint64
	if ownedByRoot(data, dir) {
		newest = s.newestRootEpoch(s.Dir)
	}
	newestPrivate := s.newestEpoch(private)
	s.rootOwned = newest > newestPrivate || (asRoot && newestPrivate == 0 && createInData(data, dir))
	if s.rootOwned {
		s.door = s.Dir
	} else {
		s.door, s.Dir = door, private
		if err := os.MkdirAll(filepath.Dir(s.door), 0o711); err != nil {
			return err
		}
		if err := os.Mkdir(s.door, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		if err := os.Lchown(s.door, int(s.reach.UID), int(s.reach.GID)); err != nil {
			return err
		}
	}
	s.reach.Doors = []string{s.door}
	return nil
}

// ownedByRoot reports whether root owns every component of a path below a folder.
func ownedByRoot(from, path string) bool {
	for part := range strings.SplitSeq(path, "/") {
		from = filepath.Join(from, part)
		if info, err := os.Lstat(from); err != nil || ownerOf(info) != 0 {
			return false
		}
	}
	return true
}

func (s *Saves) open() error {
	strangers, err := s.createPath()
	if err != nil {
		return err
	}
	if s.dir, err = s.reach.Open(s.Dir, unix.O_PATH|unix.O_DIRECTORY); err != nil {
		return err
	}
	s.rootOwned = s.rootOwned || (s.reach.Switch && s.newestRootEpoch(shim.Via(s.dir)) > 0)
	if s.rootOwned {
		return nil
	}
	err = s.reach.As(func() error {
		probe, err := os.CreateTemp(shim.Via(s.dir), ".owner-")
		if err != nil {
			return err
		}
		info, err := probe.Stat()
		if err == nil {
			s.owner = ownerOf(info)
		}
		return errors.Join(err, probe.Close(), os.Remove(probe.Name()))
	})
	for _, stranger := range strangers {
		if err == nil && stranger.owner != s.owner {
			err = fmt.Errorf("%s belongs to account %d, and is in a place where anybody could have created it; name another folder", stranger.path, stranger.owner)
		}
	}
	return err
}

type ownedPath struct {
	path  string
	owner uint32
}

// createPath creates the missing folders of the path as the account. It returns the components that anybody
// could have created, because their owner could swap the checkpoints below them.
func (s *Saves) createPath() (strangers []ownedPath, err error) {
	at, shown := "/", "/"
	if s.door != "" {
		door, err := s.reach.Open(s.door, unix.O_PATH)
		if err != nil {
			return nil, err
		}
		defer door.Close()
		at, shown = shim.Via(door), s.door
	}
	err = s.reach.As(func() error {
		for part := range strings.FieldsFuncSeq(s.Dir[len(shown):], func(r rune) bool { return r == '/' }) {
			parent, err := os.Stat(at)
			if err != nil {
				return err
			}
			at, shown = filepath.Join(at, part), filepath.Join(shown, part)
			made := os.Mkdir(at, s.modeIn(parent))
			info, err := os.Lstat(at)
			if err != nil {
				return errors.Join(made, err)
			}
			if s.reach.Switch && parent.Mode()&0o002 != 0 && ownerOf(info) != 0 && groupOf(info) != s.reach.GID {
				strangers = append(strangers, ownedPath{shown, ownerOf(info)})
			}
		}
		return nil
	})
	return strangers, err
}

// modeIn returns the mode of a new folder: closed to others, unless it inherits its parent's group.
func (s *Saves) modeIn(parent fs.FileInfo) fs.FileMode {
	switch {
	case !s.reach.Switch:
		return 0o755 // All jobs run as this account.
	case parent.Mode()&fs.ModeSetgid != 0:
		return 0o750
	}
	return 0o700
}

const recordSuffix = ".job"

func (s *Saves) record(epoch string) string {
	return filepath.Join(shim.Via(s.dir), "."+epoch+recordSuffix)
}

// Read runs f as the account, with a path to the folder and the epochs in it that are this job's.
func (s *Saves) Read(f func(dir string, epochs []string)) error {
	return s.reach.As(func() error {
		entries, err := os.ReadDir(shim.Via(s.dir))
		var epochs []string
		for _, e := range entries {
			if training.IsEpochDir(e.Name()) && s.ownsEpoch(e.Name()) {
				epochs = append(epochs, e.Name())
			}
		}
		f(shim.Via(s.dir), epochs)
		return err
	})
}

// ownsEpoch reports whether the account wrote an epoch for this job. Epochs of earlier releases have no
// record.
func (s *Saves) ownsEpoch(epoch string) bool {
	info, err := os.Lstat(filepath.Join(shim.Via(s.dir), epoch))
	if err != nil || !info.IsDir() || ownerOf(info) != s.owner {
		return false
	}
	f, err := os.OpenFile(s.record(epoch), os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, 256))
	return string(text) == s.job
}

// Begin makes the folder of an epoch. The nodes of a gang may each do so.
func (s *Saves) Begin(epoch string) error {
	dir := filepath.Join(shim.Via(s.dir), epoch)
	begin := func() error {
		parent, err := s.dir.Stat()
		if err != nil {
			return err
		}
		f, err := os.OpenFile(s.record(epoch), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
		if err == nil {
			_, err = f.WriteString(s.job)
			err = errors.Join(err, f.Sync(), f.Close())
		}
		if err == nil || errors.Is(err, fs.ErrExist) {
			err = os.Mkdir(dir, s.modeIn(parent))
		}
		if err == nil && s.rootOwned {
			err = os.Lchown(dir, int(s.reach.UID), int(s.reach.GID))
		}
		if !errors.Is(err, fs.ErrExist) {
			return err
		}
		if info, err := os.Lstat(dir); err != nil || !info.IsDir() || (ownerOf(info) != s.owner && !s.rootOwned) {
			return errors.New("it belongs to another account")
		}
		return nil
	}
	if err := s.asOwner(begin); err != nil {
		return fmt.Errorf("checkpoint.dir: %s: %w", filepath.Join(s.Dir, epoch), err)
	}
	return nil
}

// asOwner runs f with the rights that change the folder.
func (s *Saves) asOwner(f func() error) error {
	if s.rootOwned {
		return f()
	}
	return s.reach.As(f)
}

// Empty reports whether the folder holds only empty epochs and their records. A job may write beside its
// epochs too, so any other file counts, and so does whatever cannot be read.
func (s *Saves) Empty() bool {
	empty := false
	err := s.reach.As(func() error {
		entries, err := os.ReadDir(shim.Via(s.dir))
		empty = !slices.ContainsFunc(entries, s.holdsData)
		return err
	})
	return err == nil && empty
}

// holdsData reports whether an entry of the folder is more than Begin has made.
func (s *Saves) holdsData(e fs.DirEntry) bool {
	if name, isRecord := strings.CutSuffix(e.Name(), recordSuffix); isRecord {
		return !training.IsEpochDir(strings.TrimPrefix(name, "."))
	}
	if !training.IsEpochDir(e.Name()) {
		return true
	}
	epoch, err := os.OpenFile(filepath.Join(shim.Via(s.dir), e.Name()), os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return true
	}
	defer epoch.Close()
	_, err = epoch.Readdirnames(1)
	return err != io.EOF
}

// RemoveIfEmpty removes one of the job's epochs if nothing is left in it.
func (s *Saves) RemoveIfEmpty(epoch string) error {
	return s.asOwner(func() error {
		if !training.IsEpochDir(epoch) || !s.ownsEpoch(epoch) || unix.Rmdir(filepath.Join(shim.Via(s.dir), epoch)) != nil {
			return nil
		}
		if err := os.Remove(s.record(epoch)); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	})
}

// RemoveDirIfEmpty removes the folder itself if nothing is left in it.
func (s *Saves) RemoveDirIfEmpty() {
	parent, err := s.reach.Open(filepath.Dir(s.Dir), unix.O_PATH|unix.O_DIRECTORY)
	if err != nil {
		return
	}
	defer parent.Close()
	s.reach.As(func() error { return unix.Rmdir(filepath.Join(shim.Via(parent), filepath.Base(s.Dir))) }) // It fails unless the folder is empty.
}

// Doors lists the folders through which the workload reaches the given epochs.
func (s *Saves) Doors(epochs []string) (doors []string) {
	if s.reach.Switch && (!s.rootOwned || s.door == "") {
		return s.reach.Doors
	}
	for _, epoch := range epochs { // The folder may hold epochs of other tenants too.
		doors = append(doors, filepath.Join(s.Dir, epoch))
	}
	return doors
}

// Close releases the folder.
func (s *Saves) Close() {
	if s.dir != nil {
		s.dir.Close()
	}
}

func ownerOf(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Uid }

func groupOf(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Gid }
