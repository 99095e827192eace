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
