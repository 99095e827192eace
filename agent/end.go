package agent

import (
	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

// diagnoseExit handles the end of a run. If a job crashed or may have filled the disk, its end is reported
// only after the diagnosis, because the job notices a lost GPU or a full disk before the agent does.
// The report also waits for a look into the job's checkpoint directory, and for the size of its files.
func (a *Agent) diagnoseExit(end runner.Ended) {
	m, err := decodeMeta(end.Meta)
	suspicion := a.suspectDisk(m.Run)
	if err != nil || (suspicion == nil && !crashed(m.Run, end.Exit) && !keepsFiles(m.Run)) {
		a.ended(end)
		return
	}
	a.wg.Go(func() {
		end, filled := a.blameDisk(suspicion, m.Run, end)
		end.SavedNothing = namesCheckpointDir(m.Run) && a.savedNothing(*m.Run.Train)
		end.Wrote = m.Watch.Changed()
		a.reportFilesOf(m.Run, end.Exit)
		var fault error
		if !filled && crashed(m.Run, end.Exit) {
			fault = a.diagnose(a.ctx, m.Run.Devices, "failure")
		}
		if a.ctx.Err() != nil {
			return // The next agent will find this exit.
		}
		a.call(a.ctx, func() {
			if fault != nil {
				a.ended(blameNode(end, fault.Error()))
			} else {
				a.ended(a.blameFaultyDevice(m.Run, end))
			}
		})
	})
}

// ended hands an end to the reconciler; only when it is on disk is the run's
// own record given up.
func (a *Agent) ended(end runner.Ended) {
	m, err := decodeMeta(end.Meta)
	if err != nil {
		m.Run.ID = reconcile.RunID(end.ID)
	}
	if w := a.workers[m.Run.ID]; w != nil {
		delete(a.workers, m.Run.ID)
		w.close()
	}
	delete(a.bench.looks, m.Run.ID)
	delete(a.payouts.watches, m.Run.ID)
	a.restoreClocks(m.Run)
	for _, d := range m.Run.Devices {
		a.devices.SetUse(d, device.Activity{Use: workload.Parked})
		delete(a.samples.stats, d)
		if a.controller.State.Others(d) != "" {
			a.requestSample() // The driver restores the power limit with its next sample.
		}
	}
	a.stuck(m.Run, end.Exit.Stuck) // told before the end: nothing new shall come here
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
			a.queueEvent(startedEvent(m, s, ""), nil)
		}
	}
	a.queueEvent(a.exitOf(m.Run.ID, end), func() { a.release(end) })
}

func (a *Agent) exitOf(id reconcile.RunID, end runner.Ended) reconcile.Exited {
	e := recordedExit(id, end)
	a.markShareOOM(&e)
	e.Used = a.usage.total(id, end)
	lastWords(&e, end)
	return e
}

func (a *Agent) release(end runner.Ended) {
	if a.failed {
		return // not on disk: it is found again by the next agent
	}
	m, _ := decodeMeta(end.Meta)
	// Beside the loop: a hall ends a thousand at once, and a busy disk takes seconds for that.
	a.wg.Go(func() {
		a.clearing <- struct{}{}
		defer func() { <-a.clearing }()
		a.keepMinerLog(m.Run)
		a.runner.Release(end.ID, m.Run.Train != nil)
		a.removeUnusedDir(m.Run)
	})
}
