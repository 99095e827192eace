package planner

import (
	"maps"
	"slices"

	"github.com/sluice-project/sluice/workload"
)

// wouldResume reports whether own work would soon have its devices back, because a price or a target gives a
// successor's power to miners. Own work keeps those miners out, so that successor would lose to them only after its start.
func (c *stopCheck) wouldResume(victim *jobEntry) bool {
	if !victim.claim.unpriced {
		return false
	}
	b, prices := c.Board, map[int64]int64{}
	steered := slices.ContainsFunc(b.Problem.Rows, steers)
	return slices.ContainsFunc(c.startingJobs(), func(pos int) bool {
		id := b.offering.jobs[pos]
		isSafe := b.queue.owed[id] || (!steered && b.outbidsMiners(c.Result.Plan.Jobs[pos], prices))
		return !isSafe && !c.afterVictims().Places(id)
	})
}

// afterVictims decides between the round's starts and the miners, as if its victims and all dwells had ended.
func (c *stopCheck) afterVictims() *Round {
	if c.longRun != nil {
		return c.longRun
	}
	b := c.Board
	t := b.terms.keeping(slices.DeleteFunc(slices.Clone(b.active), c.Stops))
	t.later, t.exclusive, t.successors = true, true, map[workload.JobID]bool{}
	for _, id := range c.successors {
		t.successors[id] = true
	}
	t.evicted = map[workload.JobID]workload.Reason{}
	for _, id := range c.preempted() {
		t.evicted[id] = preemptedBy()
	}
	maps.Copy(t.evicted, b.terms.evicted)
	c.longRun = c.restart(c.Round, t)
	return c.longRun
}
