package sessions

import (
	"github.com/sluice-project/sluice/workload"
)

// trusted is the digest of the authorities that the node goes by, as it told last.
func (s *session) trusted() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.trusts
}

func (s *session) hearTrusts(digest []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.trusts = digest
}

// trustsWanted is what nodes are told to go by; nil where there never was another authority.
func (s *Service) trustsWanted() []byte {
	if s.group.View().Authority.Step == "" {
		return nil
	}
	return s.conf.Keys.Trust().Wanted()
}

// Trusts is the digest of the authorities that a node goes by; nil where it is not connected.
func (s *Service) Trusts(node workload.NodeID) []byte {
	if ses := s.hub.session(node); ses != nil {
		return ses.trusted()
	}
	return nil
}

// EndAll ends every session. The agents come again.
func (s *Service) EndAll(why error) {
	for _, ses := range s.hub.all() {
		ses.cancel(why)
	}
}
