package supervise

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

const (
	// These warm-ups hold under leaders that send none.
	minerWarmup, machineWarmup = 40 * time.Second, 3 * time.Minute
	// minMachineStart is the least time for which a machine without a hashrate counts as starting.
	minMachineStart = 5 * time.Minute
	// minSamples must agree on a stall. A node that is too busy to sample says nothing of its miners.
	minSamples = 3
	// idleLoad is the highest utilisation of a GPU at rest.
	idleLoad workload.PPM = 50_000
	// maxEfficiencyGain is the multiple of the order's efficiency above which a machine's rate is not believed.
	// Tuning for efficiency gains about a half.
	maxEfficiencyGain = 2
	// shareTTL is how long an accepted share speaks for a miner that never reports a rate.
	shareTTL = 15 * time.Minute
)

// finding is a verdict with its cause.
type finding struct {
	verdict    workload.Verdict
	code, text string // They are empty unless the device's health should show the verdict.
	good       bool   // The sample shows no sign of a fault, not even an unsettled one.
	works      bool   // The device does useful work, whatever its rate.
	loaded     bool   // Draw or load show work, though no rate does.
	// unpaid is the part of the shares that the pool has not accepted.
	unpaid workload.PPM
}

// faults lists the causes that the last sample has shown, that of the verdict first.
func (w *watch) faults() (list []finding) {
	if w.finding.code != "" {
		list = append(list, w.finding)
	}
	if w.output.code != "" && w.output.code != w.finding.code {
		list = append(list, w.output)
	}
	return list
}

// start is what a device has shown since it last began to mine.
type start struct {
	active  bool
	run     reconcile.RunID // It is empty for a machine that works as found.
	machine bool            // The device is an ASIC with its own pool slots.
	began   time.Duration
	hashed  bool
	// inherited says that the machine hashed before this start, so its first samples may be from before its restart.
	inherited bool
	booted    bool                // The device was seen without a hashrate, so the time until it hashes is that of a start.
	peakWatts workload.BoardWatts // This is the highest draw under load.
	wasLoaded bool

	idle, stalled, unread, noPool, board timer
	stalledSamples                       int
	shares                               shares
}

// evidence is one sample, prepared for the verdict.
type evidence struct {
	now    time.Duration
	sample workload.Sample
	order  *workload.MineOrder
	stats  mining.Stats
	rate   int64 // This is the believable rate, or -1.
	idle   bool  // Draw and load show no work.
	loaded bool  // They show work.
	stop   workload.Finding
}

// ownWork stands for the order of a machine that works as found.
var ownWork workload.MineOrder

// judge finds the device's verdict, and returns the sample for the leader.
func (s *Supervisor) judge(w *watch, in *Input, now time.Duration, awakeAsFound bool) workload.Sample {
	e := evidence{now: now, order: cmp.Or(w.run.Mine, &ownWork), stop: in.Outside.Stop}
	unsteered := w.run.ID == "" && in.Device.Kind == workload.ASIC && !in.Device.Sim
	machine := unsteered || mining.ControlsDevice(*e.order)
	e.merge(in, machine)
	if w.finding.good || w.finding.verdict == workload.VerdictLow || (w.order.Mine == nil && !w.start.active) {
		w.stopped = 0
	}
	w.output = finding{}
	if in.Outside.Asleep {
		return w.leaveAsleep(&e)
	}
	watched := w.order.Control == workload.ControlWatch || in.Device.Driver == workload.DriverObserved
	mines := w.run.Mine != nil && w.run.Phase == reconcile.RunRunning
	worksAlone := unsteered && (e.rate > 0 || watched || (awakeAsFound && w.start.active && w.start.run == ""))
	if !mines && !worksAlone {
		w.start, w.finding = start{}, finding{}
		if w.order.Mine != nil && !w.heat.paused && !s.isCut(w) {
			e.sample.Verdict = workload.VerdictStarting
		}
		return e.sample
	}
	if !w.start.active || w.start.run != w.run.ID {
		w.begin(now, machine)
		if unsteered && !w.sampled { // The machine was found at work, so its start is over and a board's fault is old.
			w.start.began -= w.warmup()
			w.start.board = timer{now - s.rules.Settle, true}
		}
	}
	w.start.shares.add(e.stats, now)
	s.checkLoad(w, &e)
	w.finding = s.find(w, in, &e)
	e.sample.Verdict = w.finding.verdict
	if e.sample.Hashrate <= 0 && !e.sample.Sim { // The books of delivered work read the miner's own figure.
		e.sample.ProcessHashrate = min(e.sample.ProcessHashrate, e.sample.Hashrate)
	}
	return e.sample
}

