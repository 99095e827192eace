package audit

import (
	"fmt"

	"github.com/sluice-project/sluice/scheduler/model/state"
)

// describeEarlierRestores describes the restores of a cluster whose log could not note them. The raise
// that makes notes possible is the first chance.
func describeEarlierRestores(s *state.State, c state.SchemaRaised) func(state.Result) []Entry {
	if s.Has(state.FeatureAuditNotes) || !state.FeatureAuditNotes.In(c.To) || len(s.Revived) == 0 {
		return nil
	}
	var entries []Entry
	for _, r := range s.Revived {
		why := fmt.Sprintf("the cluster was rescued or restored at %s; the last entry kept is %d", formatTime(r.At), r.After)
		entries = append(entries, newEntry("noted a restore of", "cluster", "", why)...)
	}
	return fixedEntries(entries)
}
