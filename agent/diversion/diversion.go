// Package diversion finds a miner that sends more of its shares elsewhere than its declared fee allows. It is pure.
//
// A pool accepts at most one share for each message that it gets, and the kernel counts those messages.
// A share counts as diverted only if our pool lacks a message for it and another address got one.
package diversion

import (
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// Spans are numbers of looks. Their times hold for the usual look every 15 s.
const (
	// lagLooks is how late a miner may update its counters: 2 minutes.
	lagLooks = 8
	// windowLooks is when a window without a loss ends, so that honest hours earn no credit: 10 minutes.
	windowLooks = 40
	// feeCycleLooks is the span whose whole fee a miner may take at once: XMRig's 100 minutes.
	feeCycleLooks = 400
)

const (
	// tolerance covers overstated hashrates and shares that a miner drops as stale.
	tolerance workload.PPM = 100_000
	// sigmas is by how many standard deviations a loss must exceed bad luck.
	sigmas = 6
	// maxShares bounds the shares of one look, so that no miner's answer overflows a sum.
	maxShares = 1_000_000
)

// Traffic is what a miner has sent since the previous look, by the kernel's count.
type Traffic struct {
	ToPool, Elsewhere int64 // messages
	Connected         bool  // The miner holds a connection to our pool.
	PoolUp            bool  // Our pool acknowledges that connection's data, or else takes the node's own connection.
	Incomplete        bool  // A connection to our pool has closed, and its count is lost.
}

// Look is one observation of a miner.
type Look struct {
	At    time.Duration // monotonic
	Stats mining.Stats
	Traffic
}

// Loss is the evidence against a miner, in shares.
type Loss struct{ Found, Diverted int64 }

// Watch is the state of one run of a miner. The zero value is ready.
type Watch struct {
	started   bool
	last      Look
	shareWork int64 // shareWork is the size of the newest accepted shares, in thousands of hashes.
	window    window
}

// window holds the sums over some looks.
type window struct {
	looks, looksElsewhere int64
	accepted              int64 // shares, by the miner's count
	dueMilli              int64 // thousandths of shares
	toPool, elsewhere     int64 // messages
}

// Observe adds a look, and reports whether the miner diverts more than its fee.
func (w *Watch) Observe(l Look, fee workload.PPM) (Loss, bool) {
	if w.started && !l.Incomplete {
		w.add(l)
	}
	w.started, w.last = true, l

	sum := w.window
	found := max(sum.accepted, sum.dueMilli/1000)
	loss := Loss{Found: found, Diverted: min(found-sum.toPool, sum.elsewhere)}
	excess := loss.Diverted - (fee+tolerance).Of(found, workload.Up)
	if excess <= 0 && sum.looks >= windowLooks {
		w.window = window{}
	}
	grace := lagLooks + fee.Of(feeCycleLooks, workload.Up)
	if sum.looksElsewhere <= grace {
		return loss, false
	}
	excess -= found * grace / sum.looks
	return loss, excess > 0 && excess*excess > sigmas*sigmas*found
}

func (w *Watch) add(l Look) {
	before := w.last.Stats
	if accepted := l.Stats.Accepted - before.Accepted; before.Accepted >= 0 && accepted > 0 {
		w.window.accepted += min(accepted, maxShares)
		w.shareWork = (l.Stats.Work - before.Work) / accepted
	}
	w.window.dueMilli += min(w.dueMilli(l), maxShares*1000)
	w.window.toPool += l.ToPool
	w.window.elsewhere += l.Elsewhere
	w.window.looks++
	if l.Elsewhere > 0 {
		w.window.looksElsewhere++
	}
}

// dueMilli estimates the thousandths of shares since the previous look, for a miner that does not count all of them.
func (w *Watch) dueMilli(l Look) int64 {
	size := max(l.Stats.Difficulty, w.shareWork)
	switch {
	case !l.PoolUp || l.Stats.Idle || l.Stats.Hashrate <= 0:
		return 0
	case size > 0:
		hashes := workload.MulDiv(l.Stats.Hashrate, (l.At - w.last.At).Milliseconds(), 1_000_000, workload.Down)
		return hashes / size
	case !l.Connected: // The miner hashes without our pool's jobs, so its messages are another pool's shares.
		return l.Elsewhere * 1000
	}
	return 0
}
