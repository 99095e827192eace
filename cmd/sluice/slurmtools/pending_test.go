package slurmtools

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// Indices that wait are written as Slurm writes them, with how many may run at once.
func TestSlurmWritesWaitingIndices(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		tasks    []int
		parallel int
		want     string
	}{
		{[]int{1, 2, 3, 7}, 0, "1-3,7"}, {[]int{3, 4, 5}, 2, "3-5%2"}, {[]int{1, 3, 5, 7, 9, 11, 13}, 3, "1-13:2%3"},
		{[]int{1, 3, 5, 7, 9, 11, 14}, 0, "1,3,5,7,9,11,14"}, {[]int{0, 2, 4}, 0, "0,2,4"}, {[]int{9, 1, 3, 5, 7, 11, 13, 13}, 0, "1-13:2"},
	} {
		j := slurmJob{tasks: tt.tasks, spec: workload.Spec{Group: &workload.Group{Parallel: tt.parallel}}}
		if got := j.pendingIndices(); got != tt.want {
			t.Errorf("%v, %d at once: %s, want %s", tt.tasks, tt.parallel, got, tt.want)
		}
	}
}

// A job has its start as soon as it has its nodes.
func TestSlurmStartOfAJobThatGetsReady(t *testing.T) {
	t.Parallel()
	j := newSlurmJob(&sluicev1.Job{Id: "8", Phase: string(workload.Active), Reason: &sluicev1.Reason{}, Attempts: []*sluicev1.Attempt{{Phase: string(workload.Reserved), CreatedMs: slurmNow - 3000, Reason: &sluicev1.Reason{}}}}, time.UnixMilli(slurmNow))
	if j.beginMs() != slurmNow-3000 || j.startMs() != 0 || j.accountingState() != "PENDING" {
		t.Errorf("begins %d, started %d, %s", j.beginMs(), j.startMs(), j.accountingState())
	}
}

// A script that asks for its own job runs, even where the servers have not heard of it yet.
func TestSlurmStateForTheJobItself(t *testing.T) {
	t.Parallel()
	m := &sluicev1.Job{Id: "8", Phase: string(workload.Active), Reason: &sluicev1.Reason{}, Attempts: []*sluicev1.Attempt{{Phase: string(workload.Starting), CreatedMs: slurmNow, Reason: &sluicev1.Reason{}}}}
	for asks, want := range map[bool]string{false: "CONFIGURING PENDING", true: "RUNNING RUNNING"} {
		j := newSlurmJob(m, time.UnixMilli(slurmNow))
		j.callerInside = asks
		if got := j.queueState() + " " + j.accountingState(); got != want {
			t.Errorf("asked by itself, %v: %s, want %s", asks, got, want)
		}
	}
}
