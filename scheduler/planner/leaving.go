package planner

import (
	"slices"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/scheduler/decide/solve"
	"github.com/sluice-project/sluice/scheduler/state"
	"github.com/sluice-project/sluice/workload"
)

// beingLeft reports whether a stopped job may still be saving on a device that no other has yet.
func beingLeft(d state.Device) bool { return d.Leaving != 0 && d.Assigned.Kind != workload.Training }

// waiters counts the jobs that the round gives a device which is being left: each would wait for
// as long as the other job takes to save.
func (r *Round) waiters() (n int) {
	b := r.Board
	for _, on := range r.Jobs {
		if slices.ContainsFunc(on, func(i int) bool { return beingLeft(*b.View.Devices.Ref(b.stock.devices[i])) }) {
			n++
		}
	}
	return n
}

// spared decides anew without the devices that are being left. The answer stands if it stops no
// further job, and more jobs start at once. A job that it leaves without a place takes such a
// device in the next round, where nothing else is left.
func (r *Round) spared(budget decide.Budget) (*Round, *solve.Warm, bool) {
	b := r.Board
	t := b.terms
	t.spared = true
	s, next := compose(b.View, b.Policy, b.Now, b.Wall, t).decide(r.warm, budget)
	left := 0
	for pos, id := range b.offering.jobs {
		if at, ok := s.Board.offering.jobAt[id]; len(r.Jobs[pos]) == 0 || (ok && len(s.Jobs[at]) >= len(r.Jobs[pos])) {
			continue
		}
		if b.Problem.Jobs[pos].Current != decide.None {
			return nil, nil, false
		}
		left++
	}
	return s, next, left < r.waiters()
}

// survivors names the devices that queued jobs had when they lost a node, by the job. Each goes
// back there, to its data and caches, and takes a spare node for the lost one alone.
func (dw *dwell) survivors() map[int]uint64 {
	out := map[int]uint64{}
	for _, id := range dw.queue.asked {
		a, _ := dw.View.Jobs.Ref(id).Current()
		if a.Phase != workload.Lost {
			continue
		}
		for _, dev := range a.Devices {
			if i, inside := dw.stock.place[dev]; inside {
				out[i] = uint64(id)
			}
		}
	}
	return out
}
