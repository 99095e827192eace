package state

import "github.com/sluice-project/sluice/scheduler/model/config"

// AsDelta returns the same change with only the documents that differ from the state's. It needs
// version 12.
func (c PolicyChanged) AsDelta(s *State) *PolicyChanged {
	over := s.Revision
	c.Documents, c.Delta, c.Over = nil, s.deltaBase().DeltaTo(c.Documents), &over
	return &c
}

// deltaBase returns the policy to which a delta applies. It has no Overrides, as orders change those
// between two revisions.
func (s *State) deltaBase() *config.Set { return s.Policy.Without(config.KindOverride) }
