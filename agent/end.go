package agent

import (
	"github.com/sluice-project/sluice/agent/parts/part"
	"github.com/sluice-project/sluice/agent/parts/workers"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
)

type endStep struct {
	kinds kinds
	run   func(*part.End)
}

// endSteps lists all that happens between the end of a run's processes and its report.
func (a *Agent) endSteps() []endStep {
	return []endStep{
		{all, a.occupancy.CheckClaims},
		{loan, a.occupancy.ReturnLoan},
		{job, a.files.ExamineEnd}, // The first of these three that finds a cause keeps it.
		{job, a.maintenance.DiagnoseCrash},
		{job, a.supervision.BlameFaultyDevice},
		{all, a.occupancy.ReadGPUs},
		{all, a.workers.Remove},
		{all, a.miners.Forget},
		{miner, a.payouts.Forget},
		{miner, a.tuning.Reset},
		{all, a.occupancy.BeginCleanup}, // The reconciler must know it before it starts the next work.
		{all, a.reportEnd},
	}
}

func (a *Agent) runEnded(end runner.Ended) {
	m, err := part.DecodeMeta(end.Meta)
	if err != nil {
		m = part.Meta{Run: reconcile.Run{ID: reconcile.RunID(end.ID)}}
	}
	a.finish(&part.End{Ended: end, Run: m.Run, Stored: m}, a.endSteps())
}

// finish runs steps until one has to wait, and goes on after that wait.
func (a *Agent) finish(e *part.End, steps []endStep) {
	for i, step := range steps {
		e.Await = nil
		if step.kinds.has(e.Run) {
			step.run(e)
		}
		if e.Await == nil {
			continue
		}
		a.wg.Go(func() {
			e.Await()
			if a.ctx.Err() == nil { // Otherwise the next agent will find this exit.
				a.Call(a.ctx, func() { a.finish(e, steps[i+1:]) })
			}
		})
		return
	}
}

// reportEnd hands an end to the reconciler; only when it is on disk is the run's
// own record given up.
func (a *Agent) reportEnd(e *part.End) {
	m, end := e.Stored, e.Ended
	run, known := a.controller.State.Runs[m.Run.ID]
	if known && (run.Phase == reconcile.RunStarting || run.PID == 0) {
		a.flushEvents() // its start may have been noted just before
		run, known = a.controller.State.Runs[m.Run.ID]
	}
	if !known {
		a.release(end)
		return
	}
	// A process that ends at once can be reported before its start is.
	if run.Phase == reconcile.RunStarting || run.PID == 0 {
		var s shim.State
		if shim.ReadJSON(end.Dir, shim.StateFile, &s) == nil {
			a.queueEvent(workers.StartedEvent(m, s, ""), nil)
		}
	}
	a.queueEvent(a.exitOf(m.Run.ID, end), func() { a.release(end) })
}

func (a *Agent) exitOf(id reconcile.RunID, end runner.Ended) reconcile.Exited {
	e := workers.RecordedExit(id, end)
	a.occupancy.MarkShareOOM(&e)
	e.Used = a.progress.Usage.Total(id, end)
	workers.LastWords(&e, end)
	return e
}

func (a *Agent) release(end runner.Ended) {
	if a.failed {
		return // not on disk: it is found again by the next agent
	}
	m, _ := part.DecodeMeta(end.Meta)
	// Beside the loop: a hall ends a thousand at once, and a busy disk takes seconds for that.
	a.wg.Go(func() {
		a.clearing <- struct{}{}
		defer func() { <-a.clearing }()
		a.access.KeepMinerLog(m.Run)
		a.node.Runner.Release(end.ID, m.Run.Train != nil)
		a.files.RemoveUnusedDir(m.Run)
	})
}
