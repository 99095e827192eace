package runner

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/code"
	"github.com/sluice-project/sluice/workload/filetree"
)

// foldersDir lies below Config.Data. It holds the folders of jobs and the caches of tenants. Root owns each
// of them, and the account owns the parts inside.
const foldersDir = "folders"

// These are the parts.
const (
	workPart  = workload.WorkPart
	homePart  = workload.HomePart
	cachePart = "cache"
)

// Folder is a job's working directory and home on this node. It outlasts the job's attempts.
type Folder struct {
	Dir string
	// Sparse lets Pack leave out holes, for a reader that knows extended archives.
	Sparse bool
	// Wanted chooses what Pack writes, unless it is nil.
	Wanted func(name string) bool

	runner *Runner
	tenant workload.TenantName
	reach  shim.Reach
}

// FolderOf returns the folder of a job that runs as the account of spec. It may not exist.
func (r *Runner) FolderOf(spec Spec, job workload.JobID) (Folder, error) {
	return r.folderNamed(spec, "job-"+job.String())
}

// folderNamed puts tenant and account into the name, so a job that changes either finds no files of the other.
func (r *Runner) folderNamed(spec Spec, name string) (Folder, error) {
	if !workload.ValidName(string(spec.Tenant)) {
		return Folder{}, fmt.Errorf("%q is not the name of a tenant", spec.Tenant)
	}
	account, err := r.accountOf(spec)
	dir := filepath.Join(r.config.Data, foldersDir, fmt.Sprintf("%s.%d.%s", spec.Tenant, account.UID, name))
	return Folder{Dir: dir, runner: r, tenant: spec.Tenant, reach: withLayerGroup(account.Reach)}, err
}

// copyFor is where a copy from another node waits for an attempt's start. Until then, another node of the
// gang may still need the folder that it replaces.
func (f Folder) copyFor(attempt int) string { return fmt.Sprintf("%s.attempt-%d", f.Dir, attempt) }

// HasCopy reports whether a copy from another node has arrived for an attempt.
func (f Folder) HasCopy(attempt int) bool { return exists(f.copyFor(attempt)) }

// Found says what Begin has found.
type Found int

// An attempt begins with one of these.
const (
	FoundNothing Found = iota // The folder is new.
	FoundOwn                  // The folder is as this node has left it.
	FoundCopy                 // The folder has come from another node.
)

// Begin readies the folder for an attempt. A new one holds the snapshot in the archive, if there is one.
// With first, a folder from an earlier cluster's job of the same id is discarded.
func (f Folder) Begin(attempt int, first bool, archive string) (Found, error) {
	defer f.runner.folders.hold(f.Dir, f.copyFor(attempt))()
	if f.HasCopy(attempt) {
		return FoundCopy, f.replace(f.copyFor(attempt))
	}
	if !first && exists(f.Dir) {
		return FoundOwn, markUsed(f.Dir)
	}
	return FoundNothing, f.build(f.Dir, func(dir string) error { return f.fill(dir, archive) })
}

// build fills a new folder out of everybody's reach, and then gives it a name.
func (f Folder) build(name string, fill func(dir string) error) error {
	dir := f.Dir + ".new-" + rand.Text()
	defer f.runner.folders.hold(dir)()
	if err := os.MkdirAll(filepath.Dir(dir), 0o711); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	defer removeTree(dir)
	if err := shim.WriteJSON(dir, shim.SpecFile, shim.Spec{Tenant: string(f.tenant)}, false); err != nil {
		return err
	}
	if err := errors.Join(fill(dir), os.Chmod(dir, 0o755)); err != nil {
		return err
	}
	f.Dir = name
	return f.replace(dir)
}

// replace puts another folder in this one's place.
func (f Folder) replace(with string) error {
	if err := discard(f.Dir); err != nil {
		return err
	}
	if err := os.Rename(with, f.Dir); err != nil {
		return err
	}
	return markUsed(f.Dir)
}

func (f Folder) fill(dir, archive string) error {
	if err := f.makePart(dir, homePart); err != nil {
		return err
	}
	if archive == "" {
		return f.makePart(dir, workPart)
	}
	snapshot, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer snapshot.Close()
	uid, gid := owner(f.reach)
	work := filepath.Join(dir, workPart)
	if err := code.Unpack(snapshot, work, uid, gid); err != nil {
		return err
	}
	return os.Chmod(work, 0o700)
}

