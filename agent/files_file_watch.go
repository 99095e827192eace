package agent

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/workload"
)

// A job that has written nothing need not wait for a node that has crashed. The node therefore reports the first write.

// watchFiles notes a job's files before its start. The order has the node's own path of the checkpoint directory.
func (w *worker) watchFiles(folder string, order workload.TrainOrder) {
	if !order.WatchFiles {
		return
	}
	dir := order.Spec.Checkpoint.Dir
	if order.SharedDir {
		dir = ""
	}
	w.meta.Watch = runner.WatchFiles(folder, dir)
}

// watchPause is how many times longer than a pass over all watched files the next one waits.
const watchPause = 200

func (a *Agent) fileWatchLoop(ctx context.Context) {
	reported := map[reconcile.RunID]bool{}
	for pause := a.config.SampleEvery; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		runs, before := a.watchedRuns(ctx), reported
		began := time.Now()
		reported = map[reconcile.RunID]bool{}
		for _, id := range runs {
			if reported[id] = before[id]; reported[id] {
				continue
			}
			if m, err := readMeta(a.runner.Dir(string(id))); err == nil && m.Watch.Changed() {
				reported[id] = true
				a.call(ctx, func() { a.apply(reconcile.Wrote{Run: id}) })
			}
		}
		pause = min(max(a.config.SampleEvery, watchPause*time.Since(began)), time.Minute)
	}
}

func (a *Agent) watchedRuns(ctx context.Context) []reconcile.RunID {
	answer := make(chan []reconcile.RunID, 1)
	a.call(ctx, func() {
		var ids []reconcile.RunID
		for id, run := range a.controller.State.Runs { // Each is checked by itself, so order does not matter.
			if run.Train != nil && run.Train.WatchFiles && run.PID != 0 {
				ids = append(ids, id)
			}
		}
		answer <- ids
	})
	select {
	case ids := <-answer:
		return ids
	case <-ctx.Done():
		return nil
	}
}
