package sessions

import (
	"github.com/sluice-project/sluice/workload"
)

// trustDigest returns the digest of the authorities that the node last reported to trust.
func (s *session) trustDigest() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.trusts
}

func (s *session) setTrustDigest(digest []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trusts = digest
}

// wantedTrustDigest returns the digest that nodes should have. It is nil if the authority was never replaced.
func (s *Service) wantedTrustDigest() []byte {
	if s.group.View().Authority.Step == "" {
		return nil
	}
	return s.conf.Keys.Trust().Wanted()
}

// TrustDigest returns the digest of the authorities that a node trusts, or nil if it is not connected.
func (s *Service) TrustDigest(node workload.NodeID) []byte {
	if ses := s.hub.session(node); ses != nil {
		return ses.trustDigest()
	}
	return nil
}

// EndAll ends every session. The agents reconnect.
func (s *Service) EndAll(why error) {
	for _, ses := range s.hub.all() {
		ses.cancel(why)
	}
}
