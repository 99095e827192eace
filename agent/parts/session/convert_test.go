package session

import (
	"testing"

	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAJobsRunTravelsWithAgesInsteadOfTimes(t *testing.T) {
	const now = 10_000
	run := reconcile.JobRun{Job: 7, Attempt: 2, Epoch: 40, Gang: []workload.DeviceID{"a/0", "b/0"}, Failures: 1, Started: now - 900,
		Stop: workload.CodeCancelled}
	want := &pb.JobRun{Job: 7, Attempt: 2, Epoch: 40, Gang: []string{"a/0", "b/0"}, Failures: 1, StartedAgoMs: 900, Stop: "CANCELLED"}
	expect.Equal(t, "while it runs", JobRunToProto(run, now), want)
	run.End = &reconcile.Report{ExitCode: 3, At: now - 200, Warning: "lost files"}
	want.End = &pb.WorkloadEvent{ExitCode: 3, AtMs: now - 200, Warning: "lost files"}
	want.EndedAgoMs = 200
	expect.Equal(t, "after its end", JobRunToProto(run, now), want)
}
