package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strings"
)

// The trace counts in seconds.
const (
	minute = 60
	day    = 24 * 60 * minute
	week   = 7 * day
)

type tracedJob struct{ submitted, duration, gpus int }

// readTrace returns the jobs of up to 8 GPUs that ran for at least ten minutes. Longer ones end after a day.
func readTrace(path string) (jobs []tracedJob, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for n, line := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		var j tracedJob
		if _, err := fmt.Sscanf(line, "%d,%d,%d", &j.submitted, &j.duration, &j.gpus); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, n+2, err)
		}
		if j.gpus <= 8 && j.duration >= 10*minute {
			j.duration = min(j.duration, day)
			jobs = append(jobs, j)
		}
	}
	return jobs, nil
}

// sample returns, as CSV, an even sample of one week's jobs that asks for so many GPUs on average. Each time limit is one
// to five times the job's duration, rounded up to a quarter of an hour.
func sample(trace []tracedJob, number int, gpus float64) string {
	work := func(j tracedJob) float64 { return float64(min(j.duration, week-j.submitted%week) * j.gpus) }
	var jobs []tracedJob
	var all, due float64
	for _, j := range trace {
		if j.submitted/week == number {
			jobs, all = append(jobs, j), all+work(j)
		}
	}
	rng := rand.New(rand.NewPCG(uint64(number), 1))
	var csv strings.Builder
	csv.WriteString("submit_s,duration_s,gpus,limit_s\n")
	for _, j := range jobs {
		due += work(j) * gpus * week / all
		if due > 0 {
			due -= work(j)
			quarters := math.Ceil(float64(j.duration) * (1 + 4*rng.Float64()) / (15 * minute))
			fmt.Fprintf(&csv, "%d,%d,%d,%d\n", j.submitted%week, j.duration, j.gpus, int(quarters)*15*minute)
		}
	}
	return csv.String()
}
