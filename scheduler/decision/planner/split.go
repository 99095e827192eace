package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// A GPU on which a pool or a miner fails has fewer options than its neighbours, and so another class. A gang needs
// one class, and does not care what its GPUs could mine.

// poolsOf returns the pools and miners that the round counts as working on a device.
func (b *base) poolsOf(d *state.Device) market.Pools {
	if len(d.Avoids) > 0 && d.Kind == workload.GPU && (b.terms.joined || b.terms.granted[d.ID]) {
		return d.AllPools(b.Policy.Set)
	}
	return d.Pools(b.Policy.Set)
}

// joinSplitClasses starts the gangs that only such a split keeps waiting. One solve without the failures finds
// their GPUs, and a second decides for all others as they are.
func (r *Round) joinSplitClasses(solver solver) *Round {
	b := r.Board
	waiting := slices.DeleteFunc(slices.Clone(b.queue.asked), func(id workload.JobID) bool {
		return narrowest(b.View.Jobs.Ref(id).Spec.Gang) == 1 || r.countStarts([]workload.JobID{id}) > 0
	})
	if len(waiting) == 0 || !b.inventory.splitByFailures() {
		return r
	}
	t := b.terms
	t.joined = true
	joined := solver.again(r, t)
	if joined.countStarts(waiting) == 0 {
		return r
	}
	t.joined, t.granted = false, joined.taken()
	if s := solver.again(r, t); s.placesJobsOf(joined) {
		return s
	}
	return r
}

// splitByFailures reports whether two classes of GPUs differ only in what they can mine.
func (s *inventory) splitByFailures() bool {
	seen := map[classKey]market.Pools{}
	for _, c := range s.classes {
		key := c.key
		key.figures = ""
		if pools, twin := seen[key]; twin && pools != c.pools && c.trainable() {
			return true
		}
		seen[key] = c.pools
	}
	return false
}
