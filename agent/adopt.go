package agent

import (
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// adopt takes over what an earlier agent of this node left running.
func (a *Agent) adopt() error {
	live, ended, err := a.runner.Adopt()
	if err != nil {
		return workload.Errorf(workload.Unavailable, "cannot adopt running workloads: %w", err)
	}
	event := reconcile.Restarted{Boot: a.boot}
	for _, l := range live {
		m, err := decodeMeta(l.Meta)
		if err != nil {
			a.config.Log.Error("a workload that cannot be read is stopped", "run", l.ID, "error", err)
			a.runner.Stop(l.ID, 0, -1)
			continue
		}
		m.Run.PID, m.Run.StartTicks, m.Run.Deadline = int64(l.State.Work.PID), l.State.Work.StartTicks, time.Duration(l.State.Deadline)
		event.Live = append(event.Live, m.Run)
		w := a.worker(m)
		w.ok = true
		w.use(m.Run)
		limit := int64(0)
		if m.Run.Mine != nil {
			limit = m.Run.Mine.PowerCap
		} else if m.Run.Train != nil {
			limit = m.Run.Train.PowerCap
		}
		if limit > 0 {
			w.do(func() { w.capPower(limit) }) // so that it is kept, and lifted when the run ends
		}
		a.config.Log.Info("adopted", "run", l.ID, "pid", l.State.Work.PID)
	}
	for _, e := range ended {
		if m, err := decodeMeta(e.Meta); err == nil {
			a.stuck(m.Run, e.Exit.Stuck)
			a.restoreClocks(m.Run)
			e.Wrote = m.Watch.Changed()
			event.Ended = append(event.Ended, reconcile.RunEnd{Run: m.Run, Exit: a.exitOf(m.Run.ID, a.blameFaultyDevice(m.Run, e))})
		}
	}
	a.apply(event)
	for _, e := range ended {
		a.release(e)
	}
	return nil
}
