package runner

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// JobKey names a job on the disk. It has the tenant, because jobs can edit the records beside their epochs.
type JobKey struct {
	Tenant workload.TenantName
	Job    workload.JobID
}

// jobOfFolder returns the job of a folder, or of a copy that waits for its attempt. Others get the zero value.
func jobOfFolder(dir string) JobKey {
	var account uint32
	var job workload.JobID
	tenant, rest, _ := strings.Cut(filepath.Base(dir), ".")
	if _, err := fmt.Sscanf(rest, "%d.job-%d", &account, &job); err != nil || strings.Contains(rest, ".new-") {
		return JobKey{}
	}
	return JobKey{workload.TenantName(tenant), job}
}

// foldersOf lists a job's folder, and then its waiting copies.
func (r *Runner) foldersOf(key JobKey) (dirs []string) {
	top := filepath.Join(r.config.Data, foldersDir)
	for _, name := range foldersIn(top) {
		if jobOfFolder(name) == key {
			dirs = append(dirs, filepath.Join(top, name))
		}
	}
	return dirs
}

// localSaves is a job's part of one checkpoint directory below Config.Data.
type localSaves struct {
	key JobKey
	// top is a directory that no job can replace. dir lies below it, and no link may lead out of it.
	top, dir string
	names    []string // These entries of dir are the job's.
	bytes    int64
	written  time.Time
	used     bool // The job has written there. Most batch scripts never do, and report no files.
}

// maxSavesDepth bounds the search for checkpoint directories.
const maxSavesDepth = 8

// findSaves finds and measures the local checkpoints of all jobs, by the records beside their epochs.
func (r *Runner) findSaves(d disk) (found []localSaves) {
	for _, name := range foldersIn(r.config.Data) {
		if name != foldersDir && isFreeForJobs(name) {
			found = append(found, r.savesBelow(d, name)...)
		}
	}
	for _, name := range r.saveFolders() {
		if dir := filepath.Join(savesDir, name); accountDir.MatchString(dir) {
			found = append(found, r.savesBelow(d, dir)...)
		}
	}
	return found
}

// savesBelow searches a path that is relative to Config.Data.
func (r *Runner) savesBelow(d disk, dir string) []localSaves {
	search := savesSearch{disk: d}
	top, below, _ := strings.Cut(dir, "/")
	if accountDir.MatchString(dir) {
		top, below, _ = strings.Cut(below, "/")
		tenant, _, _ := strings.Cut(top, ".")
		search.tenant, top = workload.TenantName(tenant), filepath.Join(savesDir, top)
	}
	root, err := os.OpenRoot(filepath.Join(r.config.Data, top))
	if err != nil {
		return nil
	}
	defer root.Close()
	search.root, search.top = root, top
	return search.in(path.Clean(below))
}

type savesSearch struct {
	disk   disk
	root   *os.Root
	top    string              // It names root, relative to Config.Data.
	tenant workload.TenantName // It is set in the directory of a tenant's account.
}

func (s savesSearch) in(name string) (found []localSaves) {
	dir, err := openDir(s.root, name)
	if err != nil {
		return nil
	}
	defer dir.Close()
	entries, _ := dir.ReadDir(-1) // What cannot be read belongs to no job.
	var all []string
	owned := map[JobKey][]string{}
	for _, e := range entries {
		all = append(all, e.Name())
		below := path.Join(name, e.Name())
		epoch := strings.TrimSuffix(strings.TrimPrefix(e.Name(), "."), recordSuffix)
		ofAccount := s.tenant == "" && accountDir.MatchString(path.Join(s.top, below))
		switch {
		case training.IsEpochDir(epoch):
			tenant, job := readRecord(s.root, below)
			if key := (JobKey{cmp.Or(s.tenant, tenant), job}); job != 0 {
				owned[key] = append(owned[key], epoch, e.Name())
			}
		case e.IsDir() && !ofAccount && strings.Count(below, "/") < maxSavesDepth:
			found = append(found, s.in(below)...)
		}
	}
	alone := len(owned) == 1 && len(found) == 0
	for key, names := range owned { // Callers sort or sum the result.
		if alone && path.Base(name) == key.Job.String() { // The files beside the epochs are this job's too.
			names = all
		}
		saves := localSaves{key: key, top: s.root.Name(), dir: name, names: names}
		for _, e := range s.disk.entriesOf(dir, names) {
			saves.bytes += e.Bytes
			saves.used = saves.used || !(e.emptyDir || isRecord(e.Path))
			if e.Modified.After(saves.written) {
				saves.written = e.Modified
			}
		}
		found = append(found, saves)
	}
	return found
}

