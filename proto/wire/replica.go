package wire

import (
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/workload"
)

// ReplicaToProto converts the status of a replica's attempt.
func ReplicaToProto(id workload.AttemptID, s workload.ReplicaStatus) *pb.ReplicaReport {
	return &pb.ReplicaReport{Job: uint64(id.Job), Attempt: int32(id.Attempt), Port: int32(s.Port), Ready: s.Ready, Load: s.Load, Note: s.Note,
		WorkStartedMs: int64(s.WorkStarted), Working: s.Working, Unproven: s.Unproven, Unused: s.Unused, Arrivals: s.Arrivals, Served: s.Served}
}

// ReplicaFromProto is the inverse of ReplicaToProto. It bounds the load, which a tenant's program reports.
func ReplicaFromProto(m *pb.ReplicaReport) (workload.AttemptID, workload.ReplicaStatus) {
	id := workload.AttemptID{Job: workload.JobID(m.GetJob()), Attempt: int(m.GetAttempt())}
	return id, workload.ReplicaStatus{Port: int(m.GetPort()), Ready: m.GetReady(), Load: min(m.GetLoad(), workload.MaxLoad), Note: m.GetNote(),
		WorkStarted: workload.Instant(max(m.GetWorkStartedMs(), 0)), Working: m.GetWorking(), Unproven: m.GetUnproven(),
		Unused: m.GetUnused(), Arrivals: m.GetArrivals(), Served: m.GetServed()}
}
