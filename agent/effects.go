package agent

import (
	"context"
	"log/slog"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

func (a *Agent) execute(effects []reconcile.Effect) {
	a.steerGuest()
	saved := true
	for _, e := range effects {
		switch e := e.(type) {
		case reconcile.Persist:
			saved = a.save()
		case reconcile.Emit:
			a.logReport(e.Report)
		case reconcile.Fetch:
			a.prepare(e)
		case reconcile.Wake:
			a.applyRestOrders()
		case reconcile.Stop:
			if w := a.workers[e.Run]; w != nil {
				a.config.Log.Info("stop", "run", e.Run, "why", e.Why)
				w.do(func() { w.stop(e) })
			}
		case reconcile.Dismiss:
			if w := a.workers[e.Run]; w != nil {
				w.do(w.dismiss)
			}
		case reconcile.Start:
			w := a.worker(meta{Run: e.Run})
			if e.Run.Train != nil {
				w.sealed = a.sealed[e.Run.Train.Job]
			}
			if !saved {
				w.post(reconcile.StartFailed{Run: e.Run.ID, Cause: workload.CauseNode, Note: "the agent's state cannot be written"})
				continue
			}
			w.do(w.start)
		case reconcile.Adopt:
			if w := a.workers[e.Run.ID]; w != nil && saved {
				w.do(func() { w.adopt(e.Run) })
				if e.Run.Train != nil {
					w.use(e.Run)
				}
			}
		case reconcile.Extend:
			if w := a.workers[e.Run]; w != nil && (saved || e.Exact) {
				w.do(func() { w.extend(e) })
			}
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
