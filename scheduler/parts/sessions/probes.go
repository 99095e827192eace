package sessions

import (
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// storeProbes keeps the results that a report carries, if it carries any.
func (s *session) storeProbes(m *sluicev1.Probes) {
	if m == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.probes = wire.ProbesFromProto(m)
}

// probes returns the latest results of a node. They end with its session.
func (h *hub) probes(id workload.NodeID) []workload.ProbeResult {
	s := h.session(id)
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.probes
}
