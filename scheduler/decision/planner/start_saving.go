package planner

import (
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// savingRule has a preempted job wait for the stronger jobs that still save, are about to retry, or can preempt a job once it
// has started, unless there is room for all. It would otherwise take their next GPUs, and be preempted again seconds later.
var savingRule = startRule{
	rank:   9,
	allows: func(f *startFilter, c candidate) bool { return c.waits || f.savingAhead(c) == nil },
	explain: func(f *startFilter, refused []candidate) workload.Reason {
		return whyKeptFor(f.savingAhead(refused[0]))
	},
}

// whyKeptFor is the reason of a job whose GPUs a preempted job is about to need.
func whyKeptFor(j *state.Job) workload.Reason {
	return workload.Why(workload.CodeReserved, workload.FigForJob.Of(int64(j.ID)), workload.FigGang.Of(int64(narrowest(j.Spec.Gang))))
}

// maxRetryWait is the longest that a job waits for another's back-off. It covers the first five failures.
const maxRetryWait = 3 * time.Minute

// returnWait is how long a preempted job goes before weaker ones, although no round has found it a place.
const returnWait = 30 * time.Second

// mayAwaitRival reports whether savingRule may be what a job waits for. The miners that start meanwhile get no dwell
// against it.
func (b *base) mayAwaitRival(j *state.Job) bool {
	if j.Reason.Code != workload.CodeReserved {
		return false
	}
	last, _ := j.Current()
	return last.Preempted && b.Now < last.Ended.Add(maxRetryWait+returnWait)
}

// retriesSoon reports whether a queued job's back-off after a failure ends soon, and it may then preempt another.
func (b *base) retriesSoon(j *state.Job) bool {
	if j.Spec.Replica != nil && b.View.KeepsFailing(j) {
		return false
	}
	return len(j.Attempts) > 0 && j.NotBefore <= b.Wall.Add(maxRetryWait)
}

// savingJobs holds the preempted or failed jobs that are about to ask for devices again.
type savingJobs struct {
	jobs []*state.Job
	// blocked holds the queued jobs that may preempt in one of the next rounds.
	blocked []*state.Job
	free    []int // free counts each class's devices without a job.
	// covered holds those that will fit into the rest of their tenant's guarantee.
	covered map[workload.JobID]bool
}

func newSaving(as *excluded, s *inventory, q *queue) (out savingJobs) {
	if len(q.asked) == 0 {
		return out
	}
	outOfReach := func(id workload.DeviceID) bool { return s.View.Nodes.At(id.Node()).Silent }
	for _, e := range s.activeJobs {
		j, a := e.job, e.attempt
		returns := a.Preempted || (a.Code != 0 && !e.replica) // The rest of a gang stops when one rank has failed.
		if !e.runs && a.Phase == workload.Stopping && returns && !j.Held && !slices.ContainsFunc(a.Devices, outOfReach) {
			out.jobs = append(out.jobs, j)
		}
	}
	out.jobs = append(out.jobs, s.retrying...)
	out.blocked = slices.Concat(q.blockedByStarts(), q.justPreempted())
	if len(out.jobs)+len(out.blocked) == 0 {
		return out
	}
	out.covered = q.coveredOnReturn(out.jobs)
	out.free = s.freeDevices(as)
	return out
}

// blockedByStarts returns the head of each kind that outranks the lowest of the starting jobs.
func (q *queue) blockedByStarts() (blocked []*state.Job) {
	var lowest *stopRank
	for _, e := range q.activeJobs {
		if !e.runs || e.started != 0 {
			continue
		}
		if rank := q.runningRank(e); lowest == nil || rank.compare(*lowest) < 0 {
			lowest = &rank
		}
	}
	if lowest == nil {
		return nil
	}
	for _, k := range q.kins {
		if head := k.members[0]; k.asked > 0 && q.waitingRank(head.entry, q.owed[head.id]).outranks(*lowest) {
			blocked = append(blocked, head.entry.job)
		}
	}
	return blocked
}

// justPreempted returns the head of each kind that has just been preempted. A target may refuse it in one round, and
// let it preempt in the next.
func (q *queue) justPreempted() (jobs []*state.Job) {
	if q.Policy.Count(config.KindTarget) == 0 {
		return nil
	}
	for _, k := range q.kins {
		head := k.members[0].entry.job
		if last, _ := head.Current(); k.asked > 0 && last.Preempted && q.Now < last.Ended.Add(returnWait) {
			jobs = append(jobs, head)
		}
	}
	return jobs
}

// coveredOnReturn returns those of some saving jobs that their tenants' guarantees will cover once they queue again.
func (q *queue) coveredOnReturn(saving []*state.Job) map[workload.JobID]bool {
	used := map[workload.TenantName]int{}
	for id := range q.owed { // The order does not matter for sums.
		j := q.View.Jobs.Ref(id)
		width := narrowest(j.Spec.Gang)
		if a, _ := j.Current(); j.Phase == workload.Active {
			width = len(a.Devices)
		}
		used[j.Spec.Tenant] += width
	}
	covered := map[workload.JobID]bool{}
	for _, j := range saving {
		tenant, width := q.Policy.Tenant(j.Spec.Tenant), narrowest(j.Spec.Gang)
		if tenant != nil && used[j.Spec.Tenant]+width <= tenant.Guarantee {
			used[j.Spec.Tenant] += width
			covered[j.ID] = true
		}
	}
	return covered
}

// savingAhead returns a stronger job that will need the candidate's devices, or nil.
func (f *startFilter) savingAhead(c candidate) *state.Job {
	last, _ := c.job.Current()
	if f.saving.free == nil || !last.Preempted || f.queue.owed[c.job.ID] {
		return nil
	}
	// In a large cluster some job is always about to start or return, so the wider cautions last only shortly after a stop.
	rivals, isScarce := f.saving.jobs, false
	if f.Now < last.Ended.Add(maxRetryWait) {
		rivals = slices.Concat(rivals, f.saving.blocked)
		// A cap, a target or a promise to the grid may leave room for only one job, whatever is free.
		isScarce = f.Policy.Count(config.KindTarget)+len(f.calls.bySite) > 0 || f.headroom.capped(c.class)
	}
	group := f.inventory.groupOf(c.class)
	room := group.sum(f.saving.free) - c.width
	for _, j := range rivals {
		if !f.goesBefore(j, c.job) {
			continue
		}
		if isScarce {
			return j
		}
		if narrowest(j.Spec.Gang) > len(group.devices) || !f.inventory.trainsOn(&j.Spec, *group) {
			continue
		}
		room -= widest(j.Spec.Gang)
		if room < 0 {
			return j
		}
	}
	return nil
}

// goesBefore reports whether a job that is about to ask for devices could take those of another.
func (f *startFilter) goesBefore(j, other *state.Job) bool {
	claim, others := f.claimOf(j).base(), f.claimOf(other).base()
	mayBeMinimum := j.Spec.Replica != nil && f.minimums.extra[other.ID] && claim == others
	return j != other && (claim > others || mayBeMinimum || f.saving.covered[j.ID] || f.queue.owed[j.ID])
}
