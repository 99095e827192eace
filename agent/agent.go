// Package agent runs on every node: it holds a session with the leader, obeys
// the newest signed plan through the pure reconciler of package reconcile, and
// keeps what must survive it on disk. It assembles; it decides nothing itself.
package agent

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/supervise"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// ImageDir is where images lie, below the data directory.
const ImageDir = "images"

// Agent is one node's agent. Everything below calls is owned by Run's loop.
type Agent struct {
	config   Config
	store    *store
	runner   *runner.Runner
	devices  *device.Set
	boot     workload.BootID
	servers  atomic.Pointer[[]string] // configured and learned
	instance string

	ctx   context.Context // of Run
	calls chan func()     // from other goroutines into the loop

	controller  *reconcile.Controller
	record      record        // what the controller does not keep itself
	dirty       bool          // record differs from the disk in something that can wait
	failed      bool          // the newest save did not succeed
	saved       time.Duration // CLOCK_BOOTTIME, of the newest save
	savedIn     time.Duration // how long it took
	workers     map[reconcile.RunID]*worker
	session     *session
	beat        *time.Timer // until the next heartbeat
	samples     samples
	usage       usage
	defying     defiance
	health      watched
	maintenance maintenanceState
	lending     lending
	others      others
	removed     runner.Removed // It holds the removals of tenants that this process has seen to.
	stored      storedFiles
	transfers   transfers
	bench       benchmarks
	supervisor  *supervise.Supervisor
	payouts     payouts
	pulls       []*pull
	power       nodePower
	tuning      *tuning
	spread      atomic.Int64 // nanoseconds, of the newest welcome: see reconcile.BackOff
	wg          sync.WaitGroup
	starts      chan struct{} // bounds whole starts, which may wait for an image; the runner bounds their use of processors
	ports       ports
	boards      chan struct{} // the same of what the pilot runs, which costs no process
	// clearing bounds how many run directories are removed at once.
	clearing      chan struct{}
	drivers       map[string]string
	fresh         chan struct{} // asks for a search for devices
	news          chan struct{} // asks for a sample of all devices
	pendingEvents eventBatch
	execSessions  *execSessions
	defaultDirs   sync.RWMutex // It keeps a script's default checkpoint directory from being removed while it starts.
	expiring      sync.Mutex   // It guards the notes of superseded checkpoints, outside the loop.

	secretsKey wire.SecretsKey
	sealed     map[workload.JobID][]byte // secrets of jobs, of the newest plan
}

// New opens the data directory and prepares an agent. Conflict: another agent
// uses the directory. Internal: its state is damaged beyond its previous
// generation.
func New(config Config) (*Agent, error) {
	if err := config.defaults(); err != nil {
		return nil, err
	}
	st, err := openStore(config.DataDir)
	if err != nil {
		return nil, err
	}
	a := &Agent{config: config, store: st, beat: time.NewTimer(config.Heartbeat), calls: make(chan func(), 256), workers: map[reconcile.RunID]*worker{},
		starts: make(chan struct{}, 4), boards: make(chan struct{}, 64), clearing: make(chan struct{}, 4), drivers: map[string]string{}, fresh: make(chan struct{}, 1), execSessions: newExecSessions()}
	a.news = make(chan struct{}, 1)
	a.transfers = newTransfers()
	if err := a.open(); err != nil {
		st.close()
		return nil, err
	}
	return a, nil
}

func (a *Agent) open() error {
	rec, note, err := a.store.load()
	if err != nil {
		return err
	}
	if note != "" {
		a.config.Log.Error("agent state was damaged; the previous generation is used", "note", note)
	}
	a.record = rec
	rules := supervise.Rules{HotGPU: a.config.HotGPU, HotASIC: a.config.HotASIC, Settle: a.config.Settle, ReturnAfter: a.config.ReturnAfter}
	a.supervisor = supervise.New(rules, &a.record.deviceMemory)
	boot, err := shim.BootID()
	if err != nil {
		return workload.Errorf(workload.Unavailable, "cannot read the boot id: %w", err)
	}
	a.boot = cmp.Or(a.config.Maintenance.Boot, workload.BootID(boot))
	var id [8]byte
	if _, err := rand.Read(id[:]); err != nil {
		return workload.Errorf(workload.Unavailable, "entropy: %w", err)
	}
	a.instance = hex.EncodeToString(id[:])
	if a.secretsKey, err = wire.NewSecretsKey(); err != nil {
		return workload.Errorf(workload.Unavailable, "key for secrets: %w", err)
	}
	a.runner, err = runner.New(runner.Config{Root: filepath.Join(a.config.DataDir, "runs"), Shim: []string{cmp.Or(a.config.StartPath, a.config.SelfPath), "shim"}, Pilot: []string{a.config.SelfPath, "agent", "pilot"}, Contain: a.config.Contain,
		Data: a.config.DataDir, Hide: []string{a.config.DataDir}, Images: filepath.Join(a.config.DataDir, ImageDir), Available: a.config.Available, KeepEnded: a.config.KeepLogs, Log: a.config.Log})
	if err != nil {
		return err
	}
	a.openBenchmarks()
	a.openRestorers()
	a.openNodePower()
	a.devices = device.NewSet(a.config.Node, a.config.Drivers, rec.Slots, a.config.DriverTimeout)
	a.devices.Divide(a.gpuDivision())
	a.tuning = openTuning(a.config.DataDir, a.devices, a.config.Log)
	var plan *workload.NodePlan
	if len(rec.PlanBody) > 0 {
		plan, err = wire.OpenPlan(a.verifyPlan, a.config.Cluster, a.config.Node, &pb.SignedPlan{Body: rec.PlanBody, Signature: rec.PlanSignature})
		if err != nil {
			a.config.Log.Error("the stored plan is not obeyed", "error", err)
		}
	}
	a.record.Payees = rec.Payees.withConfiguredKey(a.config.PayoutKey)
	if plan != nil {
		a.record.Payees, a.payouts.barred = a.record.Payees.validatePlan(plan)
		a.barSuspects(plan)
		a.runner.SetFilesOrder(plan.Files)
		a.runner.PauseExpiry()
	}
	a.controller = reconcile.NewController(a.config.Node, a.boot, rec.Memory, plan)
	return a.openGuest()
}

