package explain

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/workload"
)

// Expected is a job's latest start and end, provided that earlier jobs keep their time limits and no stronger
// claim arrives. Start is 0 for a running job, and End is 0 for a job without a time limit.
type Expected struct {
	Start, End workload.Instant
	Before     int // Before counts the jobs whose time limits the start depends on.
}

// Forecast simulates the queue for each group of devices: the strongest claim takes what comes free first. It
// leaves out jobs that wait for something without a date (a price, a cap or a tenant's limit), jobs behind one of
// unknown length, and jobs that the round did not consider.
func Forecast(r *planner.Round) map[workload.JobID]Expected {
	out := map[workload.JobID]Expected{}
	groups := r.Slots()
	for _, slots := range groups {
		slices.SortStableFunc(slots, byFreeAt)
		for _, s := range slots {
			if s.Job != 0 && s.FreeAt < planner.Never {
				out[s.Job] = Expected{End: s.FreeAt}
			}
		}
	}
	for _, id := range r.WaitingForDevices() {
		if e, ok := forecastJob(r.Board, id, groups); ok {
			out[id] = e
		}
	}
	return out
}

func byFreeAt(x, y planner.Slot) int { return cmp.Compare(x.FreeAt, y.FreeAt) }

// forecastJob places a waiting job where it could start first, and frees its devices at its time limit.
func forecastJob(b *planner.Board, id workload.JobID, groups [][]planner.Slot) (Expected, bool) {
	j := b.View.Jobs.At(id)
	suited, pick := b.GangFit(&j)
	var slots []planner.Slot
	var taken []int
	for _, gi := range suited {
		on := earliestSlots(groups[gi], pick)
		if on != nil && (taken == nil || groups[gi][slices.Max(on)].FreeAt < slots[slices.Max(taken)].FreeAt) {
			slots, taken = groups[gi], on
		}
	}
	if taken == nil {
		return Expected{}, false
	}
	e := Expected{Start: max(slots[slices.Max(taken)].FreeAt, b.Now)}
	end, known := planner.Never, e.Start < planner.Never
	if limit := j.Spec.Limits.Time; known && limit > 0 {
		e.End = e.Start.Add(limit)
		end = e.End.Add(j.Spec.Checkpoint.Grace + time.Minute)
	}
	var before []workload.JobID
	for _, i := range taken {
		if o := slots[i].Job; o != 0 && !slices.Contains(before, o) {
			before = append(before, o)
		}
		slots[i].FreeAt, slots[i].Job = end, id
	}
	e.Before = len(before)
	slices.SortStableFunc(slots, byFreeAt)
	return e, known
}

// earliestSlots returns the positions of a gang's slots that come free first, or nil if there are too few. Both the
// slots and the result ascend.
func earliestSlots(slots []planner.Slot, pick func(devices []int) []int) (positions []int) {
	order := make([]int, len(slots))
	for n, free := range slots {
		order[n] = free.Device
	}
	picked := pick(order)
	slices.Sort(picked)
	for n := 0; len(positions) < len(picked); n++ {
		if _, found := slices.BinarySearch(picked, order[n]); found {
			positions = append(positions, n)
		}
	}
	return positions
}
