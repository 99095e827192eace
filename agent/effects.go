package agent

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/cuda"
	"github.com/sluice-project/sluice/workload/legacy"
	"github.com/sluice-project/sluice/workload/training"
)

// apply steps the reconciler and executes what it asks for, in order. When the
// disk refuses, what had to be on it first is not done: it fails as a start
// does and is tried again later. Stops and leases that are cut short wait for no
// disk.
func (a *Agent) apply(event reconcile.Event) {
	a.flushEvents()
	a.execute(a.controller.Apply(event, a.reading()))
}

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

// save writes the record; failures are loud and harmless to what runs.
func (a *Agent) save() bool {
	a.record.Memory = a.controller.Memory
	began := a.config.Boottime()
	defer func() { a.saved = a.config.Boottime(); a.savedIn = a.saved - began }()
	if err := a.store.save(a.record); err != nil {
		a.config.Log.Error("agent state not written", "error", err)
		a.dirty, a.failed = true, true
		return false
	}
	a.dirty, a.controller.Dirty, a.failed = false, false, false
	return true
}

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

// steering is how a Miner document names the work that the agent's pilot does: it is this
// program's own, and a hall has a thousand of it. A document that pins the program gets
// the pinned one, in a process of its own.
var steering = []string{"sluice", "agent", "steer"}

// steers reports whether a run is such work.
func steers(run reconcile.Run) bool {
	return run.Mine != nil && run.Mine.SHA256 == "" && len(run.Mine.Command) > 2 && slices.Equal(run.Mine.Command[:3], steering)
}

func (w *worker) compileMining(spec *runner.Spec) error {
	a, run := w.agent, w.meta.Run
	dev, ok := a.devices.Device(run.Devices[0])
	if !ok {
		return workload.Errorf(workload.NotFound, "device %s is not on this node", run.Devices[0])
	}
	var err error
	if w.meta.Port, err = a.ports.free(); err != nil {
		return err
	}
	var token [16]byte
	if _, err := rand.Read(token[:]); err != nil {
		return err
	}
	w.meta.Token = hex.EncodeToString(token[:])
	spec.Argv, err = w.meta.command(a.config.minerLocals(dev))
	if err != nil {
		return err
	}
	spec.SHA256 = run.Mine.SHA256
	spec.Env = []string{"SLUICE_MINER_TOKEN=" + w.meta.Token, "SLUICE_DEVICE=" + string(dev.ID)}
	spec.Env = append(spec.Env, cuda.Env(spec.UUIDs...)...)
	equipment, own, err := a.devices.Equip(dev.ID)
	if err != nil {
		return err
	}
	w.isolate(spec, own)
	if own {
		return w.addDriverEnv(spec, equipment)
	}
	w.capPower(run.Mine.PowerCap)
	a.tuning.set(w.ctx, dev, run.ID, run.Mine.Clocks)
	a.tuning.setFan(w.ctx, dev, run.ID, run.Mine.Fan)
	return nil
}

// capPower sets the limit of every device of the run; 0 lifts what the last
// workload had.
func (w *worker) capPower(watts int64) {
	for _, d := range w.meta.Run.Devices {
		if _, err := w.agent.devices.SetPowerCap(w.ctx, d, watts); err != nil && watts > 0 {
			w.agent.config.Log.Warn("power cap not set", "device", d, "watts", watts, "error", err)
		}
	}
}

