package runner

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// The directory of an ended job holds its log, and in subdirectories its files: the home and /tmp.
const (
	// DefaultKeepEnded is how long that directory stays.
	DefaultKeepEnded = 14 * 24 * time.Hour
	// alwaysKept is how many of a tenant's newest logs outlast a lack of room.
	alwaysKept = 64
)

// endedRun is the content of a doneFile. That of an older agent is empty.
type endedRun struct {
	Tenant string `json:"tenant,omitempty"`
	Bytes  int64  `json:"bytes"`
	Files  int64  `json:"files,omitempty"` // These of the bytes are not its log.

	id   string // For a folder or a cache, this is its path.
	at   time.Time
	kind endedKind
}

// endedKind tells the directories of runs from those that outlast runs.
type endedKind int

const (
	runDir endedKind = iota
	jobFolder
	tenantCache
)

// markEnded writes a run's doneFile.
func markEnded(dir string) {
	// An empty file takes no block, so a full disk cannot have the run adopted again.
	os.WriteFile(filepath.Join(dir, doneFile), nil, 0o600)
	shim.WriteJSON(dir, doneFile, measureEnded(dir), false)
}

func measureEnded(dir string) endedRun {
	var spec shim.Spec
	shim.ReadJSON(dir, shim.SpecFile, &spec)
	run := endedRun{Tenant: spec.Tenant}
	run.Bytes, run.Files = statDisk(dir).usage(dir)
	return run
}

// rewrite replaces a run's doneFile, and keeps the time of its end.
func (run endedRun) rewrite(dir string) {
	shim.WriteJSON(dir, doneFile, run, false)
	os.Chtimes(filepath.Join(dir, doneFile), run.at, run.at)
}

// endedRuns lists the ended runs. Only with sizes does it read their tenants and sizes.
func (r *Runner) endedRuns(sizes bool) (runs []endedRun) {
	entries, _ := os.ReadDir(r.config.Root) // Adopt reports this error.
	sizes = sizes || len(entries) > workload.MaxEndedRuns
	for _, e := range entries {
		dir := r.Dir(e.Name())
		info, err := os.Stat(filepath.Join(dir, doneFile))
		if err != nil {
			continue
		}
		var run endedRun
		unwritten := sizes && shim.ReadJSON(dir, doneFile, &run) != nil // The disk was full, or the agent older.
		if unwritten {
			run = measureEnded(dir)
		}
		run.id, run.at = e.Name(), info.ModTime()
		if unwritten {
			run.rewrite(dir)
		}
		runs = append(runs, run)
	}
	return runs
}

// Prune removes the ended runs that are older than KeepEnded, and younger ones of the tenants that have
// to give way. It returns the jobs that have to end as well, by id.
func (r *Runner) Prune(now time.Time, jobs ...DiskJob) map[string]Excess {
	r.shares.pruning.Lock()
	defer r.shares.pruning.Unlock()
	d := statDisk(r.config.Root)
	tight := r.DiskAtRisk(now, jobs) || d.free < d.reserve()
	var held map[string]holding
	if tight {
		held = r.measure(d, jobs)
		if r.emptyCaches(now, held) {
			d = statDisk(r.config.Root)
			held = r.measure(d, jobs)
		}
	}
	plan := planRemovals(append(r.endedRuns(tight), r.idleFolders(now, jobs)...), held, now.Add(-r.config.KeepEnded), d.reserve()-d.free)
	for _, run := range plan.files {
		r.RemoveFiles(run.id)
		run.rewrite(r.Dir(run.id))
	}
	for _, id := range plan.runs {
		os.RemoveAll(r.Dir(id))
	}
	for _, dir := range plan.folders {
		r.folders.ifIdle(dir, now, func() { discard(dir) })
	}
	r.emptyTrash()
	if !tight {
		return nil
	}
	// What others wrote during the measurement still has to count as growth.
	r.shares.remember(now, d.free+plan.freed, plan.totals)
	return jobsToEnd(statDisk(r.config.Root), held, plan.totals)
}

// removals are what Prune removes of ended runs.
type removals struct {
	runs    []string   // These go whole.
	files   []endedRun // These keep their logs, and have their new sizes.
	folders []string   // These are folders of jobs, and caches.
	freed   int64
	totals  map[string]int64 // It holds what each tenant has left in all.

	kept     map[string][]endedRun // They are listed by tenant, the oldest first.
	stripped map[string]int        // This many of a tenant's oldest kept runs have no files worth removing.
	idle     map[string][]endedRun // These folders and caches are left, by tenant. Caches come first, then the oldest folders.
}

