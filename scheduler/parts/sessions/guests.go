package sessions

import (
	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/workload"
)

// storeGuest keeps what a report says of the node's guest, if it says anything.
func (s *session) storeGuest(m *sluicev1.GuestReport) {
	if m == nil {
		return
	}
	report := wire.GuestFromProto(m)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.guest = report
}

// guest returns a node's newest report of its guest. It ends with the node's session.
func (h *hub) guest(id workload.NodeID) (workload.GuestReport, bool) {
	s := h.session(id)
	if s == nil {
		return workload.GuestReport{}, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.guest, s.guest.Guest != ""
}

// GuestDemand returns what a service's guest asks for. Only the leader has reports.
func (s *Service) GuestDemand(spec workload.ServiceSpec) (leader.GuestNeeds, error) {
	return leader.GuestDemand(s.group.View(), spec, s.hub.guest)
}
