package runner

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/training"
)

// storeJobs gives each job of tenant red 2 MiB in its folder and 2 MiB of checkpoints, in one directory for all.
func storeJobs(t *testing.T, jobs ...workload.JobID) *Runner {
	t.Helper()
	r := newRunner(t, filepath.Join(t.TempDir(), "runs"), "")
	r.config.Data = filepath.Dir(r.config.Root)
	for _, job := range jobs {
		folder := withFolder(t, r, Spec{Tenant: "red"}, job, true).Folder
		saves, epoch := filepath.Join(r.config.Data, savesDir, "red.1000", "all"), training.EpochDir(workload.Epoch(job))
		record, at := filepath.Join(saves, "."+epoch+recordSuffix), time.Now().Add(time.Duration(job)*time.Minute-time.Hour)
		err := errors.Join(os.MkdirAll(filepath.Join(saves, epoch), 0o700), os.WriteFile(record, fmt.Appendf(nil, "red %d", job), 0o600),
			os.WriteFile(filepath.Join(saves, epoch, "step"), make([]byte, 2*mib), 0o600),
			os.WriteFile(filepath.Join(folder, workPart, "model"), make([]byte, 2*mib), 0o600))
		r.markEnded(folder)
		for _, name := range []string{record, filepath.Join(saves, epoch), filepath.Join(folder, doneFile)} {
			err = errors.Join(err, os.Chtimes(name, at, at))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return r
}

// reportedMiB returns the sizes of jobs 1 to 3.
func reportedMiB(r *Runner) (sizes [3]int64) {
	for _, f := range r.FilesReport().Jobs {
		sizes[f.Job-1] = f.Bytes / mib
	}
	return sizes
}

func TestWhoseFilesStay(t *testing.T) {
	t.Parallel()
	limit := func(n int64) map[workload.TenantName]workload.DiskLimit {
		return map[workload.TenantName]workload.DiskLimit{"red": {Bytes: n * mib}}
	}
	first, late := []workload.JobID{1}, 2*DefaultKeepEnded
	for name, tt := range map[string]struct {
		order       *workload.FilesOrder
		alone, full bool
		after       time.Duration
		want        [3]int64
	}{
		"the oldest ended job makes room": {order: &workload.FilesOrder{Open: first, Limits: limit(9)}, want: [3]int64{4, 0, 4}},
		"checkpoints that last":           {order: &workload.FilesOrder{KeepCheckpoints: true, Limits: limit(7)}, want: [3]int64{2, 2, 2}},
		"an open job over the limit":      {order: &workload.FilesOrder{Open: first, Limits: limit(3)}, want: [3]int64{4, 4, 4}, full: true},
		"age takes only ended folders":    {order: &workload.FilesOrder{Open: first}, after: late, want: [3]int64{4, 2, 2}},
		"without a leader":                {order: &workload.FilesOrder{}, alone: true, after: late, want: [3]int64{4, 4, 4}},
		"under an old server":             {after: late, want: [3]int64{4, 4, 4}},
		"a stopped job in its time":       {order: &workload.FilesOrder{Stopped: first, Limits: limit(3)}, want: [3]int64{4, 4, 4}, full: true},
		"a stopped job after its time":    {order: &workload.FilesOrder{Stopped: first, Limits: limit(1)}, after: workload.DiskGrace + time.Hour},
	} {
		r := storeJobs(t, 1, 2, 3)
		r.SetFilesOrder(tt.order)
		if tt.alone {
			r.PauseExpiry()
		}
		r.Prune(time.Now())
		r.claims.load(r.config.Data) // The agent restarts.
		for range 2 {                // The second count sees what the first has really removed.
			r.Prune(time.Now().Add(tt.after))
		}
		expect.Equal(t, name, reportedMiB(r), tt.want)
		expect.Equal(t, name+": full", slices.ContainsFunc(r.FilesReport().Shares, func(s workload.DiskShare) bool { return s.Full }), tt.full)
		for _, f := range r.FilesReport().Jobs {
			expect.Equal(t, name+": a removal is explained", f.Removal != "", f.Bytes < 4*mib)
		}
	}
}

func TestAnOwnerDeletesOnlyTheJobsFiles(t *testing.T) {
	t.Parallel()
	r, key := storeJobs(t, 1, 2, 3), JobKey{"red", 1}
	own, other := training.EpochDir(1), training.EpochDir(2)
	err := errors.Join(os.Symlink(r.foldersOf(JobKey{"red", 2})[0], filepath.Join(r.foldersOf(key)[0], workPart, "link")),
		os.Symlink("../"+other, filepath.Join(r.savesOf(key)[0].top, "all", own, "link")))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{".", "~", "..", "missing", "link/work/model", other, own + "/../" + other, own + "/link/step"} {
		for _, checkpoints := range []bool{false, true} {
			if got, err := r.DeleteFiles(key, name, checkpoints); err == nil {
				t.Errorf("%s: got %v deleted, want an error", name, got)
			}
		}
	}
	_, folderErr := r.DeleteFiles(key, "model", false)
	_, savesErr := r.DeleteFiles(key, own+"/step", true)
	all, err := r.DeleteAllFiles(JobKey{"red", 3})
	if err := errors.Join(folderErr, savesErr, err); err != nil || len(all) != 3 {
		t.Errorf("got %v and %v, want the model, the home and an epoch", all, err)
	}
	r.Prune(time.Now())
	expect.Equal(t, "MiB left", reportedMiB(r), [3]int64{0, 4, 0})
}

func TestACacheInUseGoesBeforeAnEndedJobsFiles(t *testing.T) {
	t.Parallel()
	r := storeJobs(t, 1)
	cache, err := r.openCache(Spec{Tenant: "red"})
	err = errors.Join(err, os.WriteFile(filepath.Join(cache, cachePart, "wheel"), make([]byte, 3*mib), 0o600),
		os.Mkdir(r.Dir("live"), 0o700), shim.WriteJSON(r.Dir("live"), shim.SpecFile, shim.Spec{Cache: cache}, false))
	if err != nil {
		t.Fatal(err)
	}
	r.SetFilesOrder(&workload.FilesOrder{})
	r.Prune(time.Now(), DiskJob{ID: "live", Job: 2, Tenant: "red", Limit: workload.DiskLimit{Bytes: 6 * mib}})
	expect.Equal(t, "MiB left", reportedMiB(r), [3]int64{4, 0, 0})
}
