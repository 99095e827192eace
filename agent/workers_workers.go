package agent

import (
	"context"
	"encoding/json"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
)

// worker executes the effects on one run one after another, so that the loop
// never waits for a process.
type worker struct {
	agent *Agent
	ctx   context.Context
	meta  meta
	ops   chan func()
	ok    bool // the run's process exists; only its goroutine touches it
	// sealed are the secrets of its job, as they came with the plan.
	sealed []byte
	// overDisk says why the job is being killed for its files. Only the loop touches it.
	overDisk string
}

// worker makes the worker of a run; it ends with the run.
func (a *Agent) worker(m meta) *worker {
	ctx, cancel := context.WithCancel(a.ctx)
	w := &worker{agent: a, ctx: ctx, meta: m, ops: make(chan func(), 64)}
	a.workers[m.Run.ID] = w
	a.wg.Go(func() {
		defer cancel()
		for op := range w.ops {
			op()
		}
	})
	return w
}

// do queues an operation. A queue that is full belongs to a shim that has not
// answered for minutes; stops wait for it, and nothing else is worth it.
func (w *worker) do(op func()) {
	select {
	case w.ops <- op:
	default:
		w.agent.config.Log.Error("workload does not answer; an order is dropped", "run", w.meta.Run.ID)
	}
}

func (w *worker) close() { close(w.ops) }

// post sends an event to the loop without blocking it when called from there.
func (w *worker) post(e reconcile.Event) {
	a := w.agent
	go a.call(w.ctx, func() { a.answered(w, e) })
}

func (a *Agent) answered(w *worker, e reconcile.Event) {
	a.apply(e)
	if _, failed := e.(reconcile.StartFailed); failed {
		delete(a.workers, w.meta.Run.ID)
		w.close()
		a.restoreClocks(w.meta.Run)
	}
}

// use tells the driver what its devices do now.
func (w *worker) use(run reconcile.Run) {
	activity := device.Activity{Use: run.Kind}
	switch {
	case run.Mine != nil:
		activity.Hashrate, activity.Watts = run.Mine.Hashrate, int64(run.Mine.Watts)
	case run.Train != nil:
		activity.Watts = int64(run.Train.Watts)
	}
	for _, d := range run.Devices {
		w.agent.devices.SetUse(d, activity)
	}
}

func (w *worker) stop(e reconcile.Stop) {
	if w.ok { // else its start failed and was reported
		if e.Relieved {
			w.relieve()
		}
		if lender := w.agent.lending.lender; lender != nil && lends(w.meta.Run) {
			lender.ReleaseIdle()
		}
		w.agent.runner.Insist(w.ctx, string(e.Run), signals[e.Signal], e.Grace)
	}
}

func (w *worker) dismiss() {
	if !w.ok {
		return
	}
	if err := w.agent.runner.Dismiss(string(w.meta.Run.ID)); err != nil && w.ctx.Err() == nil {
		w.agent.config.Log.Warn("workload not dismissed", "run", w.meta.Run.ID, "error", err)
	}
}

func (w *worker) extend(e reconcile.Extend) {
	if !w.ok {
		return
	}
	if err := w.agent.runner.Extend(string(e.Run), e.Deadline, e.Epoch, e.Exact); err != nil && w.ctx.Err() == nil {
		w.agent.config.Log.Warn("lease not extended", "run", e.Run, "error", err)
	}
}

func (w *worker) adopt(run reconcile.Run) {
	w.syncWithOrder(run)
	m := w.meta
	m.Run = run
	data, err := json.Marshal(m)
	if err == nil {
		err = w.agent.runner.Remember(string(run.ID), data)
	}
	if err != nil {
		w.agent.config.Log.Warn("cannot update the run", "run", run.ID, "error", err)
	}
	if run.Train != nil {
		w.capPower(run.Train.PowerCap)
	}
}

var signals = map[string]unix.Signal{"SIGTERM": unix.SIGTERM, "SIGINT": unix.SIGINT, "SIGUSR1": unix.SIGUSR1, "SIGUSR2": unix.SIGUSR2, "SIGHUP": unix.SIGHUP}

// equipLate tells a driver what runs on a GPU that it could not see when the run was adopted.
func (a *Agent) equipLate(d workload.Device) {
	if d.Kind != workload.GPU || a.health.listed[d.ID] {
		return
	}
	if a.health.listed == nil {
		a.health.listed = map[workload.DeviceID]bool{}
	}
	a.health.listed[d.ID] = true
	run, runs := a.controller.State.RunOn(d.ID)
	w := a.workers[run.ID]
	if !runs || w == nil {
		return
	}
	w.use(run)
	limit := int64(0)
	if run.Mine != nil {
		limit = run.Mine.PowerCap
	} else if run.Train != nil {
		limit = run.Train.PowerCap
	}
	if limit > 0 {
		w.do(func() { w.capPower(limit) })
	}
}

// relieve tells a process to exit without a final order to its machine. If that fails, the machine sleeps
// for a moment.
func (w *worker) relieve() {
	if err := createReliefFile(w.runDir(), w.meta.Run); err != nil {
		w.agent.config.Log.Warn("cannot mark the workload for handover; its miner may sleep briefly", "run", w.meta.Run.ID, "error", err)
	}
}
