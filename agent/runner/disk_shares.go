package runner

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// Tenants share the disk by one rule. A tenant that is over its limit gives way, and so does the tenant
// that holds most when the disk is nearly full. It first loses its caches, then the files of its ended jobs, and
// then its older logs. The files of open jobs stay, and the jobs that keep writing stop.

// DiskJob is a run of a job whose end is not recorded yet.
type DiskJob struct {
	ID     string
	Job    workload.JobID
	Tenant workload.TenantName
	Limit  workload.DiskLimit
	Grown  int64 // The job may have written so many bytes, whatever the disk's free room shows.
}

func (j DiskJob) key() JobKey { return JobKey{j.Tenant, j.Job} }

// Excess says why a job has to end, and how many bytes its tenant has to give up.
type Excess struct {
	Bytes int64
	Note  string
}

// holding is what a tenant has on the disk, apart from what Prune may remove.
type holding struct {
	limit       int64 // It is 0 if there is none.
	keepReserve bool
	bytes       int64
	saved       int64 // These of the bytes are checkpoints.
	waiting     int64 // These of the bytes are folders of open jobs that do not run here.
	jobs        []jobUsage
	stopped     []JobKey         // These jobs have stopped at a disk limit, and keep their folders for now.
	caches      map[string]int64 // It holds the bytes of each cache in use, by directory.
}

// jobUsage is what a running job has on the disk.
type jobUsage struct {
	id    string
	bytes int64
	grown int64 // It has gained these of the bytes since its tenant last had room.
}

// smallFiles is the size below which the removal of a run's files brings nothing.
const smallFiles = 1 << 20

// measurementTTL is how long a measurement bounds what tenants hold. Until then a tenant has gained
// about as much as the disk has lost, unless somebody else has freed room.
const measurementTTL = 15 * time.Second

// diskShares remembers the last measurement.
type diskShares struct {
	pruning sync.Mutex // It lets one Prune run at a time.
	// pruning guards these. base holds each run's bytes from which its growth counts.
	base  map[string]int64
	last  diskCount
	began time.Time

	mu     sync.Mutex
	at     time.Time
	free   int64
	held   map[string]int64
	limits map[string]workload.DiskLimit // They outlast a tenant's jobs, for its ended runs.
	report workload.FilesReport
}

// setLimit needs mu.
func (s *diskShares) setLimit(tenant workload.TenantName, limit workload.DiskLimit) {
	if s.limits == nil {
		s.limits = map[string]workload.DiskLimit{}
	}
	s.limits[string(tenant)] = limit
}

// DiskAtRisk reports whether the disk is nearly full, or a tenant may have passed its limit or the level of the
// warning. It reads no directory.
func (r *Runner) DiskAtRisk(now time.Time, jobs []DiskJob) bool {
	d, s := r.statDisk(), &r.shares
	s.mu.Lock()
	defer s.mu.Unlock()
	grown := map[string]int64{}
	for _, job := range jobs {
		s.setLimit(job.Tenant, job.Limit)
		grown[string(job.Tenant)] += job.Grown
	}
	for tenant, l := range s.limits { // Any tenant will do, so order does not matter.
		limit, most := l.On(d.Size), d.Size-d.Free
		level := workload.DiskWarningLevel(limit)
		if held := s.held[tenant]; now.Sub(s.at) < measurementTTL {
			most = min(most, workload.AddClamped(held, max(s.free-d.Free, grown[tenant])))
			if held > level {
				level = max(limit, held)
			}
		}
		if limit > 0 && most > level {
			return true
		}
	}
	return d.Free < d.JobFloor()
}

// JobBytes counts the files of one job.
func (r *Runner) JobBytes(job DiskJob) int64 {
	d := r.statDisk()
	_, files := d.usage(r.Dir(job.ID))
	cache, _ := d.usage(r.specOf(job.ID).Cache)
	return files + cache + r.CountFiles(job).Bytes
}

// diskCount is one measurement of the disk.
type diskCount struct {
	held   map[string]holding
	spare  []endedRun       // Prune may remove these folders, checkpoints and caches.
	sizes  map[JobKey]int64 // It holds each job's folder and local checkpoints together.
	caches map[string]int64 // It holds each tenant's caches, used or not.
}

