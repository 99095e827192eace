package leader

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// changedStandings lists the replicas whose standing differs from the log's, given how many the demand needs.
func changedStandings(v *state.View, needed int, replicas []scaling.Replica, reports ServiceReports, now Now) (changed []state.ReplicaStanding) {
	if !v.Has(state.FeatureHealingServices) {
		return nil
	}
	spare := scaling.Spare(needed, replicas)
	staying := slices.DeleteFunc(slices.Clone(replicas), func(r scaling.Replica) bool { return r.Stage != scaling.Ready || r.Leaving || r.Canary })
	served := len(staying) >= needed
	for _, r := range replicas {
		logged := v.Jobs.Ref(r.ID).Standing
		standing := state.Standing{Spare: r.Stage == scaling.Hung || slices.Contains(spare, r.ID)}
		if served && v.Relocating(v.Jobs.Ref(r.ID), now.Real) != nil { // It need not await the replicas that only linger.
			standing.Spare = true
		}
		if r.Busy {
			standing.BusySince = busySince(v.Jobs.At(r.ID), reports, now)
		}
		if standing != logged {
			changed = append(changed, state.ReplicaStanding{Job: r.ID, Standing: standing})
		}
	}
	return changed
}

// lingering counts the replicas that the log has as spare because the load was low.
func lingering(v *state.View, replicas []scaling.Replica) (n int) {
	for _, r := range replicas {
		if v.Jobs.Ref(r.ID).Standing.Spare && r.Stage != scaling.Hung && !r.Leaving {
			n++
		}
	}
	return n
}

// busySince returns from when on all of a loan's GPUs would have had to work for the work that a stop loses. The
// log's value stays while it is within a minute or a tenth. An agent that reports no start leaves the first sighting.
func busySince(j state.Job, reports ServiceReports, now Now) workload.Instant {
	logged := j.Standing.BusySince
	status, _ := replicaStatus(j, reports)
	if status.WorkStarted == 0 || status.Load <= 0 {
		return cmp.Or(logged, now.Market)
	}
	gpus, speed := int64(j.Spec.Gang.GPUs), max(now.Speed, 1)
	lost := workload.MulDiv(int64(max(now.Real-status.WorkStarted, 0)), min(status.Load, gpus)*speed, gpus, workload.Down)
	since := max(now.Market-workload.Instant(lost), 1)
	if off := int64(max(since-logged, logged-since)); logged != 0 && off <= max(60_000*speed, lost/10) {
		return logged
	}
	return since
}