func (f Folder) makePart(dir, part string) error {
	if err := os.Mkdir(filepath.Join(dir, part), 0o700); err != nil {
		return err
	}
	uid, gid := owner(f.reach)
	return os.Lchown(filepath.Join(dir, part), uid, gid)
}

// owner returns the ids that an account's files get; -1 keeps the agent's.
func owner(account shim.Reach) (uid, gid int) {
	if !account.Switch {
		return -1, -1
	}
	return int(account.UID), int(account.GID)
}

// ErrFolderGone says that a job has no files on this node.
var ErrFolderGone = workload.Errorf(workload.NotFound, "the node no longer keeps the job's files")

// Pack writes the working directory and the home as one archive. A missing folder is a NotFound error.
func (f Folder) Pack(w io.Writer) error {
	return f.withPacker(func(packer *filetree.Packer) error { return packer.Pack(w) })
}

// withPacker calls use as the job's account.
func (f Folder) withPacker(use func(*filetree.Packer) error) error {
	defer f.runner.folders.hold(f.Dir)()
	root, err := os.OpenRoot(f.Dir)
	if err != nil {
		return ErrFolderGone
	}
	defer root.Close()
	grown := &expansion{seen: map[uint64]bool{}}
	foreign := func(name string) bool {
		dir, base := filepath.Split(name)
		return (dir == "" && name != workPart && name != homePart) || strings.HasPrefix(base, filetree.StagingPrefix)
	}
	packer := filetree.Packer{Root: root, Path: ".", Name: ".", Skip: foreign, Check: grown.add, Sparse: f.Sparse, Wanted: f.Wanted}
	return f.reach.As(func() error { return use(&packer) })
}

// receive keeps the archive of a folder for an attempt, durably. complete adds what the archive leaves out.
func (f Folder) receive(attempt int, archive io.Reader, limit workload.DiskLimit, complete func(dir string) error) error {
	err := f.build(f.copyFor(attempt), func(dir string) error {
		const incoming = "incoming"
		if err := f.makePart(dir, incoming); err != nil {
			return err
		}
		root, err := os.OpenRoot(filepath.Join(dir, incoming))
		if err != nil {
			return err
		}
		defer root.Close()
		unpacker := filetree.Unpacker{Root: root, Path: ".", Name: ".", MaxBytes: f.runner.Room(limit)}
		if err := f.reach.As(func() error { return unpacker.Unpack(archive) }); err != nil {
			return err
		}
		for _, part := range []string{workPart, homePart} {
			if info, err := root.Lstat(part); err != nil || !info.IsDir() { // Root opens the parts, so no link may stand for one.
				return fmt.Errorf("the copy lacks the folder %s", part)
			}
			if err := os.Rename(filepath.Join(dir, incoming, part), filepath.Join(dir, part)); err != nil {
				return err
			}
		}
		return errors.Join(removeTree(filepath.Join(dir, incoming)), complete(dir), syncDisk(dir))
	})
	for earlier := 1; earlier < attempt && err == nil; earlier++ { // Copies for withdrawn attempts would fill the tenant's share.
		err = discard(f.copyFor(earlier))
	}
	return err
}

// Room returns the most bytes that one copy may bring to this node.
func (r *Runner) Room(limit workload.DiskLimit) int64 {
	d := r.statDisk()
	room := d.Free - d.JobFloor()
	if most := limit.On(d.Size); most > 0 {
		room = min(room, most)
	}
	return max(room, 1)
}

// syncDisk writes a directory's file system to disk. One call is far quicker than one for each file.
func syncDisk(dir string) error {
	f, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.Syncfs(int(f.Fd()))
}

// openCache returns the directory of the cache that a tenant's account has on this node, and makes it if need be.
func (r *Runner) openCache(spec Spec) (string, error) {
	cache, err := r.folderNamed(spec, cachePart)
	if err != nil {
		return "", err
	}
	defer r.folders.hold(cache.Dir)()
	r.folders.creating.Lock()
	defer r.folders.creating.Unlock()
	if err := markUsed(cache.Dir); !errors.Is(err, fs.ErrNotExist) {
		return cache.Dir, err
	}
	return cache.Dir, cache.build(cache.Dir, func(dir string) error { return cache.makePart(dir, cachePart) })
}
