package record

import (
	"context"
	"fmt"
	"io"
	"path"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/scheduler/store/backup"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// follow runs the schedule of a plan until stop is called.
func (r *backupRig) follow(plan BackupPlan) (stop func()) {
	ctx, cancel := context.WithCancel(r.t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = r.service.followSchedule(ctx, plan) }) // It ends with the context's error.
	synctest.Wait()
	return func() {
		cancel()
		running.Wait()
	}
}

func ignoreProgress(int64) error { return nil }

func TestARequestGetsANewBackupThoughNoneIsDue(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		r.addSet("images")
		defer r.follow(r.plan)()
		for _, second := range []time.Duration{time.Second, 2 * time.Second} { // Two backups of one second would have one name.
			got, err := r.service.CreateBackup(t.Context(), ignoreProgress)
			expect.NoError(t, err)
			name := backup.Name{Cluster: "c", Taken: r.began.Add(second).UTC(), ClusterID: r.service.ClusterID}
			want := &sluicev1.ListedSnapshot{File: "/backup/" + name.String(), Cluster: "c", ClusterId: name.ClusterID, TakenMs: name.Taken.UnixMilli(),
				Datasets: "complete"}
			expect.Equal(t, "answer", got, want)
		}
		time.Sleep(r.plan.Every * 3 / 4)
		expect.Equal(t, "files before the next one is due", r.files(), "0h 0h")
	})
}

func TestARequestFailsUnlessItsBackupIsWhole(t *testing.T) {
	for want, spoil := range map[string]func(*backupRig, workload.Tree){
		"permission denied":                    func(r *backupRig, _ workload.Tree) { r.unwritable = backup.NamePrefix },
		"the settings leave the data sets out": func(r *backupRig, _ workload.Tree) { r.plan.Data = new(false) },
		"has the state, but lacks":             func(r *backupRig, _ workload.Tree) { r.pieces = nil },
		"which the servers no longer have": func(r *backupRig, tree workload.Tree) {
			r.pieces = nil
			r.state.Data.Damaged = []state.TreeID{state.IDOf(tree)}
		},
	} {
		withBackupRig(t, func(t *testing.T, r *backupRig) {
			spoil(r, r.addSet("images"))
			defer r.follow(r.plan)()
			if _, err := r.service.CreateBackup(t.Context(), ignoreProgress); workload.KindOf(err) != workload.Conflict || !strings.Contains(err.Error(),
				want) {
				t.Errorf("got %v, want a conflict with %q", err, want)
			}
		})
	}
}

func TestARequestAddsTheDataSetsThatAnUpgradedClusterLeavesOut(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		r.state.Founded = int(state.FeatureBackupData) - 1
		tree := r.addSet("images")
		copied := func() bool {
			all, err := backup.DataIn(r, "c", r.service.ClusterID).Scan().Whole(t.Context(), tree)
			expect.NoError(t, err)
			return all != nil
		}
		defer r.follow(r.plan)()
		expect.Equal(t, "copied by the schedule", copied(), false)
		_, err := r.service.CreateBackup(t.Context(), ignoreProgress)
		expect.NoError(t, err)
		expect.Equal(t, "copied on request", copied(), true)
	})
}

func TestTheScheduleOfAChangedPlanTakesOverARequest(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		stop := r.follow(r.plan)
		answer := make(chan string)
		go func() {
			got, _ := r.service.CreateBackup(t.Context(), ignoreProgress)
			answer <- path.Dir(got.GetFile())
		}()
		synctest.Wait() // The schedule waits for the next second.
		stop()
		r.plan.Address = "/changed"
		defer r.follow(r.plan)()
		expect.Equal(t, "folder", <-answer, "/changed")
	})
}

func TestAWaitingRequestEndsWithItsLeaderOrItsCaller(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		_, err := r.service.CreateBackup(t.Context(), func(int64) error { return io.ErrClosedPipe })
		expect.Equal(t, "a caller who has gone", err, io.ErrClosedPipe)
		_, err = r.service.CreateBackup(t.Context(), func(int64) error {
			r.deposed.Store(true)
			return nil
		})
		expect.Equal(t, "a lost lead", workload.KindOf(err), workload.NotLeader)
		r.deposed.Store(false)
		r.service.conf.Backup = part.Fixed(BackupPlan{})
		_, err = r.service.CreateBackup(t.Context(), ignoreProgress)
		expect.Equal(t, "no location", fmt.Sprint(err), "the cluster has no backup location")
	})
}

func TestRequestsThatWaitTogetherShareOneBackup(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		taken := make(chan int64)
		for range 2 {
			go func() {
				got, _ := r.service.CreateBackup(t.Context(), ignoreProgress) // A failure has no time.
				taken <- got.GetTakenMs()
			}()
		}
		synctest.Wait()
		defer r.follow(r.plan)()
		want := r.began.Add(time.Second).UnixMilli() // The scheduled backup of the first second began before them.
		expect.Equal(t, "times", []int64{<-taken, <-taken}, []int64{want, want})
	})
}

func TestARequestForcesOneBackupAndGetsOneAnswer(t *testing.T) {
	withBackupRig(t, func(t *testing.T, r *backupRig) {
		r.plan.Every = 24 * time.Hour
		s := r.service.newSchedule(r.plan)
		r.passAt(s, 0, false, "0h")
		request := make(chan backupResult, 2)
		s.requests = []backupRequest{request}
		s.requested = true
		r.passAt(s, 1, false, "0h 1h")
		r.passAt(s, 2, false, "0h 1h")
		expect.Equal(t, "the answers", len(request), 1)
	})
}