// planRemovals chooses among the ended runs: those that ended before a time, and more while they are too
// many, a tenant is over its limit, or bytes are lacking. Only the tenant that holds most makes up for a
// lack, so nobody's sweep pushes out the logs of another.
func planRemovals(runs []endedRun, held map[string]holding, before time.Time, lack int64) removals {
	slices.SortFunc(runs, func(a, b endedRun) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.id, b.id)) })
	p := removals{totals: map[string]int64{}, kept: map[string][]endedRun{}, stripped: map[string]int{}, idle: map[string][]endedRun{}}
	for tenant, h := range held { // The loop fills a map, so order does not matter.
		p.totals[tenant] = h.bytes
	}
	logs := 0
	for _, run := range runs {
		if run.kind != runDir {
			p.addIdle(run, before)
			continue
		}
		logs++
		if run.at.Before(before) {
			p.runs, p.freed = append(p.runs, run.id), p.freed+run.Bytes
			continue
		}
		p.kept[run.Tenant] = append(p.kept[run.Tenant], run)
		p.totals[run.Tenant] += run.Bytes
	}
	tenants := slices.Sorted(maps.Keys(p.totals))
	for logs-len(p.runs) > workload.MaxEndedRuns {
		if !p.removeOldest(slices.MaxFunc(tenants, func(a, b string) int { return cmp.Compare(len(p.kept[a]), len(p.kept[b])) })) {
			break
		}
	}
	for _, tenant := range tenants {
		// If its running jobs alone are over the limit, one of them ends, and the ended runs can stay.
		for h := held[tenant]; h.limit > 0 && h.bytes <= h.limit && p.totals[tenant] > h.limit; {
			if !p.shrink(tenant) {
				break
			}
		}
	}
	for p.freed < lack && len(tenants) > 0 {
		if !p.shrink(slices.MaxFunc(tenants, func(a, b string) int { return cmp.Compare(p.totals[a], p.totals[b]) })) {
			break
		}
	}
	return p
}

// addIdle enters a folder or cache that no run uses.
func (p *removals) addIdle(folder endedRun, before time.Time) {
	switch {
	case folder.at.Before(before):
		p.folders, p.freed = append(p.folders, folder.id), p.freed+folder.Bytes
		return
	case folder.kind == tenantCache:
		p.idle[folder.Tenant] = slices.Insert(p.idle[folder.Tenant], 0, folder)
	default:
		p.idle[folder.Tenant] = append(p.idle[folder.Tenant], folder)
	}
	p.totals[folder.Tenant] += folder.Bytes
}

// removeIdle removes the first of a tenant's idle folders, if it is of a kind.
func (p *removals) removeIdle(tenant string, kind endedKind) bool {
	idle := p.idle[tenant]
	if len(idle) == 0 || idle[0].kind != kind {
		return false
	}
	p.folders, p.idle[tenant] = append(p.folders, idle[0].id), idle[1:]
	p.free(tenant, idle[0].Bytes)
	return true
}

// shrink removes the first that a tenant has of these: a cache, the oldest files of a run, the oldest folder
// of a job, the oldest log. It returns false if nothing is left to remove.
func (p *removals) shrink(tenant string) bool {
	if p.removeIdle(tenant, tenantCache) {
		return true
	}
	for p.stripped[tenant] < len(p.kept[tenant]) {
		run := &p.kept[tenant][p.stripped[tenant]]
		p.stripped[tenant]++
		if run.Files >= smallFiles {
			p.free(tenant, run.Files)
			run.Bytes, run.Files = run.Bytes-run.Files, 0
			p.files = append(p.files, *run)
			return true
		}
	}
	return p.removeIdle(tenant, jobFolder) || p.removeOldest(tenant)
}

func (p *removals) removeOldest(tenant string) bool {
	if len(p.kept[tenant]) <= alwaysKept {
		return false
	}
	run := p.kept[tenant][0]
	p.kept[tenant], p.stripped[tenant] = p.kept[tenant][1:], max(p.stripped[tenant]-1, 0)
	p.runs = append(p.runs, run.id)
	p.free(tenant, run.Bytes)
	return true
}

func (p *removals) free(tenant string, bytes int64) {
	p.totals[tenant] -= bytes
	p.freed += bytes
}
