package reconcile

import (
	"iter"
	"slices"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// Mining starts and changes in steps; see workload.Ramp. A miner whose order has changed goes on until its
// turn. A standalone machine is then handed from one process to the next without a sleep: its process is
// relieved. A stop never waits for a turn, nor does a lower draw.

// Machine is what the driver knows of a device on the network.
type Machine struct {
	Address string              // It is empty if another machine took the address and this one is not found yet.
	Asleep  bool                // It sleeps, and Sluice may wake it.
	Watts   workload.BoardWatts // The machine draws this much while it hashes, or may.
	Slots   workload.PoolSlots
}

// rampUsage is how much of its ramp a node has used.
type rampUsage struct {
	ramp workload.Ramp
	used workload.BoardWatts // These watts are counted from turn 0.
}

// credit is power that a device may draw again without a turn, because it drew that much a moment ago or a
// turn has paid for it.
type credit struct {
	watts workload.BoardWatts
	until time.Duration
}

const (
	creditTTL = 5 * time.Second
	// wakeTimeout is longer than a process tries to wake its machine before it reports a failure.
	wakeTimeout = 11 * time.Minute
	// movedWait is how long the driver gets to find a machine that its process has missed.
	movedWait = 5 * time.Second
)

// Waiting reports whether a device is ordered to mine and only waits for its turn, or to be found.
func (s State) Waiting(d workload.DeviceID) bool { return s.waiting[d] }

// hostedFirst yields the assignments of customers' machines, and then the others. That is the order in which they get
// turns of the ramp, and room under the caps of a node without a leader.
func hostedFirst(list []workload.Assignment) iter.Seq[workload.Assignment] {
	return func(yield func(workload.Assignment) bool) {
		for _, hosted := range [...]bool{true, false} {
			for i := range list {
				if list[i].Hosted == hosted && !yield(list[i]) {
					return
				}
			}
		}
	}
}

// failedMinersLast moves the miners that have failed to the end, or their restarts could take every turn of a slow ramp.
func (s *step) failedMinersLast(list []workload.Assignment) []workload.Assignment {
	if len(s.waits) == 0 {
		return list
	}
	failed := func(a workload.Assignment) bool { return a.Mine != nil && s.waits[a.Device].failures > 0 }
	return slices.SortedStableFunc(slices.Values(list), func(a, b workload.Assignment) int {
		return workload.CompareBool(failed(a), failed(b))
	})
}

// spendRamp takes watts from the ramp's current turn, or marks the device as waiting.
func (s *step) spendRamp(d workload.DeviceID, watts workload.BoardWatts) bool {
	r := s.Plan.Ramp
	if r.Step <= 0 || r.Every <= 0 || watts <= 0 {
		return true
	}
	now := s.now.Market
	if now == 0 {
		now = s.now.Real
	}
	lasts := workload.Instant(workload.TurnTimeout.Milliseconds() * max(s.now.Speed, 1))
	over, begun := r.Allowed(max(now-lasts, s.Plan.RampRests-1)), r.Allowed(now)
	if s.turns.ramp != r || s.turns.used > begun { // The ramp has changed, or the clock was set back.
		s.turns = rampUsage{ramp: r, used: begun}
	}
	used := max(s.turns.used, over) + min(watts, r.Step)
	if used > begun {
		s.waiting[d] = true
		return false
	}
	s.turns.used = used
	return true
}

// mayStart reports whether a miner starts now, and spends its part of a turn.
func (s *step) mayStart(a workload.Assignment) bool {
	if m, known := s.machines[a.Device]; known && m.Address == "" {
		s.waiting[a.Device] = true
		return false
	}
	watts := a.Mine.Draw()
	if c := s.credits[a.Device]; s.now.Boot <= c.until {
		watts -= c.watts
	}
	if !s.changesNothing(a) && !s.spendRamp(a.Device, watts) {
		return false
	}
	delete(s.credits, a.Device)
	return true
}

// changesNothing reports whether an order leaves an awake machine as it is. The sleep of an ended run may not show yet.
func (s *step) changesNothing(a workload.Assignment) bool {
	m, known := s.machines[a.Device]
	_, ended := s.credits[a.Device]
	return known && !m.Asleep && !ended && leavesPools(a.Mine) && a.Mine.PowerCap == 0
}

// leavesPools reports whether an order writes no pools, not even a machine's former ones.
func leavesPools(order *workload.MineOrder) bool { return order.KeepsPools && order.Removes == "" }

// changeMiningOrder handles a miner whose device goes on mining under another order. It returns false if the miner
// must stop as for any other use.
func (s *step) changeMiningOrder(run Run, a workload.Assignment) bool {
	if a.Hold || a.Use.Kind != workload.Mining || a.Mine == nil || !s.mayBePaid(run.Mine.Wallet) {
		return false
	}
	unsignedSpare := slices.ContainsFunc(run.Mine.Spares, func(p workload.SparePool) bool { return !s.mayBePaid(p.Wallet) })
	steered := mining.ControlsDevice(*run.Mine)
	switch {
	case steered != mining.ControlsDevice(*a.Mine), !steered && a.Epoch != run.Epochs[0]:
		return false // A reassigned GPU is back at its previous draw within a second.
	case run.Phase == RunStopping:
	case leavesPools(a.Mine) && !leavesPools(run.Mine): // A lower level of control waits for no turn.
		s.relieve(run, "its pools are left alone", run.Mine.Draw())
	case a.Mine.Draw() < run.Mine.Draw() || s.spendRamp(a.Device, a.Mine.Draw()):
		s.relieve(run, "its order has changed", a.Mine.Draw())
	case unsignedSpare:
		return false
	}
	return true
}

// mayBePaid reports whether a wallet may get the work of a miner that waits for its turn.
func (s *step) mayBePaid(wallet string) bool {
	p := s.Plan.Payouts
	return p == nil || slices.ContainsFunc(p.Terms, func(t workload.PayoutTerms) bool { return t.Address == wallet })
}

// relieve ends a miner's process for a successor, which may draw paid watts at once.
func (s *step) relieve(run Run, why string, paid workload.BoardWatts) {
	run.Phase, run.Why, run.Paid = RunStopping, why, paid
	s.Runs[run.ID] = run
	s.do(Stop{Run: run.ID, Signal: DefaultSignal, Grace: run.StopGrace, Why: why, Relieved: mining.ControlsDevice(*run.Mine)})
}

// renewControllers replaces a machine's process if the machine has another address, needs to be woken, or
// should prefer another endpoint.
func (s *step) renewControllers() {
	if len(s.machines) == 0 || s.Expired(s.now) {
		return
	}
	for _, id := range s.RunIDs() {
		run := s.Runs[id]
		m, known := s.machines[run.Devices[0]]
		if !known || run.Phase != RunRunning || run.Mine == nil || !mining.ControlsDevice(*run.Mine) {
			continue
		}
		if run.Address == "" || (!run.Woke && !m.Asleep) { // An older agent stored no address.
			run.Woke = run.Woke || !m.Asleep
			if run.Address == "" {
				run.Address = m.Address
			}
			s.Runs[id] = run
		}
		why := ""
		switch {
		case m.Address == "":
			s.relieve(run, "another machine answers at its address", 0)
		case m.Address != run.Address:
			why = "it has moved to " + m.Address
		case m.Asleep && (run.Woke || s.now.Boot-run.Began > wakeTimeout):
			why = "it sleeps and should mine"
		case s.now.Boot >= s.waits[run.Devices[0]].until:
			why = run.Ailing
		}
		if why != "" && s.spendRamp(run.Devices[0], run.Mine.Draw()) {
			s.relieve(run, why, run.Mine.Draw())
		}
	}
}

// creditEndedRun records the power that the devices of an ended run may draw again at once.
func (s *step) creditEndedRun(run Run, e Exited) {
	watts := run.Paid
	if run.Train != nil {
		watts = run.Train.Watts
	} else if watts == 0 && e.Cause == CauseOrder && run.Mine != nil && !mining.ControlsDevice(*run.Mine) {
		watts = run.Mine.Draw()
	}
	for _, d := range run.Devices {
		s.credits[d] = credit{watts, s.now.Boot + creditTTL}
		if e.Moved {
			w := s.waits[d]
			w.until = s.now.Boot + movedWait
			s.waits[d] = w
		}
	}
}
