package faultsim

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/agent/device/supervise"
	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// firmware lets a machine mine by itself, as a real ASIC does. It takes the first slot whose pool gives work, and
// restarts its boards for every new setting.
type firmware struct {
	slots  []workload.MineOrder
	asleep bool
	former []workload.MineOrder // A canary had these slots.
	// lulled says that the sleep is somebody else's, and written that Sluice has set the slots.
	lulled, written bool
	steering        supervise.Steering
	// original holds the slots that Sluice has replaced, and kept the machine's own backup pools at its last order.
	original, kept []workload.MineOrder
	ordered        mining.OrderedSlots
	// reported is what the driver has last read of the slots, at readAt.
	reported workload.PoolSlots
	readAt   time.Duration
	// stop is the fault for which the firmware keeps the boards off, until an order to sleep.
	stop workload.Finding
	// locked says that the machine has another password than the agent. refusedLogins counts the processes that it has refused.
	locked        bool
	refusedLogins int
	// overheated is how long the machine has hashed without cooling.
	overheated time.Duration
	// stopTime is how long the machine hashes on after an order to sleep. stoppingSince is 0 without such an order.
	stopTime, stoppingSince time.Duration
	// refused says that the machine has hashed on for too long. The driver reports that until it has seen it asleep.
	refused bool
}

const (
	// tripAfter is how long a machine hashes without cooling before its own protection stops the boards.
	tripAfter = time.Minute
	// steerEvery is the time between two checks of the process that steers a machine.
	steerEvery = 15 * time.Second
)

// ownersAccount is the account with which a machine comes. No Pool has it.
const ownersAccount = "owner"

// install gives a machine its owner's pools. It has worked for them since long before the run.
func (m *machine) install(miner string, pools ...workload.PoolName) {
	m.firmware, m.started = &firmware{slots: m.slotsFor(miner, pools)}, -24*time.Hour
}

func (m *machine) slotsFor(miner string, pools []workload.PoolName) (slots []workload.MineOrder) {
	w := m.n.w
	for _, name := range pools {
		coin := w.pools[name].coin
		slots = append(slots, workload.MineOrder{Coin: coin, Algorithm: w.coins[coin].algorithm, Pool: name, Miner: miner,
			Wallet: ownersAccount, Endpoints: []string{endpointOf(name)}})
	}
	return slots
}

func (m *machine) activeSlot() *workload.MineOrder {
	f := m.firmware
	if f.asleep || len(f.slots) == 0 {
		return nil
	}
	for i := range f.slots {
		if m.n.w.givesWork(&f.slots[i]) {
			return &f.slots[i]
		}
	}
	return &f.slots[0]
}

func (m *machine) tripped() bool {
	return m.firmware != nil && (m.firmware.overheated >= tripAfter || m.firmware.stop.Code != "")
}

// age lets one count pass. Whatever keeps the boards off also puts their start off.
func (m *machine) age() {
	if f := m.firmware; f != nil && !m.hot {
		f.overheated = 0
	} else if f != nil && m.does().rate > 0 {
		f.overheated += countEvery
	}
	if m.unplugged || m.n.off {
		m.hung, m.shares = false, 0
	}
	if (m.starves() && !m.resumes) || m.unplugged || m.n.off || m.tripped() {
		m.started = m.n.w.now
	}
}

func (m *machine) sleep() {
	f, now := m.firmware, m.n.w.now
	if f == nil || m.silent() || f.locked {
		return
	}
	if !f.asleep {
		f.stoppingSince = cmp.Or(f.stoppingSince, now)
		if now-f.stoppingSince < f.stopTime {
			f.refused = f.refused || now-f.stoppingSince > refusesAfter
			return
		}
	}
	f.asleep, f.stop = true, workload.Finding{}
	f.stoppingSince, f.refused = 0, false
}

// configure wakes a machine and writes its slots, unless it has those settings already.
func (m *machine) configure(slots []workload.MineOrder) {
	m.firmware.stoppingSince = 0
	if f := m.firmware; f.asleep || !sameSlots(f.slots, slots) {
		f.slots, f.asleep = slots, false
		m.restart()
	}
}

func sameSlots(a, b []workload.MineOrder) bool {
	return slices.EqualFunc(a, b, func(x, y workload.MineOrder) bool { return x.Login().Equal(y.Login()) })
}

