package agent

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/agent/reconcile"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// reportReplicas sends the readiness and load that have changed. A new leader gets all of them.
func (a *Agent) reportReplicas(now map[reconcile.RunID]workload.ReplicaStatus) {
	if !a.controller.Up() {
		return
	}
	if id, lent := a.lendingRun(); lent {
		now[id] = a.lending.status.Replica
	}
	var report pb.Report
	for _, id := range slices.Sorted(maps.Keys(now)) {
		run, live := a.controller.State.Runs[id]
		before, sent := a.session.replicas[id]
		if !live || (sent && before == now[id]) {
			continue
		}
		job, attempt := run.Attempt()
		report.Replicas = append(report.Replicas, wire.ReplicaToProto(workload.AttemptID{Job: job, Attempt: attempt}, now[id]))
	}
	a.session.replicas = now
	if len(report.Replicas) > 0 {
		a.send(&pb.AgentMessage{Body: &pb.AgentMessage_Report{Report: &report}})
	}
}
