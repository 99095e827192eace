package whatif

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/workload"
)

// Demand is work that no job asks for yet. The zero value is none.
type Demand struct {
	GPUHoursPerDay int64
	Bid            workload.Rate
}

// maxDemandJobs limits the endless jobs that stand for a demand. A greater demand gets wider jobs.
const maxDemandJobs = 256

// jobs turns the demand into jobs that the trace lists under the first free id. Each full 24
// GPU-hours keep one GPU busy without an end, so work that finds no GPU lapses and no queue grows.
// The remaining hours are one job a day.
func (d Demand) jobs(s *simulation) []replay.Job {
	var out []replay.Job
	add := func(at workload.Instant, gpus, hours int64) {
		spec := supposedJob(int(gpus), d.Bid)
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

// supposedJob is a job of the default tenant that exists only in a simulation.
func supposedJob(gpus int, bid workload.Rate) workload.Spec {
	spec := workload.Spec{Name: "supposed", Gang: workload.Gang{GPUs: gpus}, Run: workload.Run{Command: []string{"true"}}, Value: workload.Value{Bid: bid}}
	return spec.Default()
}
