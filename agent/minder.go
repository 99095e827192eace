package agent

import (
	"slices"
	"strings"
	"time"

	"github.com/sluice-project/sluice/agent/device/health"
	"github.com/sluice-project/sluice/agent/device/rate"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/agent/watchdog"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// minder is the watchdog of one run of a miner.
type minder struct {
	watch   watchdog.Watch
	healed  bool
	told    watchdog.Fault // that is only told, and not acted on
	ailed   time.Duration  // when that was last found
	probing bool
	probed  time.Duration // of the last probe of the preferred endpoint
	back    time.Duration // since when it has answered each time; 0 = it has not
}

const (
	// healedAfter is how long a miner runs well before what was said of it is
	// taken back.
	healedAfter = 10 * time.Minute
	// probePoolEvery is how often the preferred endpoint is tried while another
	// is used.
	probePoolEvery = time.Minute
	// lowTries is how often a miner that does too little is started anew before
	// it is left to do what it does: little is more than nothing.
	lowTries = 2
	// fullBaseline is how many shares make a device's measured rate one that a
	// miner is judged by.
	fullBaseline = 256
	codePayout   = "payout"
)

// reactions to what the watchdog finds. None touches more than the miner itself.
var reactions = map[watchdog.Fault]reconcile.PoolMove{
	watchdog.Hung: reconcile.SamePool, watchdog.Low: reconcile.SamePool,
	watchdog.Rejected: reconcile.NextPool, watchdog.Stale: reconcile.NextPool, watchdog.PoolDown: reconcile.NextPool,
}

// minded lets the watchdog look at what a miner has answered.
func (a *Agent) minded(id reconcile.RunID, d workload.DeviceID, stats mining.Stats, err error) {
	run, dev, ok := a.miner(id, d)
	if !ok || run.Phase != reconcile.RunRunning {
		return
	}
	if a.minders == nil {
		a.minders, a.lows = map[reconcile.RunID]*minder{}, map[workload.DeviceID]int{}
	}
	m := a.minders[id]
	if m == nil {
		m = &minder{}
		a.minders[id] = m
	}
	now := a.config.Boottime()
	look := watchdog.Look{At: now, Answered: err == nil, Boots: mining.ControlsDevice(*run.Mine), Stats: stats, Baseline: a.baseline(dev, *run.Mine)}
	fault, text := m.watch.Look(a.config.Watchdog, look)
	switch {
	case fault == watchdog.None:
		a.well(m, run, dev, now)
	case mining.ControlsDevice(*run.Mine) && (fault == watchdog.Low || fault == watchdog.PoolDown):
		// The machine has all endpoints and fails over by itself, and a sleep mends no board.
		if m.told != fault {
			a.tellAil(dev, fault, text)
		}
		m.told, m.healed, m.ailed = fault, false, now
	case run.Ailing != "" && reactions[fault] != reconcile.SamePool: // it waits for its turn
	case fault == watchdog.Low && a.lows[d] >= lowTries:
		if !m.healed {
			a.tellAil(dev, fault, text+"; restarting it has not helped")
		}
		m.healed = true // said once
	default:
		if fault == watchdog.Low {
			a.lows[d]++
		}
		a.tellAil(dev, fault, text)
		a.apply(reconcile.Ailing{Run: id, Note: text, Pool: reactions[fault]})
	}
}

// miner is a mining run of this node, and its device.
func (a *Agent) miner(id reconcile.RunID, d workload.DeviceID) (reconcile.Run, workload.Device, bool) {
	run, ok := a.controller.State.Runs[id]
	dev, there := a.devices.Device(d)
	return run, dev, ok && there && run.Mine != nil
}

// tellAil says what is wrong where people look: in the log, and beside the
// device, until its miner has run well for a while. The report of the miner's
// end carries it, too.
func (a *Agent) tellAil(dev workload.Device, fault watchdog.Fault, text string) {
	a.config.Log.Warn("miner", "device", dev.ID, "fault", string(fault), "text", text)
	a.step(dev.ID, dev.UUID, health.Told{Code: string(fault), Text: text, Action: health.Warn})
	a.tellDevices()
}

func (a *Agent) well(m *minder, run reconcile.Run, dev workload.Device, now time.Duration) {
	if !m.healed && now-max(m.watch.Well(), m.ailed) >= healedAfter {
		m.healed, m.told = true, watchdog.None
		delete(a.lows, dev.ID)
		for fault := range reactions {
			a.step(dev.ID, dev.UUID, health.Healed{Code: string(fault)})
		}
		a.step(dev.ID, dev.UUID, health.Healed{Code: codePayout})
		a.tellDevices()
	}
	n := len(run.Mine.Endpoints)
	if n == 0 || run.Pool%n == 0 || m.probing || m.probed > 0 && now-m.probed < min(probePoolEvery, a.config.ReturnAfter/4) ||
		!mining.ControlsDevice(*run.Mine) && slices.ContainsFunc(run.Mine.Command, func(s string) bool { return strings.Contains(s, "{pool.endpoints}") }) {
		return // it is with the first, or fails over by itself
	}
	m.probing, m.probed = true, now
	endpoint := run.Mine.Endpoints[0]
	a.wg.Go(func() {
		err := probeEndpoint(a.ctx, endpoint)
		a.call(a.ctx, func() { a.poolProbed(m, run.ID, endpoint, err) })
	})
}

// poolProbed goes back to the preferred endpoint once it has answered each
// probe for ReturnAfter: a pool that comes and goes would cost a switch each time.
func (a *Agent) poolProbed(m *minder, id reconcile.RunID, endpoint string, err error) {
	now := a.config.Boottime()
	m.probing = false
	if err != nil {
		m.back = 0
		return
	}
	if m.back == 0 {
		m.back = now
	}
	if now-m.back < a.config.ReturnAfter {
		return
	}
	a.config.Log.Info("the preferred pool is back", "run", id, "pool", endpoint)
	a.apply(reconcile.Ailing{Run: id, Note: "back to " + endpoint + ", which answers again", Pool: reconcile.FirstPool})
}

// baseline is what a device does with a miner by the shares that pools took, in
// milli-hashes a second; 0 while that is not well known. Simulated devices have
// none.
func (a *Agent) baseline(dev workload.Device, order workload.MineOrder) int64 {
	e := a.bench.known[keyOf(dev, order)]
	if e == nil {
		return 0
	}
	s := e.Base
	if s.Shares < rate.Full {
		s = e.Now
	}
	if s.Shares < fullBaseline || s.MS == 0 {
		return 0
	}
	return workload.MulDiv(s.Work, 1_000_000_000, s.MS, workload.Down)
}

func (a *Agent) unminded(id reconcile.RunID) {
	delete(a.minders, id)
	delete(a.payouts.watches, id)
}
