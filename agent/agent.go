// Package agent runs on every node: it holds a session with the leader, obeys
// the newest signed plan through the pure reconciler of package reconcile, and
// keeps what must survive it on disk. It assembles; it decides nothing itself.
package agent

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"encoding/hex"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"math/big"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-project/sluice/agent/device"
	"github.com/sluice-project/sluice/agent/device/supervise"
	"github.com/sluice-project/sluice/agent/guest"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/runner"
	"github.com/sluice-project/sluice/agent/runner/shim"
	pb "github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/proto/wire"
	"github.com/sluice-project/sluice/workload"
)

// ImageDir is where images lie, below the data directory.
const ImageDir = "images"

// Config of an Agent.
type Config struct {
	Node    workload.NodeID
	Site    workload.SiteName
	Hall    workload.HallName
	Rack    workload.RackName
	Address string // host by which other nodes reach this one
	// Interface has that address. It is set only if the host name does not lead other nodes here.
	Interface string
	Version   string
	Cluster   string
	// VerifyPlan checks a plan's signature; one that fails is refused.
	VerifyPlan func(body, signature []byte, now time.Time) error
	DataDir    string
	Servers    []string // host:port, any of the cluster's
	// TLS is asked for each connection, so that a renewed certificate is used.
	// Without it the session is plain text, which Plaintext must allow.
	TLS       func() (*tls.Config, error)
	Plaintext bool // for tests over loopback
	// Trusts is told the digest of the authorities that the node shall go by, and returns
	// that of those which it does; nil: it is asked by nobody.
	Trusts  func(wanted []byte) []byte
	Drivers []device.Driver
	// KeepLogs is how long the logs and working directories of ended jobs stay; 0 means 14 days.
	KeepLogs time.Duration
	// Shares says which GPUs are divided, and into how many shares.
	Shares device.Division
	// SelfPath is the binary that becomes a shim when called as
	// "SelfPath shim <dir>", and the pilot of network miners when called as
	// "SelfPath agent pilot". A workload whose command is "sluice" runs it too.
	SelfPath string
	// StartPath becomes shims and keepers of scripts in the place of SelfPath, which it lies
	// beside; empty: nothing does.
	StartPath string
	// StopWorkloadsOnExit ends everything with the agent, for dev; normally
	// workloads outlive it.
	StopWorkloadsOnExit bool
	Contain             string // see runner.Config
	// HotGPU and HotASIC are the temperatures, in milli-degrees, at which a device
	// is cut off without asking anybody; default 95 and 105 degrees, negative =
	// never.
	HotGPU, HotASIC int64
	// NodePower says what the node draws besides its devices, and how that is measured.
	NodePower NodePower
	// OwnAccounts gives miners, and jobs that name no user, accounts of their
	// own where the agent is root; else they run as the agent does.
	OwnAccounts bool
	// Maintenance are the site's commands that check, update and reboot the node.
	Maintenance Maintenance
	// Guest is the scheduler to which the node may be lent. Without a kind, the node is never lent.
	Guest guest.Config
	// Available is what of isolation works here; nil has it tried out.
	Available *shim.Available

	Heartbeat   time.Duration // default 2 s
	Silence     time.Duration // of the server, until its session is given up; default five heartbeats and a second
	SampleEvery time.Duration // default 2 s
	ReportEvery time.Duration // full report; default 15 s
	PollMiners  time.Duration // default 5 s
	LookEvery   time.Duration // of what miners' accepted work tells; default 1 min
	// Settle and ReturnAfter are those of supervise.Rules. CheckPayouts is how often it is
	// checked whom miners pay; default 15 s.
	Settle       time.Duration
	ReturnAfter  time.Duration
	CheckPayouts time.Duration
	// PayoutKey is the public key that signs whom miners pay. Empty: that of the first plan
	// that names one; NoPayoutKey: nobody has to sign.
	PayoutKey string
	// VacateLimit is how long a start waits for the device's memory; default 10 s.
	VacateLimit time.Duration
	// YieldLinger is how long a GPU stays free after the last foreign process.
	YieldLinger time.Duration
	// DriverTimeout limits each call to a driver. The default is device.DefaultLimit.
	DriverTimeout time.Duration

	// Boottime is CLOCK_BOOTTIME, Now the real clock, Jitter a random number in
	// [0, n); tests replace them.
	Boottime func() time.Duration
	Now      func() time.Time
	Jitter   func(n int64) int64
	Log      *slog.Logger

	// SessionChanged gets nil when a leader welcomes the node, and the error when a session fails. It may be nil.
	SessionChanged func(error)
}

