package sessions

import (
	"maps"
	"sync"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/parts/part"
	"github.com/sluice-project/sluice/workload"
)

// replicaStore holds the newest readiness and load of each running replica.
type replicaStore struct {
	mu       sync.Mutex
	statuses map[workload.AttemptID]workload.ReplicaStatus
}

// reset drops the reports of an earlier term.
func (b *replicaStore) reset() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.statuses = nil
}

// prune drops the attempts that have ended.
func (b *replicaStore) prune(v *state.View) {
	b.mu.Lock()
	defer b.mu.Unlock()
	maps.DeleteFunc(b.statuses, func(id workload.AttemptID, _ workload.ReplicaStatus) bool {
		a, _ := v.Jobs.At(id.Job).Current()
		ended := a.Number == id.Attempt && a.Phase.Final()
		return ended || a.Number > id.Attempt || !v.Jobs.Has(id.Job)
	})
}

// storeReplicas keeps a node's reports of its own replicas.
func (s *Service) storeReplicas(node workload.NodeID, reports []*sluicev1.ReplicaReport) {
	if len(reports) == 0 {
		return
	}
	v := s.group.View()
	s.replicas.mu.Lock()
	defer s.replicas.mu.Unlock()
	if s.replicas.statuses == nil {
		s.replicas.statuses = map[workload.AttemptID]workload.ReplicaStatus{}
	}
	for _, m := range reports {
		id, status := wire.ReplicaFromProto(m)
		if a, known := v.Jobs.At(id.Job).Current(); known && a.Number == id.Attempt && a.Devices[0].Node() == node {
			status.Note = part.Clip(status.Note)
			s.replicas.statuses[id] = status
		}
	}
}

// Replica returns the newest report of a replica's attempt. Only the leader has reports.
func (s *Service) Replica(id workload.AttemptID) (workload.ReplicaStatus, bool) {
	if !s.group.Leads() {
		return workload.ReplicaStatus{}, false
	}
	s.replicas.mu.Lock()
	defer s.replicas.mu.Unlock()
	status, heard := s.replicas.statuses[id]
	return status, heard
}