// steer stands for `sluice agent steer`.
func (p *proc) steer(m *machine) {
	f, order, applied := m.firmware, p.run.Mine, false
	if f.locked {
		p.n.w.after(time.Second, func() { p.endForLogin(f) })
		return
	}
	slots := order.ByPool()
	check := func() bool {
		if !p.stillThere() || m.silent() || f.lulled {
			return p.stillThere()
		}
		if !order.KeepsPools && !order.Canary {
			f.former = nil
		} else if order.Canary && f.former == nil {
			f.former = f.slots
		}
		removes := !applied && m.prepareRemoval(order)
		isActive := func(slot workload.MineOrder) bool { return slot.Login().Equal(m.activeSlot().Login()) }
		next := supervise.Leave
		switch {
		case order.KeepsPools && !order.AwaitsSpares && f.former != nil:
			m.configure(f.former)
			f.former = nil
		case !applied && (order.KeepsPools || (order.Yields && f.steering.Yielded)):
			m.configure(f.slots)
		case !applied && order.KeepsWorker && !f.written && !f.asleep && !removes && sameSlots(f.slots[:min(1, len(f.slots))], slots[:1]):
			f.withBackups(order) // The process records the ordered pools, although it writes none.
			slots = f.slots
		case !applied:
			next = supervise.SetAgain
		case !order.KeepsPools && len(f.slots) == 0 && !f.asleep:
			next = f.steering.Strayed(m.n.read().Wall, workload.PoolSlot{}, order.Yields)
		case !order.KeepsPools && m.does().rate > 0 && !slices.ContainsFunc(slots, isActive):
			next = f.steering.Strayed(m.n.read().Wall, slotsOf(f.slots)[0], order.Yields)
		}
		if next == supervise.GiveUp {
			p.end(1, reconcile.CauseSelf)
		} else if next == supervise.SetAgain && f.locked {
			p.endForLogin(f)
		} else if next == supervise.SetAgain {
			if !f.written {
				f.original = f.slots
			}
			slots, f.written = f.withBackups(order), true
			m.configure(slots)
		}
		applied = true
		return true
	}
	check()
	p.n.w.every(steerEvery, check)
}

// endForLogin ends a process whose machine has refused its login. The process sends no order to sleep.
func (p *proc) endForLogin(f *firmware) {
	if !p.stillThere() {
		return
	}
	f.refusedLogins++
	p.refused = workload.LoginRefused
	p.end(1, reconcile.CauseSelf)
}

// outside returns what the driver knows of other people's orders.
func (m *machine) outside() workload.Outside {
	f := m.firmware
	if f == nil {
		return workload.Outside{Refused: m.settings.Conditions(m.n.read().Wall)}
	}
	seen := f.steering.Outside(m.n.read().Wall)
	seen.Asleep, seen.Stop = f.lulled || (f.asleep && m.watched()), f.stop
	return seen
}

func (m *machine) watched() bool {
	watches := func(a workload.Assignment) bool { return a.Device == m.device.ID && a.Control == workload.ControlWatch }
	return m.firmware != nil && m.n.plan != nil && slices.ContainsFunc(m.n.plan.Assignments, watches)
}

// addDetails completes a sample with what only the agent's supervision and the spare pools need.
func (m *machine) addDetails(s *workload.Sample) {
	order := m.order()
	switch {
	case order == nil && m.kind == workload.ASIC:
		s.MilliC = 0 // The sensors sit on the boards.
	case m.baked, m.hot && s.Hashrate > 0:
		s.MilliC = 108_000
	case m.warm && s.Hashrate > 0:
		s.MilliC = valueIf[int64](m.kind == workload.ASIC, 102_000, 92_000)
	default:
		s.MilliC = 65_000
	}
	s.FanStopped = m.limping && s.Hashrate > 0
	if m.unmetered {
		s.Watts = -1
	}
	if order != nil {
		s.Rated = valueIf(m.namesMode && m.level < 1, -1, int64(m.modes[order.Algorithm].rate*m.level*1000))
	}
	switch {
	case order == nil:
	case m.lacksFan:
		s.FanFault = "fan 1 stands still"
	case m.hung && m.kind == workload.GPU: // Its miner repeats the last rate.
		s.Hashrate, s.Utilisation = int64(m.steady(order.Algorithm).rate*1000), 0
	case m.kind == workload.ASIC && s.Hashrate > 0:
		s.Pool, s.User = workload.HostPort(order.Endpoints[0]), order.Wallet
		if m.lacksBoard {
			s.BoardFault, s.Boards = "board 2 does not hash", workload.One*2/3
		}
	}
}