// merge joins the driver's figures and the miner's. A machine's driver is more up to date than its steering process.
func (e *evidence) merge(in *Input, machine bool) {
	e.sample, e.stats = in.Sample, mining.Unknown
	sample := &e.sample
	if in.Stats == nil {
		e.stats.Accepted, e.stats.Rejected = sample.Accepted, sample.Rejected
	} else {
		e.stats = *in.Stats
		sample.Accepted, sample.Rejected, sample.ProcessHashrate = e.stats.Accepted, e.stats.Rejected, e.stats.Hashrate
	}
	if !machine {
		sample.NoPool = sample.NoPool || e.stats.Idle
		if sample.Hashrate < 0 {
			sample.Hashrate = e.stats.Hashrate
		}
	}
	e.rate = sample.Hashrate
	if sample.Sim { // The modelled rate knows nothing of the miner.
		e.rate = sample.ProcessHashrate
	}
}

// begin notes that the device starts now.
func (w *watch) begin(now time.Duration, machine bool) {
	inherited := machine && w.run.Mine != nil && (!w.sampled || w.claimed) && worksFor(w.run.Mine, w.previous.Pool)
	w.start = start{active: true, run: w.run.ID, machine: machine, began: now, inherited: inherited}
	w.recovery.faulty, w.recovery.firstUp = timer{}, timer{}
	w.level.interrupt()
}

// worksFor reports whether a pool that a device names is one of the order's, as far as that is known.
func worksFor(order *workload.MineOrder, pool string) bool {
	ordered := func(endpoint string) bool { return workload.HostPort(endpoint) == workload.HostPort(pool) }
	return pool == "" || order.KeepsPools || len(order.Endpoints) == 0 || slices.ContainsFunc(order.AllEndpoints(), ordered)
}

func (w *watch) warmup() time.Duration {
	if w.start.machine {
		return cmp.Or(w.order.Warmup, machineWarmup)
	}
	return cmp.Or(w.order.Warmup, minerWarmup)
}

// startTimeout is how long a device without a hashrate counts as starting.
func (s *Supervisor) startTimeout(w *watch) time.Duration {
	timeout := max(2*w.warmup(), w.recovery.lastStart*5/4, 3*s.rules.Settle)
	if w.start.machine {
		return max(timeout, minMachineStart)
	}
	return timeout
}

