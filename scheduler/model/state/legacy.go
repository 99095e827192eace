package state

import (
	"cmp"

	"github.com/sluice-project/sluice/workload/legacy"
)

// Upgrade describes the cluster just before its first raise to version 12 or later.
type Upgrade struct {
	From     int   `json:"from"`     // It is the version of the commands until then.
	Revision int64 `json:"revision"` // It is the policy store's revision then.
}

// upgradedFrom is the version whose behaviours the cluster's users expect.
func (s *State) upgradedFrom() int { return cmp.Or(s.Upgrade.From, s.Schema) }

// Keeps reports whether a behaviour of an earlier release holds in this cluster. It holds from the
// upgrade, through the raise, until the Cluster document retires it.
func (s *State) Keeps(b legacy.Behaviour) bool {
	from := s.upgradedFrom()
	return !FeatureKeptBehaviours.In(from) && legacy.Kept(b, from, s.Policy.Cluster().Retire)
}
