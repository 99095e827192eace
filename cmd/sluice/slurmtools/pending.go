package slurmtools

import (
	"fmt"
	"slices"
	"strconv"
)

// pendingIndices formats an entry's array indices as Slurm does for pending ones: 1-21:2 if they are
// evenly spaced, followed by %2 if at most two may run at once.
func (j slurmJob) pendingIndices() string {
	if len(j.tasks) < 2 {
		return j.indices()
	}
	text := j.indices()
	indices := slices.Compact(slices.Sorted(slices.Values(j.tasks)))
	if first, last, step := indices[0], indices[len(indices)-1], indices[1]-indices[0]; step > 1 && len(indices) > 5 && last-first > 10 && last-first == step*(len(indices)-1) &&
		!slices.ContainsFunc(indices, func(i int) bool { return (i-first)%step != 0 }) {
		text = fmt.Sprintf("%d-%d:%d", first, last, step)
	}
	if n := j.throttle(); n > 0 {
		text += "%" + strconv.Itoa(n)
	}
	return text
}

// throttle returns how many of an array's indices may run at once, or 0 for no limit.
func (j slurmJob) throttle() int {
	if j.spec.Group == nil {
		return 0
	}
	return j.spec.Group.Parallel
}