// Run works until the context ends. Workloads go on without it, unless
// StopWorkloadsOnExit.
func (a *Agent) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	a.ctx = ctx
	a.discover(ctx)
	if err := a.adopt(); err != nil {
		return err
	}
	a.watchGuest(ctx)
	a.wg.Go(func() { a.connectLoop(ctx) })
	a.wg.Go(func() { a.sampleLoop(ctx) })
	a.wg.Go(func() { a.pollLoop(ctx) })
	a.wg.Go(func() { a.meterLoop(ctx) })
	a.wg.Go(func() { a.progressLoop(ctx) })
	a.wg.Go(func() { a.fileWatchLoop(ctx) })
	a.wg.Go(func() { a.discoverLoop(ctx) })
	a.wg.Go(func() { a.maintenanceLoop(ctx) })
	a.wg.Go(func() { a.expiryLoop(ctx) })
	a.wg.Go(func() { a.pruneLoop(ctx) })
	a.wg.Go(func() { a.transferLoop(ctx) })
	for _, d := range a.config.Drivers {
		if w, ok := d.(device.Watcher); ok {
			a.wg.Go(func() { a.watch(ctx, d.Name(), w) })
		}
	}
	a.wg.Go(func() { a.tellIsolation(ctx) })
	tick := time.NewTimer(tickAfter(0))
	defer tick.Stop()
	defer a.beat.Stop()
	save := time.NewTicker(saveEvery)
	defer save.Stop()
	for {
		select {
		case <-ctx.Done():
			return a.leave(cancel)
		case call := <-a.calls:
			call()
			a.batchEvents()
		case end := <-a.runner.Ends():
			a.runEnded(end)
			a.batchEvents()
		case <-tick.C:
			began := a.config.Boottime()
			a.updateOthers()
			a.apply(reconcile.Tick{})
			tick.Reset(min(tickAfter(a.config.Boottime()-began), a.config.Heartbeat))
		case <-a.beat.C:
			a.heartbeat()
		case <-save.C:
			if (a.dirty || a.controller.Dirty) && a.config.Boottime()-a.saved > patience*a.savedIn {
				a.save()
			}
		}
		a.pump()
	}
}

// tickAfter is how long the reconciler rests after a look at the clocks that took so long: a
// hall of a thousand miners has one each second, few devices have four.
func tickAfter(took time.Duration) time.Duration {
	return min(max(500*took, 250*time.Millisecond), time.Second)
}

// leaveLimit bounds how long an ending agent waits for its workloads.
const leaveLimit = 5 * time.Second

// stopGrace is what workloads get when they must end with the agent: a person
// waits at the keyboard.
const stopGrace = 500 * time.Millisecond

func (a *Agent) leave(cancel context.CancelFunc) error {
	cancel()
	a.dropSession()
	for _, w := range a.workers {
		w.close()
	}
	// Starts that were under way are abandoned with their context; calls into
	// the loop give up on theirs.
	a.wg.Wait()
	a.save() // The work log is always ahead of the disk.
	a.keepBenchmarks(true)
	if !a.config.StopWorkloadsOnExit {
		a.runner.Close()
		return nil
	}
	ctx, done := context.WithTimeout(context.Background(), leaveLimit)
	defer done()
	return a.runner.StopAll(ctx, stopGrace)
}

// Close lets go of hardware and data directory. Run must have returned.
func (a *Agent) Close() error { return errors.Join(a.devices.Close(), a.store.close()) }
