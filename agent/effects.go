package agent

import (
	"context"
	"log/slog"

	"github.com/sluice-project/sluice/agent/reconcile"
)

func (a *Agent) executeEffects(effects []reconcile.Effect) {
	a.occupancy.SteerGuest()
	saved := true
	for _, e := range effects {
		switch e := e.(type) {
		case reconcile.Persist:
			saved = a.Save()
		case reconcile.Emit:
			a.logReport(e.Report)
		case reconcile.Fetch:
			a.files.Fetch(e)
		case reconcile.Wake:
			a.miners.ApplyRestOrders()
		default:
			a.workers.Dispatch(e, saved)
		}
	}
}

// logReport tells the agent's log what the leader is told. What nobody ordered is a
// warning, with all that is known: the workload's own log is about to go.
func (a *Agent) logReport(r reconcile.Report) {
	args := []any{"event", r.Kind, "device", r.Device, "epoch", r.Epoch, "job", r.Job, "note", r.Note}
	level := slog.LevelInfo
	if r.Kind == reconcile.DidExit || r.Kind == reconcile.Stopped {
		args = append(args, "code", r.ExitCode, "cause", r.Cause)
	}
	if q := r.Quit; q != nil {
		level = slog.LevelWarn
		args = append(args, "miner", q.Miner, "said", q.Said, "ran_ms", int64(q.Ran), "again_in_ms", int64(q.Wait))
		if q.Refused != "" {
			args = append(args, "refused", q.Refused)
		}
	}
	a.config.Log.Log(context.Background(), level, "workload", args...)
}
