package sessions

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/decision/nodeplan"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The leader's duties read the agents' reports through these methods; see duties.Nodes.

// Silence returns for how long a node has said nothing, and whether it has spoken in this term.
func (s *Service) Silence(id workload.NodeID) (time.Duration, bool) { return s.hub.silence(id) }

// ResetSilence counts every node's silence from now.
func (s *Service) ResetSilence() { s.hub.resetSilence() }

// EndSession ends the session of a silent node.
func (s *Service) EndSession(id workload.NodeID) {
	if ses := s.hub.session(id); ses != nil {
		ses.cancel(workload.Errorf(workload.Unavailable, "node %s was silent for more than %s", id, nodeplan.SuspectAfter))
	}
}

// HeardSample returns the newest sample that this server got. Unlike Sample, it never asks another server.
func (s *Service) HeardSample(id workload.DeviceID) (workload.Sample, bool) { return s.hub.sample(id) }

// Probes returns a node's latest attempts to reach pools and miners.
func (s *Service) Probes(id workload.NodeID) []workload.ProbeResult { return s.hub.probes(id) }

// Runs returns the reports on running attempts, and forgets those that have ended.
func (s *Service) Runs(v *state.View, now leader.Now) leader.RunReports {
	s.usage.prune(v)
	s.replicas.prune(v)
	used := map[workload.AttemptID]workload.Usage{}
	for _, id := range s.usage.attempts() {
		if j := v.Jobs.Ref(id.Job); j != nil && j.Spec.Limits.Idle > 0 {
			a, _ := j.Current()
			used[id], _ = s.usage.total(id, a.Devices)
		}
	}
	s.progress.mu.Lock()
	defer s.progress.mu.Unlock()
	return leader.RunReports{Used: used, Steps: s.progress.saves.Steps(), Saves: s.progress.saves.Due(v, now)}
}
