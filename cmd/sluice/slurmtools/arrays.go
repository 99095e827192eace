package slurmtools

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// foldArrays merges the pending indices of an array into one entry, as Slurm's tools list them:
// 155_[1-4,7]. The entry takes the position of the first index.
func foldArrays(jobs []slurmJob, waits func(slurmJob) bool) []slurmJob {
	type array struct{ first, name, partition, qos string }
	at := map[array]int{}
	var out []slurmJob
	for _, j := range jobs {
		first, index := j.array()
		n, err := strconv.Atoi(index)
		if err != nil || !waits(j) {
			out = append(out, j)
			continue
		}
		if j.tasks == nil { // A newer server has already merged indices that wait alike.
			j.tasks = []int{n}
		}
		key := array{first, j.name(), j.partition(), j.qos()}
		i, seen := at[key]
		if !seen {
			at[key] = len(out)
			out = append(out, j)
			continue
		}
		out[i].tasks = append(out[i].tasks, j.tasks...)
		if why := j.slurmReason(); !slices.Contains(out[i].reasons, why) && why != out[i].slurmReason() {
			out[i].reasons = append(out[i].reasons, why)
		}
	}
	return out
}

// formatRanges writes indices as Slurm does: 0-3,7.
func formatRanges(indices []int) string {
	indices = slices.Compact(slices.Sorted(slices.Values(indices)))
	var parts []string
	for i := 0; i < len(indices); {
		k := i
		for k+1 < len(indices) && indices[k+1] == indices[k]+1 {
			k++
		}
		text := strconv.Itoa(indices[i])
		if k > i {
			text += "-" + strconv.Itoa(indices[k])
		}
		parts = append(parts, text)
		i = k + 1
	}
	return strings.Join(parts, ",")
}

// indices formats the array indices that an entry stands for.
func (j slurmJob) indices() string {
	if len(j.tasks) > 1 {
		return formatRanges(j.tasks)
	}
	_, index := j.array()
	return cmp.Or(index, "N/A")
}

// allReasons lists the distinct reasons for which an entry waits.
func (j slurmJob) allReasons() string {
	return strings.Join(append([]string{j.slurmReason()}, j.reasons...), ",")
}
