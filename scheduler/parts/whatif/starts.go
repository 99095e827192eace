package whatif

import (
	"context"
	"maps"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/replay"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/workload"
)

// startCheckHorizon is how far ahead a queued job's forecast start is checked by simulation.
const startCheckHorizon = 3 * dayMillis

// Expect returns the latest start and end of some jobs, as far as time limits determine them.
func (w *Service) Expect(ctx context.Context, v *state.View, jobs []workload.JobID) (map[workload.JobID]explain.Expected, error) {
	sameJobs := func(decided *state.View) bool { return decided.Jobs.Len() == v.Jobs.Len() }
	all, err := readRound(ctx, w, v, sameJobs, explain.Forecast)
	if err != nil {
		return nil, err
	}
	expected := map[workload.JobID]explain.Expected{}
	for _, id := range jobs {
		if e, known := all[id]; known {
			expected[id] = e
		}
	}
	return expected, w.captureBaseState(v).dropUnconfirmedStarts(ctx, expected)
}

// dropUnconfirmedStarts removes from expected the start times that a simulation does not confirm. The queue's
// forecast knows only when GPUs come free, and not whether a job's bid, a cap or a target lets it have them.
// Starts that are too far ahead to simulate stay. extraJobs are simulated in addition to the real jobs.
func (p baseState) dropUnconfirmedStarts(ctx context.Context, expected map[workload.JobID]explain.Expected, extraJobs ...replay.Job) error {
	tried := func(e explain.Expected) bool {
		return e.Start != 0 && e.Start <= p.now+startCheckHorizon && p.isQuickToSimulate(p.now, e.Start)
	}
	last := workload.Instant(0)
	for _, e := range expected { // Order does not matter for a maximum.
		if tried(e) {
			last = max(last, e.Start, p.now)
		}
	}
	if last == 0 || p.v.Jobs.Len() > maxJobsToDecide {
		return nil
	}
	// A round of the simulation may follow a job's end by one step.
	slack := roundDelay(p.v, p.now, last)
	s, err := p.newSimulation(p.now, last.Add(slack)+1, 1)
	if err != nil {
		return err
	}
	s.scene.Step, s.scene.Jobs = slack, extraJobs
	played, err := s.run(ctx, p.v.Policy, p.v.Policy, workload.One)
	if err != nil {
		return err
	}
	maps.DeleteFunc(expected, func(id workload.JobID, e explain.Expected) bool {
		runs := played.trace.Jobs[id]
		return tried(e) && (len(runs) == 0 || runs[0].From > max(e.Start, p.now).Add(slack))
	})
	return nil
}
