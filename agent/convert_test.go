package agent

import (
	"testing"

	"github.com/sluice-project/sluice/agent/parts/session"
	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// reportFromProto converts a node's report about a workload.
func reportFromProto(e *pb.WorkloadEvent) reconcile.Report {
	return reconcile.Report{Seq: e.GetSeq(), Kind: e.GetKind(), Device: workload.DeviceID(e.GetDevice()), Epoch: workload.Epoch(e.GetEpoch()),
		Job: workload.JobID(e.GetJob()), Attempt: int(e.GetAttempt()), PID: e.GetPid(), StartTicks: e.GetStartTicks(), ExitCode: int(e.GetExitCode()),
		Note: e.GetNote(), At: workload.Instant(e.GetAtMs()), Cause: e.GetCause(), Wait: workload.Instant(e.GetWaitMs()),
		Progress: wire.ProgressFromProto(e.GetProgress(), workload.Instant(e.GetAtMs()).Time()), Used: wire.UsedFromProto(e.GetUsage()), Quit: wire.QuitFromProto(e.GetQuit())}
}

func TestReportRoundTrip(t *testing.T) {
	r := reconcile.Report{Seq: 1, Kind: "exited", Device: "n1/3", Epoch: 2, Job: 3, Attempt: 4, PID: 5, StartTicks: 6, ExitCode: 7, Note: "n", At: 8, Cause: "self"}
	if got := reportFromProto(session.ReportToProto(r)); got != r {
		t.Errorf("report %+v became %+v", r, got)
	}
}
