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

	id      string // For a folder or a cache, this is its path.
	at      time.Time
	kind    endedKind
	key     JobKey // It is set for the folder and the checkpoints of a job.
	saves   localSaves
	ageless bool // It does not expire.
}

// endedKind tells the directories of runs from those that outlast runs.
type endedKind int

const (
	runDir endedKind = iota
	jobFolder
	jobSaves
	tenantCache
)

// markEnded writes a run's doneFile.
func (r *Runner) markEnded(dir string) {
	// An empty file takes no block, so a full disk cannot have the run adopted again.
	os.WriteFile(filepath.Join(dir, doneFile), nil, 0o600)
	shim.WriteJSON(dir, doneFile, r.measureEnded(dir), false)
}

func (r *Runner) measureEnded(dir string) endedRun {
	var spec shim.Spec
	shim.ReadJSON(dir, shim.SpecFile, &spec)
	run := endedRun{Tenant: spec.Tenant}
	run.Bytes, run.Files = r.statDisk().usage(dir)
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
			run = r.measureEnded(dir)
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
	d := r.statDisk()
	tight := r.DiskAtRisk(now, jobs) || d.Free < d.Reserve()
	before := now.Add(-r.config.KeepEnded)
	survey := func() (diskCount, removals) {
		count := r.measure(d, now, jobs)
		ended := r.endedRuns(tight || len(count.held) > 0)
		return count, planRemovals(append(ended, count.spare...), count.held, before, d.Reserve()-d.Free)
	}
	count, plan := survey()
	if r.emptyCaches(now, count.held, plan.losesFiles) {
		d = r.statDisk()
		count, plan = survey()
	}
	if r.thinFolders(d, count.held) {
		d = r.statDisk()
		count, plan = survey()
	}
	for _, run := range plan.files {
		r.RemoveFiles(run.id)
		run.rewrite(r.Dir(run.id))
	}
	for _, id := range plan.runs {
		os.RemoveAll(r.Dir(id))
	}
	for _, files := range plan.folders {
		if !r.removeStored(files, now) || !files.reported() {
			continue
		}
		count.sizes[files.key] -= files.Bytes
		switch {
		case files.kind == tenantCache:
			count.caches[files.Tenant] -= files.Bytes
		case files.key.Job == 0:
		case files.expired(before):
			r.claims.noteRemoval(files.key, "the node removed the folder after "+workload.FormatSpan(r.config.KeepEnded))
		default:
			r.claims.noteRemoval(files.key, "the node removed them to make room, as the oldest files that no open job of the tenant needed")
		}
	}
	r.emptyTrash()
	r.trimStopped(d, count.held)
	after := r.statDisk()
	report := count.report(after, plan.totals, r.claims.save(r.config.Data, count.sizes))
	report.Shortage = r.shortage()
	report.Shares = r.withInputs(report.Shares)
	// What others wrote during the measurement still has to count as growth.
	r.shares.remember(now, d.Free+plan.freed, plan.totals, report)
	end := jobsToEnd(after, count.held, plan.totals)
	r.shares.rebase(after, count, end)
	return end
}

func (run endedRun) reported() bool { return run.kind != jobSaves || run.saves.used }

func (run endedRun) expired(before time.Time) bool { return !run.ageless && run.at.Before(before) }

// removals are what Prune removes of ended runs.
type removals struct {
	runs    []string   // These go whole.
	files   []endedRun // These keep their logs, and have their new sizes.
	folders []endedRun // These are folders and checkpoints of jobs, and caches.
	freed   int64
	totals  map[string]int64 // It holds what each tenant has left in all.
	// losesFiles holds the tenants whose ended jobs lose folders or checkpoints for room.
	losesFiles map[string]bool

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
	p.losesFiles = map[string]bool{}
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
		// If its open jobs alone are over the limit, one of them ends, and the ended runs can stay.
		for h := held[tenant]; h.limit > 0 && h.bytes <= h.limit && p.totals[tenant] > h.limit; {
			if !p.shrink(tenant) {
				break
			}
		}
	}
	for _, tenant := range tenants {
		// Last checkpoints do not make up for what something else has filled, nor in a cluster that keeps no reserve.
		if !held[tenant].keepReserve || p.totals[tenant] < lack {
			p.idle[tenant] = slices.DeleteFunc(p.idle[tenant], func(files endedRun) bool { return files.kind == jobSaves })
		}
	}
	for p.freed < lack && len(tenants) > 0 {
		top := slices.MaxFunc(tenants, func(a, b string) int { return cmp.Compare(p.totals[a], p.totals[b]) })
		if p.shrink(top) {
			continue
		}
		// Files of waiting jobs may not go, so the next tenant's ended jobs make room.
		if h := held[top]; h.waiting < lack {
			break
		}
		tenants = slices.DeleteFunc(tenants, func(tenant string) bool { return tenant == top })
	}
	return p
}

// addIdle enters a folder or cache that no run uses.
func (p *removals) addIdle(folder endedRun, before time.Time) {
	switch {
	case folder.expired(before):
		p.folders, p.freed = append(p.folders, folder), p.freed+folder.Bytes
		return
	case folder.kind == tenantCache:
		p.idle[folder.Tenant] = slices.Insert(p.idle[folder.Tenant], 0, folder)
	default:
		p.idle[folder.Tenant] = append(p.idle[folder.Tenant], folder)
	}
	p.totals[folder.Tenant] += folder.Bytes
}

// removeIdle removes the first of a tenant's idle folders, if it is of one of some kinds.
func (p *removals) removeIdle(tenant string, kinds ...endedKind) bool {
	idle := p.idle[tenant]
	if len(idle) == 0 || !slices.Contains(kinds, idle[0].kind) {
		return false
	}
	p.folders, p.idle[tenant] = append(p.folders, idle[0]), idle[1:]
	p.free(tenant, idle[0].Bytes)
	if idle[0].kind != tenantCache {
		p.losesFiles[tenant] = true
	}
	return true
}

// shrink removes the first that a tenant has of these: a cache, the oldest files of a run, the oldest folder
// or checkpoints of a job, the oldest log. It returns false if nothing is left to remove.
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
	return p.removeIdle(tenant, jobFolder, jobSaves) || p.removeOldest(tenant)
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
