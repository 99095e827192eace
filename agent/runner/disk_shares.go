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
// that holds most when the disk is nearly full. It first loses the files of its ended runs, then its
// older logs, and last a running job.

// DiskJob is a run of a job whose end is not recorded yet.
type DiskJob struct {
	ID     string
	Tenant workload.TenantName
	Limit  workload.DiskLimit
	Grown  int64 // The job may have written so many bytes, whatever the disk's free room shows.
}

// Excess says why a job has to end, and how many bytes its tenant has to give up.
type Excess struct {
	Bytes int64
	Note  string
}

// holding is what a tenant has on the disk, apart from its ended runs.
type holding struct {
	limit       int64 // It is 0 if there is none.
	keepReserve bool
	bytes       int64
	saved       int64 // These of the bytes are checkpoints.
	jobs        []jobUsage
	caches      map[string]int64 // It holds the bytes of each cache in use, by directory.
}

// jobUsage is what ending a job can free.
type jobUsage struct {
	id    string
	bytes int64
	saves bool // The job can write among its tenant's checkpoints on this disk.
}

// smallFiles is the size below which the removal of a run's files brings nothing.
const smallFiles = 1 << 20

// measurementTTL is how long a measurement bounds what tenants hold. Until then a tenant has gained
// about as much as the disk has lost, unless somebody else has freed room.
const measurementTTL = 15 * time.Second

// diskShares remembers the last measurement.
type diskShares struct {
	pruning sync.Mutex // It lets one Prune run at a time.

	mu     sync.Mutex
	at     time.Time
	free   int64
	held   map[string]int64
	limits map[string]workload.DiskLimit // They outlast a tenant's jobs, for its ended runs.
}

// DiskAtRisk reports whether the disk is nearly full, or a tenant may be over its limit. It reads no directory.
func (r *Runner) DiskAtRisk(now time.Time, jobs []DiskJob) bool {
	d, s := statDisk(r.config.Root), &r.shares
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.limits == nil {
		s.limits = map[string]workload.DiskLimit{}
	}
	grown := map[string]int64{}
	for _, job := range jobs {
		s.limits[string(job.Tenant)] = job.Limit
		grown[string(job.Tenant)] += job.Grown
	}
	for tenant, l := range s.limits { // Any tenant will do, so order does not matter.
		most := d.size - d.free
		if now.Sub(s.at) < measurementTTL {
			most = min(most, workload.AddClamped(s.held[tenant], max(s.free-d.free, grown[tenant])))
		}
		if limit := l.On(d.size); limit > 0 && most > limit {
			return true
		}
	}
	return d.free < d.lastReserve()
}

// JobBytes counts the files of one job.
func (r *Runner) JobBytes(job DiskJob) int64 {
	held := r.measure(statDisk(r.config.Root), []DiskJob{job})
	return held[string(job.Tenant)].jobs[0].bytes
}

// measure returns what each tenant holds apart from its ended runs.
func (r *Runner) measure(d disk, jobs []DiskJob) map[string]holding {
	held := map[string]holding{}
	r.shares.mu.Lock()
	for tenant, l := range r.shares.limits { // The loop fills a map, so order does not matter.
		held[tenant] = holding{limit: l.On(d.size), keepReserve: l.KeepReserve}
	}
	r.shares.mu.Unlock()
	saves := filepath.Join(r.config.Data, savesDir)
	folders, _ := os.ReadDir(saves) // The directory comes with the first checkpoint.
	owned := map[string]string{}
	for _, folder := range folders {
		if tenant, _, is := strings.Cut(folder.Name(), "."); is && tenant != "" {
			h := held[tenant]
			size, _ := d.usage(filepath.Join(saves, folder.Name()))
			h.bytes, h.saved = h.bytes+size, h.saved+size
			held[tenant], owned[folder.Name()] = h, tenant
		}
	}
	for _, job := range jobs {
		h := held[string(job.Tenant)]
		all, files := d.usage(r.Dir(job.ID))
		use := jobUsage{id: job.ID, bytes: files}
		h.bytes += all
		spec := r.specOf(job.ID)
		use.bytes += h.addFolders(d, spec)
		if r.config.Data != "" && shim.Below(spec.Checkpoints, r.config.Data) {
			epoch, _ := d.usage(spec.Checkpoints)
			use.bytes, use.saves = use.bytes+epoch, true
			// Without accounts of their own, tenants have no folders, and only running jobs count.
			if folder, _, _ := strings.Cut(strings.TrimPrefix(spec.Checkpoints, saves+"/"), "/"); owned[folder] == "" {
				h.bytes, h.saved = h.bytes+epoch, h.saved+epoch
			}
		}
		h.jobs = append(h.jobs, use)
		held[string(job.Tenant)] = h
	}
	return held
}

// addFolders counts a run's folder and cache, and returns their size. Jobs that share a cache count it once.
func (h *holding) addFolders(d disk, spec shim.Spec) (bytes int64) {
	if spec.Folder != "" {
		bytes, _ = d.usage(spec.Folder)
		h.bytes += bytes
	}
	if _, counted := h.caches[spec.Cache]; spec.Cache != "" && !counted {
		if h.caches == nil {
			h.caches = map[string]int64{}
		}
		h.caches[spec.Cache], _ = d.usage(spec.Cache)
		h.bytes += h.caches[spec.Cache]
	}
	return bytes + h.caches[spec.Cache]
}

// remember keeps a measurement for DiskAtRisk.
func (s *diskShares) remember(now time.Time, free int64, held map[string]int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.at, s.free, s.held = now, free, held
}

// jobsToEnd chooses the jobs that have to end, by id. totals include the ended runs that are left.
func jobsToEnd(d disk, held map[string]holding, totals map[string]int64) map[string]Excess {
	end := map[string]Excess{}
	tenants := slices.Sorted(maps.Keys(held))
	for _, tenant := range tenants {
		h := held[tenant]
		if h.limit > 0 && h.bytes > h.limit {
			note := fmt.Sprintf("tenant %s held %s of the node's disk%s, and may hold %s (limits.disk)", tenant, workload.FormatBytes(h.bytes), h.ofCheckpoints(), workload.FormatBytes(h.limit))
			h.endLargest(end, Excess{Bytes: h.bytes - h.limit, Note: note})
		}
	}
	lack := d.lastReserve() - d.free
	if lack <= 0 || len(end) > 0 || len(tenants) == 0 {
		return end
	}
	top := slices.MaxFunc(tenants, func(a, b string) int { return cmp.Compare(totals[a], totals[b]) })
	// If even this tenant holds little, something else fills the disk, and that is the node's fault.
	if h := held[top]; h.keepReserve && h.bytes >= d.lastReserve() {
		note := fmt.Sprintf("the node's disk was nearly full, and tenant %s held the most of it: %s%s", top, workload.FormatBytes(h.bytes), h.ofCheckpoints())
		h.endLargest(end, Excess{Bytes: lack, Note: note})
	}
	return end
}

// endLargest adds a tenant's largest jobs to end, until they make up for an excess. It spares jobs that
// cannot have caused it.
func (h holding) endLargest(end map[string]Excess, e Excess) {
	slices.SortFunc(h.jobs, func(a, b jobUsage) int { return cmp.Or(cmp.Compare(b.bytes, a.bytes), cmp.Compare(a.id, b.id)) })
	for _, job := range h.jobs {
		if e.Bytes > 0 && (job.bytes >= smallFiles || job.saves) {
			end[job.id] = e
			e.Bytes -= job.bytes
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
	_, files := statDisk(dir).usage(dir)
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
