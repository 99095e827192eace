package planner

import (
	"cmp"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/power"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Slow jobs may outgrow a promise after their start, as when nodes join or the bound falls. They run on for as long
// as they can still save before the first possible call.

// callEvictions returns the slow jobs with which a site could not follow a call that may come at any moment.
func (b *Board) callEvictions() map[workload.JobID]workload.Reason {
	evicted := map[workload.JobID]workload.Reason{}
	for site, calls := range b.calls.bySite { // A job has one site, so the order does not matter.
		for _, c := range calls {
			if c.unannounced && c.stuck > c.boundW {
				b.addCallEvictions(evicted, site, c.call)
			}
		}
	}
	return evicted
}

// slowJob is a running job that could not stop in time for a call.
type slowJob struct {
	*state.Job
	watts int64
}

// addCallEvictions keeps the slow jobs that fit a call's bound, the highest bid first, and evicts the others when their
// lead has come. It counts no more than the start rule, so no evicted job starts again at once. It leaves out silent
// nodes' work, as a short outage must not stop the jobs of other nodes.
func (b *Board) addCallEvictions(evicted map[workload.JobID]workload.Reason, site workload.SiteName, c call) {
	var jobs []slowJob
	for _, id := range b.active {
		j, a, runs := b.attempt(id)
		_, leaves := evicted[id]
		_, listed := b.terms.evicted[id]
		_, ends := b.excluded.ends[id]
		if !runs || leaves || listed || ends || !b.stopsTooSlowly(j, c) || b.View.Devices.Ref(a.Devices[0]).Site != site {
			continue
		}
		job := slowJob{Job: j}
		for _, device := range a.Devices {
			job.watts += b.excluded.stoppableWatts(b.View.Devices.Ref(device))
		}
		jobs = append(jobs, job)
	}
	slices.SortStableFunc(jobs, func(x, y slowJob) int { return cmp.Compare(b.Policy.Bid(y.Spec), b.Policy.Bid(x.Spec)) })
	watts := b.nominalMinimum(site)
	for _, j := range jobs {
		if watts+j.watts <= c.boundW {
			watts += j.watts
		} else if j.watts > 0 && b.Now.Add(b.lead(j.Job)) >= c.from {
			evicted[j.ID] = b.whyTooSlow(j.Job, c, watts+j.watts)
		}
	}
}

// nominalMinimum returns what a site draws if all its devices obey an order to rest.
func (b *base) nominalMinimum(site workload.SiteName) (watts int64) {
	rater := b.View.Rater(b.Policy.Set)
	for _, d := range b.refs {
		if d.Site == site && d.Use.Kind != workload.Offline {
			watts += power.Of(d, rater.Rate(d), power.Nominal, b.Now).Min()
		}
	}
	return watts
}
