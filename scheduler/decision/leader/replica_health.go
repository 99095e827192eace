package leader

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// unreadableAfter is how long after minReady a canary's metrics may still answer with an error.
const unreadableAfter = 15 * time.Second

const noProgress = "which shows no progress"

// limitHung leaves the stage Hung to at most one of the replicas that have served, and to none that may still work.
// Replicas that fail together often share a passing cause, so the next one waits until no other stops or loads.
func (c stageClock) limitHung(v *state.View, svc state.Service, replicas []scaling.Replica, reports ServiceReports, now Now) {
	replacing := stopping(v, svc) || slices.ContainsFunc(replicas, func(r scaling.Replica) bool {
		return r.Stage == scaling.Starting && !r.Canary && !hasServed(v.Jobs.At(r.ID), reports)
	})
	for i, r := range replicas {
		j, entry := v.Jobs.At(r.ID), c[r.ID]
		switch {
		case r.Stage != scaling.Hung || !hasServed(j, reports):
		case mayWork(j, reports):
			replicas[i].Stage = scaling.Unready
		case r.Canary || r.Frozen || r.Leaving: // None of these makes room for a successor.
		case replacing:
			entry.keptUntil = now.Steady + hungAfter // This bridges the time between a stop and the successor's start.
			c[r.ID], replicas[i].Stage = entry, scaling.Unready
		case now.Steady < entry.keptUntil:
			replicas[i].Stage = scaling.Unready
		default:
			replacing = true
		}
	}
}

// hasServed reports whether a replica's attempt has been ready before now. The log lacks that if the node had no
// leader then.
func hasServed(j state.Job, reports ServiceReports) bool {
	a, _ := j.Current()
	status, _ := replicaStatus(j, reports)
	return a.Readiness.Startup > 0 || status.Served && !status.Ready
}

// mayWork reports whether a replica that the log calls unready still works, or has just recovered.
func mayWork(j state.Job, reports ServiceReports) bool {
	if status, heard := replicaStatus(j, reports); heard {
		return status.Working || status.Ready
	}
	a, _ := j.Current()
	return a.Readiness.Working
}

// checkProgress judges a canary that has been ready for overdue beyond minReady. One good report proves it. With
// neither proof nor fault, the trial goes on.
func checkProgress(v *state.View, svc state.Service, canary state.Job, reports ServiceReports,
	others traffic, overdue time.Duration) (proven bool, fault string) {
	status, heard := replicaStatus(canary, reports)
	timeout := workload.DefaultStallTimeout
	if serve := canary.Spec.Serving(); serve != nil {
		timeout = cmp.Or(serve.StallTimeout, timeout)
	}
	switch {
	case !heard:
		return false, ""
	case status.Unproven:
		fault = noProgress
	case status.Load < 0 && hasLoad(canary) && !lacksMetrics(v, svc, reports):
		fault, timeout = "whose load cannot be read", unreadableAfter
	case status.Unused:
		return others.checkUnused(overdue)
	default:
		return true, ""
	}
	if overdue < timeout {
		return false, ""
	}
	return false, fault
}

// hasLoad reports whether a replica should report a load.
func hasLoad(j state.Job) bool { return j.Spec.Serving() == nil || j.Spec.Serving().HasLoad() }

// lacksMetrics reports whether the last good revision names a load that cannot be read. Its canary is then no worse.
func lacksMetrics(v *state.View, svc state.Service, reports ServiceReports) (lacks bool) {
	for _, j := range v.Replicas(svc) {
		status, heard := replicaStatus(j, reports)
		if !heard || !status.Ready || j.Spec.Replica.Revision > svc.Serving().Number {
			continue
		}
		if status.Load >= 0 || status.Unproven || !hasLoad(j) {
			return false
		}
		lacks = true
	}
	return lacks
}