// checkLoad compares the rate with draw and load, and withdraws a rate that they contradict.
func (s *Supervisor) checkLoad(w *watch, e *evidence) {
	if e.sample.Sim {
		return
	}
	st, watts, load, expected := &w.start, e.sample.Watts, e.sample.Utilisation, e.order.Watts
	fullDraw := expected > 0 && watts >= expected/2
	if st.machine {
		e.idle = watts > 0 && watts < cmp.Or(expected, st.peakWatts)/8
		e.loaded = fullDraw
	} else {
		collapsed := watts > 0 && watts < min(st.peakWatts, cmp.Or(expected, st.peakWatts))/4 // A hung kernel may show full load.
		e.idle = collapsed || (load >= 0 && load <= idleLoad && !fullDraw)
		e.loaded = !e.idle && (load > idleLoad || fullDraw)
	}
	if !e.idle {
		st.peakWatts = max(st.peakWatts, watts)
	}
	st.wasLoaded = st.wasLoaded || e.loaded
	// Sensors that have never shown load may be wrong. They count only once the shares stay away too.
	idleFor := st.idle.update(e.now, e.idle && e.rate > 0 && !st.shares.within(e.now, 0))
	if e.rate > 0 && e.idle && (st.wasLoaded || idleFor >= s.rules.Settle+st.counterLag()) {
		st.hashed = st.hashed || !st.machine
		e.rate, e.sample.Hashrate = -1, -1
	}
	if st.machine && !e.idle && watts > 0 && expected > 0 && e.order.Hashrate > 0 && !w.order.Trial {
		explained := workload.MulDiv(e.order.Hashrate, int64(min(watts, expected*100)), int64(expected), workload.Down)
		if e.rate/maxEfficiencyGain > explained {
			e.rate, e.sample.Hashrate = explained, -1
		}
	}
}

// find returns the verdict on a device that should mine.
func (s *Supervisor) find(w *watch, in *Input, e *evidence) finding {
	st := &w.start
	baseline := in.Baseline
	if baseline <= 0 && st.machine && st.shares.accepted > 0 { // Its counter is known to move, so it must match the claimed rate.
		baseline = e.rate
	}
	// A GPU's draw falls when its kernel hangs. An ASIC's need not, as its boards stay powered.
	drawShowsWork := !st.machine && e.loaded && e.sample.Watts > st.peakWatts*3/4
	overdue := st.shares.overdue(e.now, baseline, s.rules.Settle*3/2, st.counterLag(), drawShowsWork)
	starves := e.rate <= 0 || overdue.verdict == workload.VerdictNothing
	// No restart helps a machine without pools, and a technician may be entering some. One that only hides its users names a pool.
	blank := in.Device.Slots == workload.BlankSlots && in.Sample.Pool == "" && !w.order.Control.SetsPools()
	noPool := e.sample.NoPool || (starves && !in.Silent && (blank || s.unreachable(w)))
	// A machine that gets its pool or its power back starts its boards again.
	poolReturned := st.noPool.running && !noPool && e.now-st.noPool.since >= s.rules.Settle
	answersAgain := st.unread.running && in.Sample.Hashrate == 0 && e.now-st.unread.since >= s.rules.Settle
	if st.machine && e.rate <= 0 && (poolReturned || (answersAgain && st.hashed)) {
		w.begin(e.now, true)
	}
	st.unread.update(e.now, in.Sample.Hashrate < 0)
	s.trackStart(w, e)
	starting := !st.hashed && e.stop.Code == "" && e.now-st.began < s.startTimeout(w)
	if starting && st.machine && !s.unreachable(w) {
		noPool = false // A booting machine lists its pools as dead.
	}
	if e.stop.Code != "" || (e.sample.FanFault != "" && !s.unreachable(w)) {
		noPool = false // Firmware that stops for a fault also leaves its pools.
	}
	if st.noPool.running && !noPool {
		st.shares, overdue = shares{}, finding{} // No share was due meanwhile.
	}
	if lasted := st.noPool.update(e.now, noPool); noPool {
		return s.findNoPool(w, e, lasted, starting)
	}
	ttl := shareTTL
	if st.hashed || e.idle {
		ttl = s.rules.Settle
	}
	if st.machine && e.rate > 0 && st.stalled.running && !w.claimed && w.previous.Hashrate == 0 {
		st.began = st.stalled.since // The machine may have restarted by itself, and tunes again.
	}
	stalledFor := st.stalled.update(e.now, e.rate <= 0)
	if e.rate > 0 {
		st.stalledSamples = 0
	} else {
		st.stalledSamples++
	}
	switch {
	case e.rate > 0 && overdue.verdict == workload.VerdictNothing:
		return w.stall(e, overdue, st.shares.acceptedAt)
	case e.rate > 0:
		w.output = s.findLevel(w, in, e)
		f := cmp.Or(overdue, st.shares.refusal, w.reportedRejects(e), w.output)
		f.works = f.verdict != workload.VerdictStarting
		e.addUnpaid(f.unpaid)
		return f
	case starting:
		return finding{verdict: workload.VerdictStarting}
	case e.rate < 0 && !st.machine && st.shares.within(e.now, ttl):
		return finding{verdict: workload.VerdictDelivers, good: true, works: true}
	case stalledFor < s.rules.Settle || st.stalledSamples < minSamples:
		return finding{verdict: cmp.Or(w.finding.verdict, workload.VerdictStarting)}
	case in.Silent && st.machine:
		return finding{verdict: workload.VerdictUnknown, code: workload.FaultNoReading, text: "it does not answer"}
	}
	f := describeStall(e, st.hashed)
	if f.code == workload.FaultHung && s.starves(w) {
		f.code = workload.FaultPoolDown
		f.text = "all machines of its pool have stopped hashing"
	}
	return w.stall(e, f, st.stalled.since)
}

