package config

import "github.com/sluice-project/sluice/workload/legacy"

// UpgradedFrom returns the same policy for a cluster that was upgraded from a version of the commands.
func (s *Set) UpgradedFrom(version int) *Set {
	c := s.clone()
	c.from = version
	return c
}

// Keeps reports whether a behaviour of an earlier release holds. Ask a policy that state.Rules has
// returned: only that knows whether the cluster was upgraded.
func (s *Set) Keeps(b legacy.Behaviour) bool {
	return s != nil && legacy.Kept(b, s.from, s.Cluster().Retire)
}
