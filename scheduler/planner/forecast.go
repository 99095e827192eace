package planner

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decide"
	"github.com/sluice-project/sluice/workload"
)

// Expected is when a job starts and ends at the latest if the jobs before it run no longer
// than their time limits and no stronger one comes. Start is 0 for one that runs; End is 0
// for one without a limit of its own.
type Expected struct {
	Start, End workload.Instant
	Before     int // jobs on whose time limits the start rests
}

// slot is a device and when it will be free of jobs.
type slot struct {
	at  workload.Instant
	dev int
	job workload.JobID // which leaves it then
}

// Forecast plays the queue on, each class of devices by itself: the strongest claim takes
// what comes free first. Left out are jobs that wait for something that has no date, such
// as a price, a cap or a tenant's limit, those behind one of an unknown length, and those
// that the round did not ask about.
func (r *Round) Forecast() map[workload.JobID]Expected {
	b := r.Board
	out := map[workload.JobID]Expected{}
	free := make([]slot, len(b.stock.devices))
	for i := range free {
		free[i].dev = i
	}
	for pos, on := range r.Jobs {
		if len(on) == 0 {
			continue
		}
		j := b.View.Jobs.At(b.offering.jobs[pos])
		end := b.endOfRun(&j)
		for _, i := range on {
			free[i] = slot{end, i, j.ID}
		}
		if end < never {
			out[j.ID] = Expected{End: end}
		}
	}
	classes := make([][]slot, len(b.stock.classes))
	for ci, c := range b.stock.classes {
		for _, i := range c.devices {
			classes[ci] = append(classes[ci], free[i])
		}
		slices.SortStableFunc(classes[ci], func(x, y slot) int { return cmp.Compare(x.at, y.at) })
	}
	var queue []member
	for _, k := range b.queue.kins {
		queue = append(queue, k.members[:k.asked]...)
	}
	slices.SortFunc(queue, stronger)
	for _, m := range queue {
		pos, on := b.offering.jobAt[m.id]
		if (on && len(r.Jobs[pos]) > 0) || !dated(b.View.Jobs.At(m.id).Reason.Code) {
			continue
		}
		if e, ok := b.stock.expect(m.id, classes); ok {
			out[m.id] = e
		}
	}
	return out
}

// dated tells whether what a job waits for ends with the jobs before it.
func dated(c workload.Code) bool {
	switch c {
	case workload.CodeNoFit, workload.CodeReserved, workload.CodeHeld, workload.CodeIntegrality, workload.CodeDwell, workload.CodeNew, workload.CodeQueue:
		return true
	}
	return false
}

// expect seats a waiting job where it could start first, and has it leave at its limit.
func (s *stock) expect(id workload.JobID, classes [][]slot) (Expected, bool) {
	j := s.View.Jobs.At(id)
	width := narrowest(j.Spec.Gang)
	best, seats := decide.None, []int(nil)
	for ci := range s.classes {
		if _, bound := s.localTo(j); bound || !s.trains(j.Spec, s.classes[ci]) {
			continue
		}
		on := s.seats(classes[ci], width, min(j.Spec.Gang.PerNode, width))
		if on != nil && (best == decide.None || classes[ci][on[width-1]].at < classes[best][seats[width-1]].at) {
			best, seats = ci, on
		}
	}
	if best == decide.None {
		return Expected{}, false
	}
	slots := classes[best]
	e := Expected{Start: max(slots[seats[width-1]].at, s.Now)}
	end, known := never, e.Start < never
	if limit := j.Spec.Limits.Time; known && limit > 0 {
		e.End = e.Start.Add(limit)
		end = e.End.Add(j.Spec.Checkpoint.Grace + time.Minute)
	}
	var before []workload.JobID
	for _, i := range seats {
		if o := slots[i].job; o != 0 && !slices.Contains(before, o) {
			before = append(before, o)
		}
		slots[i].at, slots[i].job = end, id
	}
	e.Before = len(before)
	slices.SortStableFunc(slots, func(x, y slot) int { return cmp.Compare(x.at, y.at) })
	return e, known
}

// seats picks the devices that come free first, by whole shares of nodes where there are
// any; slots ascend. nil: there are too few.
func (s *stock) seats(slots []slot, width, share int) []int {
	if len(slots) < width {
		return nil
	}
	out := make([]int, 0, width)
	byNode := map[int][]int{}
	for i, free := range slots {
		if share <= 1 && len(out) < width {
			out = append(out, i)
		} else if share > 1 {
			n := s.units[free.dev].node
			if byNode[n] = append(byNode[n], i); len(byNode[n]) == share {
				out = append(out, byNode[n]...) // complete with its last, so that these ascend
			}
		}
		if len(out) >= width {
			return out
		}
	}
	return nil
}
