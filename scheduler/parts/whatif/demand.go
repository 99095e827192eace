package whatif

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// Demand is hypothetical GPU work that a simulation adds to the real jobs. The zero value adds none.
type Demand struct {
	GPUHoursPerDay int64
	Bid            workload.Rate
}

// maxDemandJobs limits the endless jobs that simulate a Demand. Beyond it, each job gets more GPUs.
const maxDemandJobs = 256

// simulatedJobs turns the demand into simulated jobs, which the trace lists under the next unused job ID. Each full 24
// GPU-hours keep one GPU busy without an end, so work that finds no GPU is lost and no queue grows. The
// remaining hours become one job a day.
func (d Demand) simulatedJobs(s *simulation) []replay.Job {
	var out []replay.Job
	add := func(at workload.Instant, gpus, hours int64) {
		spec := hypotheticalJob(int(gpus), d.Bid)
		spec.Limits.Time = time.Duration(hours) * time.Hour
		out = append(out, replay.Job{At: at, Spec: spec, Origin: s.v.NextJob})
	}
	gpus := min(d.GPUHoursPerDay/24, int64(s.v.Devices.Len()))
	for left := min(gpus, maxDemandJobs); left > 0; left-- {
		width := gpus / left
		add(s.scene.From, width, 0)
		gpus -= width
	}
	if rest := d.GPUHoursPerDay % 24; rest > 0 {
		for at := s.from; at < s.until; at += dayMillis {
			add(at, 1, rest)
		}
	}
	return out
}

// hypotheticalJob returns the spec of a job of the default tenant that exists only in a simulation.
func hypotheticalJob(gpus int, bid workload.Rate) workload.Spec {
	spec := workload.Spec{Name: "supposed", Gang: workload.Gang{GPUs: gpus}, Run: workload.Run{Command: []string{"true"}}, Value: workload.Value{Bid: bid}}
	return spec.Default()
}