// addUnpaid counts a part of the device's hashrate as missing, because the pool does not accept its shares.
func (e *evidence) addUnpaid(part workload.PPM) {
	if short := &e.sample.Shortfall; part > 0 && !e.sample.Sim {
		short.Usual = cmp.Or(short.Usual, e.rate)
		short.Missing += part.Of(e.rate, workload.Down)
	}
}

// trackStart notes the first hashes of a start, and how long they took.
func (s *Supervisor) trackStart(w *watch, e *evidence) {
	st := &w.start
	age := e.now - st.began
	switch {
	case st.hashed:
	case e.rate <= 0:
		st.inherited, st.booted = false, true
	case st.inherited && age < s.rules.Settle:
	case worksFor(e.order, e.sample.Pool) || age >= s.startTimeout(w):
		st.hashed = true
		if st.booted && !st.noPool.running {
			w.recovery.lastStart = min(age, maxStart)
		}
	}
}

func (s *Supervisor) findNoPool(w *watch, e *evidence, lasted time.Duration, starting bool) finding {
	w.start.stalled = timer{}
	w.level.interrupt()
	e.sample.NoPool = true
	switch {
	case lasted >= s.rules.Settle:
		return finding{verdict: workload.VerdictNoPool, code: workload.FaultPoolDown, text: "it has no pool"}
	case starting:
		return finding{verdict: workload.VerdictStarting}
	}
	return finding{verdict: workload.VerdictNoPool}
}

// describeStall names what is known of a device without a believable rate.
func describeStall(e *evidence, hashed bool) finding {
	f := finding{verdict: workload.VerdictNothing, code: workload.FaultHung}
	switch {
	case e.stop.Code != "":
		f.code, f.text = e.stop.Code, e.stop.Text
	case e.sample.FanFault != "":
		f.code, f.text = workload.FaultFan, e.sample.FanFault
	case e.rate < 0 && !e.idle:
		return finding{verdict: workload.VerdictUnknown, code: workload.FaultNoReading, text: "its mining program reports no hashrate", loaded: e.loaded}
	case !hashed:
		f.text = "it has not begun to hash, long after its warm-up"
	case e.rate == 0:
		f.text = "its hashrate has fallen to 0"
	default:
		f.text = "it draws as if at rest, and finds no shares"
	}
	return f
}

// stall enters into the sample that the device has shown no work since some time.
func (w *watch) stall(e *evidence, f finding, since time.Duration) finding {
	w.level.interrupt()
	if e.sample.Sim || f.loaded {
		return f
	}
	if f.verdict == workload.VerdictNothing {
		e.sample.Hashrate = 0
	}
	usual := cmp.Or(w.level.best, e.order.Hashrate)
	w.stopped = cmp.Or(w.stopped, max(e.sample.At.Add(since-e.now), 1))
	e.sample.Shortfall = workload.Shortfall{Usual: usual, Missing: usual, Since: w.stopped}
	return f
}
