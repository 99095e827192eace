package replay

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Four GPUs run for ten hours. A GPU-hour earns 1, so the margin counts the GPU-hours.
func TestTheBatchQueueBackfills(t *testing.T) {
	const hour = workload.HourMillis
	newJob := func(gpus int, hours, limitHours int64) batchJob {
		return batchJob{gpus: gpus, workMillis: hours * hour, limitMillis: limitHours * hour, placements: []placement{{speed: workload.One, margin: 1}}}
	}
	first, wide := newJob(3, 5, 5), newJob(4, 20, 20)
	for name, tt := range map[string]struct {
		jobs []batchJob
		want workload.Money
	}{
		"a job without an end":                  {[]batchJob{newJob(2, 0, 0)}, 20},
		"a job that ends at its limit":          {[]batchJob{newJob(2, 8, 3)}, 6},
		"a job that never fits holds nothing":   {[]batchJob{newJob(5, 1, 1), first}, 15},
		"a short job passes a waiting one":      {[]batchJob{first, wide, newJob(1, 2, 2)}, 15 + 20 + 2},
		"a job with a long limit does not pass": {[]batchJob{first, wide, newJob(1, 2, 6)}, 15 + 20},
		"a long job takes a spare GPU":          {[]batchJob{first, newJob(3, 20, 20), newJob(1, 20, 20)}, 15 + 15 + 10},
	} {
		if got := jobWork(tt.jobs, []int{4}, 10*hour)[0].margin; got != tt.want {
			t.Errorf("%s: got %d GPU-hours, want %d", name, got, tt.want)
		}
	}
}

func TestBackfillLooksOnlyAtTheHeadOfTheQueue(t *testing.T) {
	const hour = workload.HourMillis
	newJob := func(gpus int, hours int64) batchJob {
		return batchJob{gpus: gpus, workMillis: hours * hour, limitMillis: hours * hour, placements: []placement{{speed: workload.One, margin: 1, watts: 300}}}
	}
	// One of two GPUs is busy to the end, so the wide jobs wait. A GPU-hour earns 1 and takes 300 Wh.
	for waiting, gpuHours := range map[int]int64{backfillDepth - 1: 10 + 2, backfillDepth: 10} {
		jobs := slices.Concat([]batchJob{newJob(1, 20)}, slices.Repeat([]batchJob{newJob(2, 1)}, waiting), []batchJob{newJob(1, 2)})
		expect.Equal(t, fmt.Sprint("behind ", waiting, " jobs"), jobWork(jobs, []int{2}, 10*hour), []groupWork{{workload.Money(gpuHours), 300 * gpuHours}})
	}
}

// Each of two groups has four GPUs, and they run for ten hours. A GPU-hour earns 1.
func TestAHoldOfTheBatchQueueKeepsOnlyTheGPUsThatItNeeds(t *testing.T) {
	const hour = workload.HourMillis
	on := func(group, gpus int, hours, limitHours int64) batchJob {
		placements := []placement{{group: group, speed: workload.One, margin: 1}}
		return batchJob{gpus: gpus, workMillis: hours * hour, limitMillis: limitHours * hour, placements: placements}
	}
	at := func(hours workload.Instant, j batchJob) batchJob {
		j.at = hours * hour
		return j
	}
	for name, c := range map[string]struct {
		jobs []batchJob
		want [2]workload.Money
	}{
		"a job counts from its arrival": {[]batchJob{on(0, 1, 1, 1), at(6, on(1, 1, 20, 20))}, [2]workload.Money{1, 4}},
		"another group stays open":      {[]batchJob{on(0, 3, 5, 5), on(0, 4, 20, 20), on(1, 1, 20, 20)}, [2]workload.Money{15 + 20, 10}},
		"one spare GPU serves one job": {
			[]batchJob{on(0, 2, 5, 5), on(0, 3, 20, 20), on(0, 1, 20, 20), on(0, 1, 20, 20)}, [2]workload.Money{10 + 15 + 10, 0}},
		"a job that ends at the start waits": {[]batchJob{on(0, 3, 5, 5), on(0, 4, 20, 20), on(0, 1, 5, 5)}, [2]workload.Money{15 + 20, 0}},
		"an end in another group is no start": {
			[]batchJob{on(1, 1, 1, 1), on(0, 3, 5, 5), on(0, 4, 20, 20), on(0, 1, 20, 20)}, [2]workload.Money{15 + 20, 1}},
		"the start needs all of its GPUs": {
			[]batchJob{on(0, 1, 1, 1), on(0, 2, 5, 5), on(0, 4, 20, 20), on(0, 1, 3, 3)}, [2]workload.Money{1 + 10 + 20 + 3, 0}},
		"limits, not ends, set the start": {
			[]batchJob{on(0, 1, 1, 9), on(0, 2, 2, 2), on(0, 3, 20, 20), on(0, 1, 4, 4)}, [2]workload.Money{1 + 4 + 24 + 4, 0}},
		"an ended job frees nothing again": {
			[]batchJob{on(0, 4, 1, 1), at(2, on(0, 3, 3, 3)), at(2, on(0, 4, 20, 20)), at(2, on(0, 1, 2, 2))}, [2]workload.Money{4 + 9 + 20 + 2, 0}},
	} {
		work := jobWork(c.jobs, []int{4, 4}, 10*hour)
		expect.Equal(t, name, [2]workload.Money{work[0].margin, work[1].margin}, c.want)
	}
}
