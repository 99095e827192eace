package agent

import (
	"encoding/json"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
)

func (w *worker) start() {
	a, run := w.agent, w.meta.Run
	vacant := w.vacant() // before it takes a place among the starts: it may wait
	places := a.starts
	if steers(run) {
		places = a.boards
	}
	select {
	case places <- struct{}{}:
		defer func() { <-places }()
	case <-w.ctx.Done():
		return
	}
	spec, live, err := runner.Spec{}, runner.Run{}, vacant
	if err == nil {
		spec, live, err = w.launch()
	}
	if err != nil {
		w.abandonLoan()
		if w.ctx.Err() == nil {
			w.post(w.startFailedEvent(err))
		}
		return
	}
	w.ok = true
	started := startedEvent(w.meta, live.State, a.runner.Lacks(spec))
	a.call(w.ctx, func() {
		// It may have ended before this is read; then all of it has been told.
		if _, known := a.controller.State.Runs[run.ID]; known {
			if a.workers[run.ID] == w { // else its end has freed the devices already
				w.use(run)
			}
			a.queueEvent(started, nil)
		}
	})
}

// launch prepares the devices and starts the run's process.
func (w *worker) launch() (spec runner.Spec, live runner.Run, err error) {
	done, err := w.excludeClaims()
	if err != nil {
		return spec, live, err
	}
	defer done()
	if spec, err = w.compile(); err == nil {
		live, err = w.agent.runner.Start(w.ctx, spec)
	}
	return spec, live, err
}

// compile turns the run into what the runner starts.
func (w *worker) compile() (runner.Spec, error) {
	run := w.meta.Run
	spec := runner.Spec{ID: string(run.ID), Devices: run.Devices, Epoch: run.Epoch(), Deadline: run.Deadline, Signal: unix.SIGTERM, Grace: run.StopGrace}
	err := w.grantDevices(&spec)
	if err != nil {
		return spec, err
	}
	switch {
	case lends(run):
		err = w.compileLoan(&spec)
	case run.Train != nil:
		err = w.compileTraining(&spec)
	default:
		err = w.compileMining(&spec)
	}
	if err != nil {
		return spec, err
	}
	if spec.Argv[0] == "sluice" {
		spec.Argv[0] = w.agent.config.SelfPath
		spec.Doors = append(spec.Doors, w.agent.config.SelfPath)
		if start := w.agent.config.StartPath; start != "" && runner.RunsScript(spec.Argv) {
			spec.Argv[0], spec.Doors = start, append(spec.Doors, start)
			spec.Keep = append(spec.Keep, w.agent.config.SelfPath) // srun is a link to it
		}
	}
	spec.Meta, err = json.Marshal(w.meta)
	return spec, err
}

// startedEvent reports a run's start. A loss of files matters more than any other note.
func startedEvent(m meta, s shim.State, note string) reconcile.Started {
	e := reconcile.Started{Run: m.Run.ID, PID: int64(s.Work.PID), StartTicks: s.Work.StartTicks, Note: note}
	if m.Watch != nil {
		e.Cause = workload.CauseFilesWatched
	}
	if m.FilesLost != "" {
		e.Cause, e.Note = workload.CauseFilesLost, m.FilesLost
	}
	return e
}