func (w *worker) compileTraining(spec *runner.Spec) error {
	a, run := w.agent, w.meta.Run
	work := a.runner.WorkDir(string(run.ID))
	local := training.Local{Node: a.config.Node, Epoch: run.Epoch(), Devices: a.devices.Devices(), Progress: filepath.Join(work, "progress"),
		Orders: filepath.Join(work, "orders"), Hostfile: filepath.Join(work, "hostfile")}
	order := *run.Train
	spec.User, spec.Root = order.Account, order.Root
	w.isolate(spec, false)
	if training.CheckpointDir(order) != "" {
		if order.Spec.Checkpoint.Dir == "" {
			a.defaultDirs.RLock()
			defer a.defaultDirs.RUnlock()
		}
		saves, err := a.openSaves(checkpointDirOf(order))
		if err != nil {
			return err
		}
		defer saves.Close()
		err = saves.Read(func(dir string, epochs []string) { local.Earlier, local.Saved = epochs, readEpochs(dir, epochs) })
		if err = errors.Join(err, saves.Begin(training.EpochDir(local.Epoch))); err != nil {
			return err
		}
		order.Resume = training.Required(order.Course, local)
		from, err := training.ResumeFrom(order.Resume, local, slices.Index(training.Nodes(order.Devices), local.Node))
		if workload.KindOf(err) == workload.NotFound {
			return checkpointMissing{err}
		}
		superseded := training.Superseded(local.Saved, from.Dir, order.Spec.Checkpoint.Keep)
		a.retire(order, superseded)
		for _, epoch := range local.Earlier { // A best model may lie in any of them.
			removed := order.Spec.Checkpoint.Keep > 0 && slices.Contains(superseded, epoch)
			if !removed && epoch != from.Dir && epoch != training.EpochDir(local.Epoch) {
				spec.Keep = append(spec.Keep, filepath.Join(saves.Dir, epoch))
			}
		}
		order.Spec.Checkpoint.Dir, spec.Doors = saves.Dir, saves.Doors(append(local.Earlier, training.EpochDir(local.Epoch)))
	}
	if digest := order.Spec.Run.Code; digest != "" {
		spec.Code = a.codeFolder().Path(digest)
	}
	spec.Inputs = order.Inputs
	spec.Cache = order.Folder || order.Spec.Run.Setup != "" || order.Spec.Serving() != nil
	spec.WholeCache = order.Keeps(legacy.SharedCache)
	if order.Folder {
		if err := w.beginFolder(spec, order); err != nil {
			return err
		}
	} else if spec.Code != "" {
		order.Spec.Run.Workdir = a.runner.CodeDir(spec.ID)
	}
	w.watchFiles(spec.Folder, order)
	local.Interface = a.config.Interface
	p, err := training.Build(order, local)
	if err != nil {
		return err
	}
	spec.Argv, spec.Env, spec.Dir, spec.Image, spec.Mounts = p.Argv, p.Env, p.Dir, p.Image, p.Mounts
	if p.ResumeDir != "" {
		spec.Keep = append(spec.Keep, p.ResumeDir)
	}
	if s, ok := signals[run.Train.Spec.Checkpoint.Signal]; ok {
		spec.Signal = s
	}
	spec.Checkpoints, spec.Progress, spec.Orders, spec.NodeRank = p.CheckpointDir, local.Progress, local.Orders, p.NodeRank
	spec.Nodes = len(training.Nodes(order.Devices))
	spec.Files = map[string]string{"hostfile": p.Hostfile}
	w.capPower(run.Train.PowerCap)
	for _, id := range run.Devices {
		if dev, ok := a.devices.Device(id); ok {
			a.tuning.set(w.ctx, dev, run.ID, workload.Clocks{})
		}
	}
	if err := w.addServing(spec, run.Train); err != nil {
		return err
	}
	return w.addSecrets(spec, run.Train)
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

func (a *Agent) exitOf(id reconcile.RunID, end runner.Ended) reconcile.Exited {
	e := recordedExit(id, end)
	a.markShareOOM(&e)
	e.Used = a.usage.total(id, end)
	lastWords(&e, end)
	return e
}

// recordedExit converts what a shim has recorded of its run's end.
func recordedExit(id reconcile.RunID, end runner.Ended) reconcile.Exited {
	e := reconcile.Exited{Run: id, Code: end.Exit.Code, Cause: end.Exit.Cause, Note: end.Exit.Note}
	if end.Exit.Killed && e.Note == "" {
		e.Note = "killed when its grace was over"
	}
	if end.Exit.OOMKills > 0 && e.Cause == shim.CauseSelf && e.Code != 0 {
		e.Cause, e.Note = reconcile.CauseOOM, outOfMemory(end.Exit)
	}
	if end.Exit.Strays > 0 && e.Note == "" {
		e.Note = fmt.Sprintf("%d processes outlived it and were ended", end.Exit.Strays)
	}
	e.Progress = end.Exit.Progress
	e.SavedNothing = end.SavedNothing
	e.Wrote = end.Wrote
	return e
}

// skewLimit is how far the leader's clock may be from ours without a warning.
const skewLimit = 2 * time.Second