// openDir never waits for a pipe that a job has put in a directory's place.
func openDir(root *os.Root, name string) (*os.File, error) {
	return root.OpenFile(name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
}

// remove deletes the job's entries, and a directory that bears its id.
func (s localSaves) remove() error {
	root, err := os.OpenRoot(s.top)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, name := range slices.Backward(slices.Sorted(slices.Values(s.names))) { // The records go last, so that a rest is found again.
		if err := root.RemoveAll(path.Join(s.dir, name)); err != nil {
			return err
		}
	}
	if path.Base(s.dir) == s.key.Job.String() {
		root.Remove(s.dir) // It fails unless the directory is empty.
	}
	return nil
}

// CountFiles measures the folder and the local checkpoints of a run's job.
func (r *Runner) CountFiles(job DiskJob) workload.JobFiles {
	d, spec := r.statDisk(), r.specOf(job.ID)
	files := workload.JobFiles{Job: job.Job, Tenant: job.Tenant}
	if spec.Folder != "" {
		files.Bytes, _ = d.usage(spec.Folder)
	}
	if dir, local := strings.CutPrefix(filepath.Dir(spec.Checkpoints), r.config.Data+"/"); local {
		for _, saves := range r.savesBelow(d, dir) {
			if saves.key == job.key() && saves.used {
				files.Bytes += saves.bytes
			}
		}
	}
	files.Removal = r.claims.noteRun(job).Removal
	return files
}

// FilesReport returns what the last Prune has left on the disk.
func (r *Runner) FilesReport() workload.FilesReport {
	r.shares.mu.Lock()
	defer r.shares.mu.Unlock()
	return r.shares.report
}

// report describes a count. totals has what each tenant holds in all.
func (c diskCount) report(d disk, totals map[string]int64, notes map[JobKey]fileNote) workload.FilesReport {
	report := workload.FilesReport{Complete: true}
	sizes := maps.Clone(c.sizes)
	for key := range notes { // A job without files still reports their removal.
		sizes[key] = c.sizes[key]
	}
	for key, bytes := range sizes { // The list is sorted below.
		if removal := notes[key].Removal; key.Job != 0 && (bytes > 0 || removal != "") {
			report.Jobs = append(report.Jobs, workload.JobFiles{Job: key.Job, Tenant: key.Tenant, Bytes: bytes, Removal: removal})
		}
	}
	slices.SortFunc(report.Jobs, func(a, b workload.JobFiles) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(b.Job, a.Job), cmp.Compare(a.Tenant, b.Tenant))
	})
	for _, tenant := range slices.Sorted(maps.Keys(totals)) {
		h := c.held[tenant]
		share := workload.DiskShare{Tenant: workload.TenantName(tenant), Bytes: totals[tenant], Needed: h.bytes, Limit: h.limit}
		share.Cache = c.caches[tenant]
		for _, bytes := range h.caches { // Order does not matter for a sum.
			share.Needed -= bytes
		}
		fillsDisk := h.keepReserve && d.Free < d.Reserve() && share.Needed >= d.JobFloor() && (d.Free < d.JobFloor() || len(h.stopped) > 0)
		share.Full = fillsDisk || (h.limit > 0 && share.Needed >= h.limit)
		if tenant != "" && share.Bytes > 0 {
			report.Shares = append(report.Shares, share)
		}
	}
	return report
}
