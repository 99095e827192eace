package files

import (
	"context"
	"time"

	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
)

// A job that has written nothing need not wait for a node that has crashed. The node therefore reports the first write.

// WatchFiles notes a job's files before its start. The order has the node's own path of the checkpoint directory.
func (fm *Manager) WatchFiles(s *part.Start) error {
	if !s.Order.WatchFiles {
		return nil
	}
	dir := s.Order.Spec.Checkpoint.Dir
	if s.Order.SharedDir {
		dir = ""
	}
	s.Watch = runner.WatchFiles(s.Spec.Folder, dir)
	return nil
}

// watchPause is how many times longer than a pass over all watched files the next one waits.
const watchPause = 200

func (fm *Manager) FileWatchLoop(ctx context.Context) {
	reported := map[reconcile.RunID]bool{}
	for pause := fm.SampleEvery; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		runs, _ := part.Read(ctx, fm.Loop, fm.watchedRuns)
		before := reported
		began := time.Now()
		reported = map[reconcile.RunID]bool{}
		for _, id := range runs {
			if reported[id] = before[id]; reported[id] {
				continue
			}
			if m, err := part.ReadMeta(fm.Runner.Dir(string(id))); err == nil && m.Watch.Changed() {
				reported[id] = true
				fm.Call(ctx, func() { fm.Apply(reconcile.Wrote{Run: id}) })
			}
		}
		pause = min(max(fm.SampleEvery, watchPause*time.Since(began)), time.Minute)
	}
}

func (fm *Manager) watchedRuns() (ids []reconcile.RunID) {
	for id, run := range fm.State().Runs { // Each is checked by itself, so order does not matter.
		if run.Train != nil && run.Train.WatchFiles && run.PID != 0 {
			ids = append(ids, id)
		}
	}
	return ids
}
