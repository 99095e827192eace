package workers

import (
	"errors"
	"strconv"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner/batch"
	"github.com/sluice-project/sluice/workload/slurm"
)

// syncWithOrder brings a running job in line with its order: it suspends or resumes the job, and times its
// --signal by the current time limit. It is idempotent.
func (w *worker) syncWithOrder(run reconcile.Run) {
	if run.Train == nil || !w.ok {
		return
	}
	id, order := string(run.ID), run.Train
	state, err := w.pool.Runner.Status(id)
	switch {
	case err != nil, state.Suspended && order.Suspended:
	case order.Suspended:
		// Clear the limit, or the timer would keep running while the job is suspended.
		err = errors.Join(w.setTimeLimit(run, 0), w.pool.Runner.Suspend(id, true))
	default:
		if state.Suspended {
			err = w.pool.Runner.Suspend(id, false)
		}
		if limit := order.Spec.Limits.Time; err == nil && limit > 0 {
			err = w.setTimeLimit(run, limit+order.Paused)
		} else if err == nil {
			err = w.setTimeLimit(run, 0)
		}
	}
	if err != nil && w.ctx.Err() == nil {
		w.pool.Log.Warn("cannot apply the requested change to the job", "run", id, "error", err)
	}
}

// keeperTries is how often a keeper is tried, a second apart. It listens only once all its nodes have
// connected.
const keeperTries = 3

// setTimeLimit sends the time limit to the keeper of a script with --signal; 0 means no limit.
func (w *worker) setTimeLimit(run reconcile.Run, limit time.Duration) error {
	if _, asked := slurm.SignalLead(run.Train.Spec); !asked {
		return nil
	}
	to, err := w.pool.Runner.Signal(string(run.ID), 0, true)
	if err != nil {
		return err
	}
	argv := append(to.Ask, "--", batch.ToTimer, strconv.FormatInt(int64(limit/time.Second), 10), "0")
	for try := 1; ; try++ {
		_, said, err := w.pool.RunInJob(string(run.ID), argv)
		if err != nil || said == "" {
			return err
		}
		if try == keeperTries {
			return errors.New(said)
		}
		select {
		case <-w.ctx.Done():
			return w.ctx.Err()
		case <-time.After(time.Second):
		}
	}
}
