package leader

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
)

// changedStandings lists the replicas whose standing differs from the log's, given how many the demand needs.
func changedStandings(v *state.View, needed int, replicas []scaling.Replica, now Now) (changed []state.ReplicaStanding) {
	if !v.Has(state.FeatureHealingServices) {
		return nil
	}
	spare := scaling.Spare(needed, replicas)
	for _, r := range replicas {
		logged := v.Jobs.Ref(r.ID).Standing
		standing := state.Standing{Spare: r.Stage == scaling.Hung || slices.Contains(spare, r.ID)}
		if r.Busy {
			standing.BusySince = cmp.Or(logged.BusySince, now.Market)
		}
		if standing != logged {
			changed = append(changed, state.ReplicaStanding{Job: r.ID, Standing: standing})
		}
	}
	return changed
}
