package faultsim

import (
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// tapes hold the truth of each second of a run. The books are judged at the end, because late reports change their past.
type tapes struct {
	machines map[*machine][]moment
	coins    map[workload.CoinName][]pricePoint // A value is an hour's pay for one hash a second.
	energy   map[*site][]pricePoint
}

// moment is the truth about one machine at a full second.
type moment struct {
	// kW is the draw at the meter, hashes the rate after fees, and pay a job's USD an hour.
	kW, hashes, pay float64
	gracePay        float64 // A stopping job would pay this.
	cutPay          float64 // A job paid this when its node lost power, before the next moment.
	unheardPay      float64 // A job would pay this, at its present bid. It has ended, but its node cannot tell the log.
	coin            workload.CoinName
	// warm is what its miner does after the warm-up.
	warm mode
	// pid is 0 without a process.
	pid      int64
	stopping bool
	// heard says that nothing holds up the news between its node and the log.
	heard bool
	// away says that only its node's later report can tell of this moment.
	away bool
	// registers says that its node registers again without having been silent, as with a new leader.
	registers bool
	// since is when the log noted its present use.
	since workload.Instant
	// unbooked says that its miner runs on under an old order, in a cluster that still books as the last release.
	unbooked bool
	// misleads says that its samples show the work for its former pool.
	misleads bool
	// tunes says that the means may still hold the lower rate of its start.
	tunes bool
	// asFound marks an ASIC that Sluice has never started.
	asFound bool
}

// recordTapes must be called at the start, and the world must not leap before the books are judged.
func (w *world) recordTapes() {
	t := tapes{map[*machine][]moment{}, map[workload.CoinName][]pricePoint{}, map[*site][]pricePoint{}}
	w.counted.tapes = t
	record := func() bool {
		for _, m := range w.machines() {
			if t.machines[m] == nil {
				t.machines[m] = make([]moment, w.now/time.Second)
			}
			t.machines[m] = append(t.machines[m], m.moment())
		}
		for name := range w.coins { // Each has its own tape, so the order does not matter.
			t.coins[name] = w.appendPrice(t.coins[name], w.coinPrice(name))
		}
		for _, s := range w.sites {
			t.energy[s] = w.appendPrice(t.energy[s], w.energyPrice(s))
		}
		return true
	}
	record()
	w.every(time.Second, record)
}

// recordReturn marks the second in which a node registers. Its silence may lie wholly between two moments.
func (w *world) recordReturn(id workload.NodeID) {
	for m, tape := range w.counted.tapes.machines { // Each has its own tape, so the order does not matter.
		switch {
		case m.device.ID.Node() != id:
		case m.record().Use.Kind == workload.Unknown:
			tape[len(tape)-1].away = true
		default:
			tape[len(tape)-1].registers = true
		}
	}
}

// recordPowerLoss notes the jobs that a node runs as it loses power. Such a run may lie wholly between two moments.
func (w *world) recordPowerLoss(n *node) {
	for _, m := range n.machines {
		if tape := w.counted.tapes.machines[m]; len(tape) > 0 && m.trains() {
			tape[len(tape)-1].cutPay = m.moment().pay
		}
	}
}

func (m *machine) moment() moment {
	w, hour := m.n.w, m.hourly()
	now := moment{kW: hour.kWh, pay: hour.earned, heard: m.n.upToDate()}
	open := w.state.Book.Open.Of(m.device.ID)
	now.away = w.leader == nil || open == nil || open.Use.Kind == workload.Unknown
	record := m.record()
	now.since = record.Since
	now.asFound = m.kind == workload.ASIC && m.proc == nil
	if m.busy() {
		now.pid, now.stopping = m.proc.pid, m.proc.stopping
	}
	if j := w.state.Jobs.Ref(record.Use.Job); j != nil && !m.trains() && !now.heard {
		now.unheardPay = m.priceFor(j.Spec)
	}
	if now.stopping {
		now.pay, now.gracePay = 0, now.pay // A job does not pay for its grace.
	}
	if order := m.order(); order != nil {
		now.coin, now.warm = order.Coin, m.steady(order.Algorithm)
		now.hashes = hour.mined / w.gross(order.Coin, 1)
		now.unbooked = record.Use.Kind == workload.Draining && !w.state.Has(state.FeatureMinesOn)
		now.tunes = m.tuned > 0 && w.now-m.started < m.tuned+meanLag*time.Second
		now.misleads = m.foundHashing
	}
	return now
}

// upToDate reports whether the log knows all that the node has to tell, and orders reach the node at once.
func (n *node) upToDate() bool {
	w := n.w
	if !n.inTouch() || len(n.control.Journal) > 0 {
		return false
	}
	return max(n.paused, n.link.stalled, w.log.last-100*time.Millisecond) <= w.now
}
