package planner

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/decide"
	"github.com/sluice-project/sluice/workload"
)

// Expected is a job's latest start and end, provided that earlier jobs keep their time limits and no stronger
// claim arrives. Start is 0 for a running job, and End is 0 for a job without a time limit.
type Expected struct {
	Start, End workload.Instant
	Before     int // Before counts the jobs whose time limits the start depends on.
}

// slot is a device and when it will be free of jobs.
type slot struct {
	at  workload.Instant
	dev int
	job workload.JobID // This job leaves the device then.
}

// Forecast simulates the queue for each class of devices: the strongest claim takes what comes free first. It
// leaves out jobs that wait for something without a date (a price, a cap or a tenant's limit), jobs behind one of
// unknown length, and jobs that the round did not consider.
func (r *Round) Forecast() map[workload.JobID]Expected {
	b := r.Board
	out := map[workload.JobID]Expected{}
	free := make([]slot, len(b.inventory.devices))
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
	classes := make([][]slot, len(b.inventory.classes))
	for ci, c := range b.inventory.classes {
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
		if (on && len(r.Jobs[pos]) > 0) || !hasKnownEnd(b.View.Jobs.At(m.id).Reason.Code) {
			continue
		}
		if e, ok := b.inventory.forecastJob(m.id, classes); ok {
			out[m.id] = e
		}
	}
	return out
}

// hasKnownEnd reports whether a job's wait ends when the jobs before it end.
func hasKnownEnd(c workload.Code) bool {
	switch c {
	case workload.CodeNoFit, workload.CodeReserved, workload.CodeHeld, workload.CodeIntegrality, workload.CodeDwell, workload.CodeNew, workload.CodeQueue:
		return true
	}
	return false
}

// forecastJob places a waiting job where it could start first, and frees its devices at its time limit.
func (s *inventory) forecastJob(id workload.JobID, classes [][]slot) (Expected, bool) {
	j := s.View.Jobs.At(id)
	width := narrowest(j.Spec.Gang)
	best, seats := decide.None, []int(nil)
	for ci := range s.classes {
		if _, bound := s.localTo(j); bound || !s.trains(j.Spec, s.classes[ci]) {
			continue
		}
		on := s.earliestSlots(classes[ci], width, min(j.Spec.Gang.PerNode, width))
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

// earliestSlots picks the devices that come free first, in groups of share per node. slots must ascend. It returns
// nil if there are too few.
func (s *inventory) earliestSlots(slots []slot, width, share int) []int {
	if len(slots) < width {
		return nil
	}
	out := make([]int, 0, width)
	byNode := map[int][]int{}
	for i, free := range slots {
		if share == 0 {
			out = append(out, i)
		} else {
			n := s.units[free.dev].node
			if byNode[n] = append(byNode[n], i); len(byNode[n]) == share {
				out = append(out, byNode[n]...) // A group is added with its last slot, so the groups ascend.
			}
		}
		if len(out) >= width {
			return out
		}
	}
	return nil
}
