// Queue replays samples of the Philly trace on 64 GPUs, under Sluice and under a queue by arrival with backfill. It prints
// the figures of "The queue" in docs/reference/measurements.md, and exits 1 if a busy week misses its goal.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/replay/scenario"
	"github.com/sluice-project/sluice/workload"
)

const (
	fleetGPUs = 64
	// These bound the waits of the busy weeks, as multiples of those by arrival.
	maxMeanRatio, maxLongestRatio = 0.5, 1.3
)

// experiment is some weeks of the trace at one load. The jobs take the bids in turn.
type experiment struct {
	weeks []int
	load  float64 // It is the share of the GPUs that the jobs ask for.
	bids  []workload.Rate
}

var (
	busyWeeks = []int{4, 5, 6}
	allWeeks  = []int{3, 4, 5, 6, 7, 8, 9}

	experiments = map[string]experiment{
		"equal":      {busyWeeks, 0.9, []workload.Rate{2e6}},
		"unpriced":   {busyWeeks, 0.9, []workload.Rate{0}},
		"overloaded": {allWeeks, 1.3, []workload.Rate{2e6}},
		"three-bids": {allWeeks, 1.3, []workload.Rate{1e6, 2e6, 3e6}},
	}
)

func main() {
	rows := flag.String("rows", "equal,unpriced,overloaded,three-bids", "the experiments to play")
	flag.Parse()
	if err := run(strings.Split(*rows, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "queue:", err)
		os.Exit(1)
	}
}

func run(rows []string) (failures error) {
	trace, err := readTrace(filepath.Join(os.Getenv("SLUICE_DATA"), "replay", "philly_jobs.csv"))
	if err != nil {
		return fmt.Errorf("%w; SLUICE_DATA must name the folder of the recorded inputs", err)
	}
	for _, name := range rows {
		e, known := experiments[name]
		if !known {
			return fmt.Errorf("there is no row %q", name)
		}
		failures = errors.Join(failures, e.report(name, trace))
	}
	return failures
}

// waits sums up several weeks, in hours.
type waits struct{ total, longest float64 }

func (w *waits) add(o *replay.Outcome) {
	w.total += hours(o.Waits.Mean * o.Jobs.Submitted)
	w.longest = max(w.longest, hours(o.Waits.Max))
}

func hours(millis int64) float64 { return float64(millis) / workload.HourMillis }

func (e experiment) report(name string, trace []tracedJob) error {
	var own, byArrival waits
	var preemptions int64
	for _, week := range e.weeks {
		with, without, err := e.play(sample(trace, week, e.load*fleetGPUs))
		if err != nil {
			return err
		}
		own.add(with)
		byArrival.add(without)
		preemptions += with.Preemptions
		fmt.Printf("%s, week %d: %d jobs; mean wait %.1f h against %.1f; longest %.1f h against %.1f; net %+.1f %%\n", name, week,
			with.Jobs.Submitted, hours(with.Waits.Mean), hours(without.Waits.Mean), hours(with.Waits.Max), hours(without.Waits.Max),
			100*float64(with.Net()-without.Net())/float64(max(without.Net(), -without.Net())))
	}
	mean, longest := own.total/byArrival.total, own.longest/byArrival.longest
	fmt.Printf("%s: %d preemptions; mean wait %.2f and longest wait %.2f times that by arrival\n", name, preemptions, mean, longest)
	if e.load < 1 && (preemptions > 0 || mean > maxMeanRatio || longest > maxLongestRatio) {
		return fmt.Errorf("%s: want no preemption, and at most %g and %g times the waits", name, maxMeanRatio, maxLongestRatio)
	}
	return nil
}

// play replays one week's jobs with Sluice and without it.
func (e experiment) play(jobs string) (with, without *replay.Outcome, err error) {
	dir, err := os.MkdirTemp("", "queue")
	if err != nil {
		return nil, nil, err
	}
	defer os.RemoveAll(dir)
	in := scenario.Inputs{Fleet: filepath.Join(dir, "fleet.csv"), Jobs: filepath.Join(dir, "jobs.csv"),
		Power: "0.05 USD/kWh", Hashprice: "45 USD/PH/day", From: "2026-01-05", To: "2026-01-11"}
	fleet := fmt.Appendf(nil, "Model,Quantity,Revenue per day\nH100,%d,0\n", fleetGPUs)
	if err := cmp.Or(os.WriteFile(in.Fleet, fleet, 0o600), os.WriteFile(in.Jobs, []byte(jobs), 0o600)); err != nil {
		return nil, nil, err
	}
	s, err := scenario.Load(in)
	if err != nil {
		return nil, nil, err
	}
	for i := range s.Jobs { // The loader gives every job a price.
		s.Jobs[i].Spec.Value.Bid = e.bids[i%len(e.bids)]
	}
	if with, err = replay.Play(s.Scene, replay.Sluice, context.Background().Err); err != nil {
		return nil, nil, err
	}
	without, err = replay.Play(s.Scene, replay.WithoutSluice, context.Background().Err)
	return with, without, err
}