func (c *Config) defaults() error {
	switch {
	case !workload.ValidName(string(c.Node)):
		return workload.Errorf(workload.Invalid, "node name %q: use 1 to 63 lower-case letters, digits or hyphens", c.Node)
	case c.DataDir == "" || c.SelfPath == "":
		return workload.Errorf(workload.Invalid, "the agent needs a data directory and the path of its own binary")
	case c.VerifyPlan == nil:
		return workload.Errorf(workload.Invalid, "the agent needs the certificate authority that signs plans")
	case c.TLS == nil && !c.Plaintext:
		return workload.Errorf(workload.Invalid, "the agent needs a certificate")
	}
	c.Heartbeat = positiveOr(c.Heartbeat, 2*time.Second)
	c.SampleEvery = positiveOr(c.SampleEvery, 2*time.Second)
	c.ReportEvery = positiveOr(c.ReportEvery, 15*time.Second)
	c.PollMiners = positiveOr(c.PollMiners, 5*time.Second)
	c.LookEvery = positiveOr(c.LookEvery, time.Minute)
	c.VacateLimit = positiveOr(c.VacateLimit, 10*time.Second)
	c.YieldLinger = positiveOr(c.YieldLinger, DefaultYieldLinger)
	c.ReturnAfter = positiveOr(c.ReturnAfter, 10*time.Minute)
	c.CheckPayouts = positiveOr(c.CheckPayouts, 15*time.Second)
	c.Silence = positiveOr(c.Silence, silence*c.Heartbeat+time.Second)
	if c.Boottime == nil {
		c.Boottime = func() time.Duration { return time.Duration(shim.Boottime()) }
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Jitter == nil {
		c.Jitter = func(n int64) int64 {
			v, err := rand.Int(rand.Reader, big.NewInt(max(n, 1)))
			if err != nil {
				return 0
			}
			return v.Int64()
		}
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	return nil
}

// positiveOr returns d, or the standard where d is not positive.
func positiveOr(d, standard time.Duration) time.Duration {
	if d <= 0 {
		return standard
	}
	return d
}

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

func (a *Agent) verifyPlan(body, signature []byte) error {
	return a.config.VerifyPlan(body, signature, a.config.Now())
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

// call runs f in the loop, or drops it once the agent ends.
func (a *Agent) call(ctx context.Context, f func()) {
	select {
	case a.calls <- f:
	case <-ctx.Done():
	}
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

// discover asks the drivers for the first time.
func (a *Agent) discover(ctx context.Context) {
	a.judged(a.devices.Discover(ctx))
	a.keepSlots()
	a.judgeDevices()
}

// keepSlots notes where devices are. One that goes by another name now keeps its place on
// the health ladder.
func (a *Agent) keepSlots() {
	slots := a.devices.Slots()
	if maps.Equal(slots, a.record.Slots) {
		return
	}
	name := make(map[int]string, len(slots))
	for uuid, slot := range slots {
		name[slot] = uuid
	}
	for old, slot := range a.record.Slots { // each has a slot of its own: order does not matter
		if uuid := name[slot]; uuid != old && uuid != "" {
			a.config.Log.Info("device goes by another name", "slot", slot, "was", old, "uuid", uuid)
			moveKey(a.record.Ladder, old, uuid)
			moveKey(a.record.Released, old, uuid)
			moveKey(a.record.Faults, old, uuid)
			moveKey(a.record.Stuck, old, uuid)
		}
	}
	a.record.Slots, a.dirty = slots, true
}

func moveKey[T any](m map[string]T, from, to string) {
	if v, some := m[from]; some {
		delete(m, from)
		m[to] = v
	}
}

// judged says once what each driver's trouble is.
func (a *Agent) judged(status []device.DriverStatus) {
	if len(a.devices.Devices()) >= runner.ManyDevices {
		runner.ReduceGC()
	}
	if device.Waking(status) {
		time.AfterFunc(device.WakePoll, a.requestDiscovery)
	}
	a.health.drivers = slices.Clone(a.health.isolation)
	for i, s := range status {
		if c, ok := a.config.Drivers[i].(device.UnusableReporter); ok {
			s.Unusable, s.Fault = c.Unusable()
		}
		a.health.drivers = append(a.health.drivers, s.Report())
		text := ""
		if s.Err != nil {
			text = s.Err.Error()
		}
		if last, known := a.drivers[s.Driver]; known && last == text {
			continue
		}
		a.drivers[s.Driver] = text
		if s.Err != nil {
			a.config.Log.Warn("driver", "driver", s.Driver, "error", s.Err)
		} else {
			a.config.Log.Info("driver", "driver", s.Driver, "devices", s.Devices)
		}
	}
}

// discoverEvery is how often drivers are asked for new and lost devices.
const discoverEvery = 30 * time.Second

func (a *Agent) discoverLoop(ctx context.Context) {
	ticker := time.NewTicker(positiveOr(a.config.Maintenance.DiscoverEvery, discoverEvery))
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-a.fresh:
		}
		status := a.devices.Discover(ctx)
		a.call(ctx, func() { a.rediscovered(status) })
	}
}

func (a *Agent) rediscovered(status []device.DriverStatus) {
	a.judged(status)
	a.keepSlots()
	a.judgeDevices()
	a.tellDevices()
}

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

// meta is what is stored with a run.
type meta struct {
	Run   reconcile.Run `json:"run"`
	Port  int           `json:"port,omitempty"` // of the miner's API
	Token string        `json:"token,omitempty"`
	// FilesLost says why a job has started without its earlier files.
	FilesLost string `json:"files_lost,omitempty"`
	// Watch is set under Course.WatchFiles.
	Watch *runner.FileWatch `json:"watch,omitempty"`
}

func decodeMeta(data json.RawMessage) (meta, error) {
	var m meta
	err := json.Unmarshal(data, &m)
	if err == nil && (m.Run.ID == "" || len(m.Run.Devices) == 0 || len(m.Run.Epochs) != len(m.Run.Devices)) {
		err = errors.New("incomplete")
	}
	return m, err
}
