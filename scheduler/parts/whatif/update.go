package whatif

import (
	"context"

	"github.com/sluice-project/sluice/scheduler/decision/planner"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/explain"
	"github.com/sluice-project/sluice/workload"
)

// UpdateTrial is what follows the update of a queued job.
type UpdateTrial struct {
	Starts bool
	Stops  []workload.JobID // These running jobs give way.
	// Wait explains a job that does not start. It has at least one reason.
	Wait explain.JobExplanation
}

// TryUpdated computes the scheduling rounds that follow a view in which a queued job has just changed.
func (w *Service) TryUpdated(ctx context.Context, v *state.View, id workload.JobID) (UpdateTrial, error) {
	release, err := w.Acquire(ctx)
	if err != nil {
		return UpdateTrial{}, err
	}
	defer release()
	at := w.captureBaseState(v)
	out := at.lastRound().TryQueued(v, id, at.now, at.wall).Settle()
	if len(out.Devices) > 0 {
		return UpdateTrial{Starts: true, Stops: out.Stops}, nil
	}
	x := explain.Job(out.Round, id)
	if len(x.Reasons) == 0 {
		x.Reasons = []workload.Reason{out.Job.Reason}
	}
	return UpdateTrial{Wait: x}, nil
}

// TryQueuedStops returns the running jobs that a queued job stops at once. Unlike TryUpdated it tries no bids, and it
// computes no round for a job that outranks nobody.
func (w *Service) TryQueuedStops(ctx context.Context, v *state.View, j state.Job) ([]workload.JobID, error) {
	at := w.captureBaseState(v)
	if j.NotBefore > at.wall || !planner.MayPreempt(v, j.Spec, at.now, at.wall, j.Waived...) {
		return nil, nil
	}
	release, err := w.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	out := at.lastRound().TryQueued(v, j.ID, at.now, at.wall).Settle()
	if len(out.Devices) == 0 {
		return nil, nil
	}
	return out.Stops, nil
}
