package runner

import (
	"cmp"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/runner/shim"
)

// The directory of an ended job holds its log and its default working directory.
const (
	// DefaultKeepEnded is how long that directory stays.
	DefaultKeepEnded = 14 * 24 * time.Hour
	// maxEnded bounds the directories of a node, which each request for a log searches.
	maxEnded = 50_000
	// alwaysKept is how many of a tenant's newest runs outlast a lack of room.
	alwaysKept = 64
)

// endedRun is the content of a doneFile. That of an older agent is empty.
type endedRun struct {
	Tenant string `json:"tenant,omitempty"`
	Bytes  int64  `json:"bytes"`

	id string
	at time.Time
}

// markEnded writes a run's doneFile.
func markEnded(dir string) {
	// An empty file takes no block, so a full disk cannot have the run adopted again.
	os.WriteFile(filepath.Join(dir, doneFile), nil, 0o600)
	var spec shim.Spec
	shim.ReadJSON(dir, shim.SpecFile, &spec)
	run := endedRun{Tenant: spec.Tenant}
	filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil // The rest still counts.
		}
		if info, err := e.Info(); err == nil {
			run.Bytes += info.Size()
		}
		return nil
	})
	shim.WriteJSON(dir, doneFile, run, false)
}

// Prune removes the directories of ended runs that are older than KeepEnded, and younger ones while the
// disk lacks room.
func (r *Runner) Prune(now time.Time) {
	entries, _ := os.ReadDir(r.config.Root) // Adopt reports this error.
	var runs []endedRun
	for _, e := range entries {
		if info, err := os.Stat(filepath.Join(r.Dir(e.Name()), doneFile)); err == nil {
			runs = append(runs, endedRun{id: e.Name(), at: info.ModTime()})
		}
	}
	lack := lackOfRoom(r.config.Root)
	if lack > 0 || len(runs) > maxEnded {
		for i := range runs {
			shim.ReadJSON(r.Dir(runs[i].id), doneFile, &runs[i])
		}
	}
	for _, id := range expired(runs, now.Add(-r.config.KeepEnded), lack) {
		os.RemoveAll(r.Dir(id))
	}
}

// lackOfRoom returns how many bytes a disk is short of its reserve: 5 %, but between 1 and 50 GiB.
func lackOfRoom(dir string) int64 {
	var disk unix.Statfs_t
	if unix.Statfs(dir, &disk) != nil {
		return 0
	}
	block := int64(disk.Bsize)
	reserve := min(max(int64(disk.Blocks)*block/20, 1<<30), 50<<30)
	return reserve - int64(disk.Bavail)*block
}

// expired chooses the runs to remove: those that ended before a time, and more while bytes are lacking or
// the runs are too many. The tenant that holds most gives up its oldest, so nobody's sweep pushes out the
// logs of another.
func expired(runs []endedRun, before time.Time, lack int64) (ids []string) {
	slices.SortFunc(runs, func(a, b endedRun) int { return cmp.Or(a.at.Compare(b.at), cmp.Compare(a.id, b.id)) })
	kept, held := map[string][]endedRun{}, map[string]int64{}
	for _, run := range runs {
		if run.at.Before(before) {
			ids, lack = append(ids, run.id), lack-run.Bytes
			continue
		}
		kept[run.Tenant] = append(kept[run.Tenant], run)
		held[run.Tenant] += run.Bytes
	}
	tenants := slices.Sorted(maps.Keys(kept))
	removeOldest := func(compare func(a, b string) int) bool {
		tenant := slices.MaxFunc(tenants, compare)
		if len(kept[tenant]) <= alwaysKept {
			return false
		}
		run := kept[tenant][0]
		kept[tenant], held[tenant] = kept[tenant][1:], held[tenant]-run.Bytes
		ids, lack = append(ids, run.id), lack-run.Bytes
		return true
	}
	for len(runs)-len(ids) > maxEnded && removeOldest(func(a, b string) int { return cmp.Compare(len(kept[a]), len(kept[b])) }) {
	}
	for lack > 0 && len(tenants) > 0 && removeOldest(func(a, b string) int { return cmp.Compare(held[a], held[b]) }) {
	}
	return ids
}
