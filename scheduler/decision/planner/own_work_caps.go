package planner

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// shedOwnWork decides again if a cap stops a paid job or a customer's machine, while an unpriced job keeps its power.
func (r *Round) shedOwnWork(solver solver) *Round {
	if !r.Board.hasOwnWork() || r.paidDevicesLost() == 0 {
		return r
	}
	evicted := r.ownWorkOverCaps()
	if !slices.ContainsFunc(slices.Collect(maps.Keys(evicted)), r.Places) {
		return r
	}
	t := solver.first.terms
	maps.Copy(evicted, t.evicted) // An earlier cause stays the reason.
	t.evicted = evicted
	result := solver.restart(r, t)
	return r.choose(result, forGuarantees, result.paidDevicesLost() < r.paidDevicesLost())
}

// paidDevicesLost counts the customers' machines that rest, and the devices of the paid jobs that the round stops.
func (r *Round) paidDevicesLost() int {
	lost := r.hostedResting()
	for _, id := range r.preempted() {
		if e := r.Board.entryOf(id); !e.claim.unpriced {
			lost += e.width
		}
	}
	return lost
}

// ownWorkOverCaps returns the running unpriced jobs that do not fit under the caps once paid work has its power.
func (r *Round) ownWorkOverCaps() map[workload.JobID]workload.Reason {
	b, room := r.Board, r.Board.newJobRoom()
	var own, stopped []int
	for pos, e := range b.offering.entries {
		switch {
		case !e.active:
		case e.claim.unpriced && !b.queue.owed[e.id]:
			own = append(own, pos)
		case len(r.Jobs[pos]) > 0:
			room.add(b.Problem.Jobs[pos].Current)
		case r.stops[e.id].cause != state.StopRank:
			stopped = append(stopped, pos)
		}
	}
	for _, pos := range stopped { // A paid job that would not fit anyway is no cause for a further stop.
		if f := b.Problem.Jobs[pos].Current; room.fits(f) {
			room.add(f)
		}
	}
	room.addHosted()
	slices.SortStableFunc(own, func(x, y int) int {
		first, second := b.offering.entries[x], b.offering.entries[y]
		return cmp.Or(workload.CompareBool(len(r.Jobs[y]) > 0, len(r.Jobs[x]) > 0),
			cmp.Compare(b.rankOf(second.id), b.rankOf(first.id)), cmp.Compare(b.lostMillis(second), b.lostMillis(first)))
	})
	over := map[workload.JobID]workload.Reason{}
	for _, pos := range own {
		f := b.Problem.Jobs[pos].Current
		if zone := room.fullZone(f); zone != decide.None {
			over[b.offering.jobs[pos]] = b.preemptedByCap(zone)
		} else {
			room.add(f)
		}
	}
	return over
}