// measure counts all but the directories of ended runs.
func (r *Runner) measure(d disk, now time.Time, jobs []DiskJob) diskCount {
	c := diskCount{held: map[string]holding{}, sizes: map[JobKey]int64{}, caches: map[string]int64{}}
	r.shares.mu.Lock()
	for tenant, l := range r.shares.limits { // The loop fills a map, so order does not matter.
		c.held[tenant] = holding{limit: l.On(d.Size), keepReserve: l.KeepReserve}
	}
	r.shares.mu.Unlock()
	stored := r.idleFolders(now, jobs)
	unowned := map[string]int64{} // These bytes of an account's checkpoint directory belong to no known job.
	for _, name := range r.saveFolders() {
		if dir := filepath.Join(r.config.Data, savesDir, name); accountDir.MatchString(savesDir + "/" + name) {
			unowned[dir], _ = d.usage(dir)
		}
	}
	for _, s := range r.findSaves(d) {
		unowned[s.top] -= s.bytes
		stored = append(stored, endedRun{Tenant: string(s.key.Tenant), Bytes: s.bytes, id: s.dir, at: s.written, kind: jobSaves, key: s.key, saves: s})
	}
	for dir, bytes := range unowned { // Order does not matter for sums.
		if tenant, _, _ := strings.Cut(filepath.Base(dir), "."); bytes > 0 {
			c.add(endedRun{Tenant: tenant, Bytes: bytes, kind: jobSaves}, claimedOpen)
		}
	}
	for _, files := range stored {
		why := claimedOpen
		if files.key.Job == 0 || !slices.ContainsFunc(jobs, func(job DiskJob) bool { return job.key() == files.key }) {
			why = r.claims.of(files.key, now)
		}
		if why == unclaimed && files.saves.used && r.claims.keepsCheckpoints() {
			why = claimedOpen
		}
		if why == claimedOpen && files.kind == jobFolder { // A folder's age counts from its job's end.
			os.Chtimes(filepath.Join(files.id, doneFile), now, now)
		}
		// Last checkpoints may be a job's result, so they go only for room.
		files.ageless = files.kind == jobSaves || (files.key.Job != 0 && !r.claims.mayExpire())
		c.add(files, why)
	}
	for _, job := range jobs {
		r.claims.noteRun(job)
		r.measureRun(d, c, job)
	}
	return c
}

// add counts a folder or cache that no run uses, or a job's checkpoints.
func (c *diskCount) add(files endedRun, why claim) {
	if files.reported() {
		c.sizes[files.key] += files.Bytes
	}
	if files.kind == tenantCache {
		c.caches[files.Tenant] += files.Bytes
	}
	if why == unclaimed {
		c.spare = append(c.spare, files)
		return
	}
	h := c.held[files.Tenant]
	h.bytes += files.Bytes
	if files.kind == jobSaves {
		h.saved += files.Bytes
	}
	if why == claimedOpen && files.kind == jobFolder {
		h.waiting += files.Bytes
	}
	if why == claimedStopped {
		h.stopped = append(h.stopped, files.key)
	}
	c.held[files.Tenant] = h
}

// measureRun counts a run's directory, folder and cache. Jobs that share a cache count it once.
func (r *Runner) measureRun(d disk, c diskCount, job DiskJob) {
	tenant, spec := string(job.Tenant), r.specOf(job.ID)
	h := c.held[tenant]
	all, files := d.usage(r.Dir(job.ID))
	folder, _ := d.usage(spec.Folder)
	h.bytes += all + folder
	c.sizes[job.key()] += folder
	if _, counted := h.caches[spec.Cache]; spec.Cache != "" && !counted {
		if h.caches == nil {
			h.caches = map[string]int64{}
		}
		h.caches[spec.Cache], _ = d.usage(spec.Cache)
		h.bytes += h.caches[spec.Cache]
		c.caches[tenant] += h.caches[spec.Cache]
	}
	use := jobUsage{id: job.ID, bytes: files + c.sizes[job.key()] + h.caches[spec.Cache]}
	base, known := r.shares.base[job.ID]
	if !known {
		base = r.shares.last.sizes[job.key()] + min(h.caches[spec.Cache], r.shares.last.caches[tenant])
		if info, err := os.Stat(filepath.Join(r.Dir(job.ID), shim.SpecFile)); err == nil && info.ModTime().Before(r.shares.began) {
			base = use.bytes // An earlier agent has started the run.
		}
	}
	use.grown = max(use.bytes-base, 0)
	h.jobs = append(h.jobs, use)
	c.held[tenant] = h
}

