package runner

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestANewCopyReplacesThoseOfEarlierAttempts(t *testing.T) {
	t.Parallel()
	folder, err := storeJobs(t, 1).FolderOf(Spec{Tenant: "red"}, 1)
	for _, attempt := range []int{2, 3} {
		var archive bytes.Buffer
		if err := errors.Join(err, folder.Pack(&archive), receiveWhole(folder, attempt, &archive, workload.DiskLimit{})); err != nil {
			t.Fatal(err)
		}
	}
	expect.Equal(t, "copies for attempts 2 and 3", []bool{folder.HasCopy(2), folder.HasCopy(3)}, []bool{false, true})
}

func TestCopiedCheckpointsBelongToTheirJobBeforeItsStart(t *testing.T) {
	t.Parallel()
	r := storeJobs(t)
	open := func(job workload.JobID) *Saves {
		saves, err := r.OpenSaves(Spec{}, "ckpt/"+job.String(), "red", job, false)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(saves.Close)
		return saves
	}
	var archive bytes.Buffer
	from := open(1)
	err := errors.Join(from.Begin("epoch-1"), os.WriteFile(filepath.Join(from.Dir, "epoch-1", "step"), bytes.Repeat([]byte{1}, 2*mib), 0o600),
		from.Pack(&archive), open(2).Receive(&archive, 10*mib))
	if err != nil {
		t.Fatal(err)
	}
	r.Prune(time.Now())
	expect.Equal(t, "MiB of each job", reportedMiB(r), [3]int64{2, 2, 0})
}

func TestFilesThatWereNeededAgainGetANewGrace(t *testing.T) {
	t.Parallel()
	r, job, now := storeJobs(t), []workload.JobID{1}, time.Now()
	r.KeepFiles(DiskJob{Tenant: "red", Job: 1}, now.Add(-time.Hour))
	var got []claim
	for _, open := range [][]workload.JobID{nil, job, nil} {
		r.SetFilesOrder(&workload.FilesOrder{Open: open, Stopped: job})
		got = append(got, r.claims.of(JobKey{"red", 1}, now))
	}
	expect.Equal(t, "claims", got, []claim{unclaimed, claimedOpen, claimedStopped})
}