// rebase lets the growth of jobs count anew, if their tenant has room or other jobs answer for its excess.
func (s *diskShares) rebase(d disk, c diskCount, end map[string]Excess) {
	s.last, s.base = c, map[string]int64{}
	ends := func(job jobUsage) bool { return end[job.id].Bytes > 0 }
	for _, h := range c.held { // The loop fills a map, so order does not matter.
		hasRoom := (h.limit == 0 || h.bytes <= h.limit) && d.Free >= d.JobFloor()
		settled := hasRoom || slices.ContainsFunc(h.jobs, ends)
		for _, job := range h.jobs {
			s.base[job.id] = job.bytes
			if ends(job) || !settled {
				s.base[job.id] -= job.grown
			}
		}
	}
}

// remember keeps a measurement for DiskAtRisk.
func (s *diskShares) remember(now time.Time, free int64, held map[string]int64, report workload.FilesReport) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.at, s.free, s.held, s.report = now, free, held, report
}

// jobsToEnd chooses the jobs that have to end, by id. totals include the ended runs that are left.
func jobsToEnd(d disk, held map[string]holding, totals map[string]int64) map[string]Excess {
	end := map[string]Excess{}
	tenants := slices.Sorted(maps.Keys(held))
	for _, tenant := range tenants {
		h := held[tenant]
		if h.limit > 0 && h.bytes > h.limit {
			note := fmt.Sprintf("tenant %s held %s of the node's disk%s, and may hold %s (limits.disk)", tenant, workload.FormatBytes(h.bytes), h.ofCheckpoints(), workload.FormatBytes(h.limit))
			h.endGrowing(end, Excess{Bytes: h.bytes - h.limit, Note: note})
		}
	}
	lack := d.JobFloor() - d.Free
	if lack <= 0 || len(end) > 0 || len(tenants) == 0 {
		return end
	}
	slices.SortStableFunc(tenants, func(a, b string) int { return cmp.Compare(totals[b], totals[a]) })
	for _, tenant := range tenants {
		h := held[tenant]
		// If even this tenant holds little, something else fills the disk, and that is the node's fault.
		if !h.keepReserve || h.bytes < d.JobFloor() {
			break
		}
		note := fmt.Sprintf("the node's disk was nearly full, and tenant %s held %s of it%s", tenant, workload.FormatBytes(h.bytes), h.ofCheckpoints())
		h.endGrowing(end, Excess{Bytes: lack, Note: note})
		if len(end) > 0 || d.urgentLack() == 0 { // The next tenant stops only to keep the disk from filling.
			break
		}
	}
	return end
}

// endGrowing adds the jobs that have grown most to end, until they explain an excess. A stop frees no room, so it
// spares the jobs that write next to nothing.
func (h holding) endGrowing(end map[string]Excess, e Excess) {
	slices.SortFunc(h.jobs, func(a, b jobUsage) int { return cmp.Or(cmp.Compare(b.grown, a.grown), cmp.Compare(a.id, b.id)) })
	for _, job := range h.jobs {
		if e.Bytes > 0 && job.bytes >= smallFiles && job.grown >= min(e.Bytes, smallFiles) {
			end[job.id] = e
			e.Bytes -= job.grown
		}
	}
}

func (h holding) ofCheckpoints() string {
	if h.saved < smallFiles {
		return ""
	}
	return ", " + workload.FormatBytes(h.saved) + " of it in checkpoints"
}

// RemoveFiles removes the home and /tmp of a run that has ended, and returns their size. Its log stays.
func (r *Runner) RemoveFiles(id string) int64 {
	dir := r.Dir(id)
	_, files := r.statDisk().usage(dir)
	entries, _ := os.ReadDir(dir) // A run that is gone has no files.
	for _, e := range entries {
		if !e.IsDir() {
			continue
		}
		if err := os.RemoveAll(filepath.Join(dir, e.Name())); err != nil {
			r.config.Log.Warn("files of a run not removed", "run", id, "error", err)
		}
	}
	return files
}
