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

// Spans are numbers of samples. Their times hold for the usual sample every 15 s.
const (
	// lagSamples is how late a miner may update its counters: 2 minutes.
	lagSamples = 8
	// windowSamples is when a window without a loss ends, so that honest hours earn no credit: 10 minutes.
	windowSamples = 40
	// feeCycleSamples is the span whose whole fee a miner may take at once: XMRig's 100 minutes.
	feeCycleSamples = 400
)

const (
	// tolerance covers overstated hashrates and shares that a miner drops as stale.
	tolerance workload.PPM = 100_000
	// sigmas is by how many standard deviations a loss must exceed bad luck.
	sigmas = 6
	// maxShares bounds the shares of one sample, so that no miner's answer overflows a sum.
	maxShares = 1_000_000
)

// Traffic is what a miner has sent since the previous sample, by the kernel's count.
type Traffic struct {
	ToPool, Elsewhere int64 // messages
	Connected         bool  // The miner holds a connection to our pool.
	PoolUp            bool  // Our pool acknowledges that connection's data, or else takes the node's own connection.
	Incomplete        bool  // A connection to our pool has closed, and its count is lost.
}

// Sample is one observation of a miner.
type Sample struct {
	At    time.Duration // monotonic
	Stats mining.Stats
	Traffic
}

// Loss is the evidence against a miner, in shares.
type Loss struct{ Found, Diverted int64 }

// Watch is the state of one run of a miner. The zero value is ready.
type Watch struct {
	started   bool
	last      Sample
	shareWork int64 // shareWork is the size of the newest accepted shares, in thousands of hashes.
	window    window
}

// window holds the sums over some samples.
type window struct {
	samples, samplesElsewhere int64
	accepted                  int64 // shares, by the miner's count
	dueMilli                  int64 // thousandths of shares
	toPool, elsewhere         int64 // messages
}

// Observe adds a sample, and reports whether the miner diverts more than its fee.
func (w *Watch) Observe(s Sample, fee workload.PPM) (Loss, bool) {
	if w.started && !s.Incomplete {
		w.add(s)
	}
	w.started, w.last = true, s

	sum := w.window
	found := max(sum.accepted, sum.dueMilli/1000)
	loss := Loss{Found: found, Diverted: min(found-sum.toPool, sum.elsewhere)}
	excess := loss.Diverted - (fee+tolerance).Of(found, workload.Up)
	if excess <= 0 && sum.samples >= windowSamples {
		w.window = window{}
	}
	grace := lagSamples + fee.Of(feeCycleSamples, workload.Up)
	if sum.samplesElsewhere <= grace {
		return loss, false
	}
	excess -= found * grace / sum.samples
	return loss, excess > 0 && excess*excess > sigmas*sigmas*found
}

func (w *Watch) add(s Sample) {
	before := w.last.Stats
	if accepted := s.Stats.Accepted - before.Accepted; before.Accepted >= 0 && accepted > 0 {
		w.window.accepted += min(accepted, maxShares)
		w.shareWork = (s.Stats.Work - before.Work) / accepted
	}
	w.window.dueMilli += min(w.dueMilli(s), maxShares*1000)
	w.window.toPool += s.ToPool
	w.window.elsewhere += s.Elsewhere
	w.window.samples++
	if s.Elsewhere > 0 {
		w.window.samplesElsewhere++
	}
}

// dueMilli estimates the thousandths of shares since the previous sample, for a miner that does not count all of them.
func (w *Watch) dueMilli(s Sample) int64 {
	size := max(s.Stats.Difficulty, w.shareWork)
	switch {
	case !s.PoolUp || s.Stats.Idle || s.Stats.Hashrate <= 0:
		return 0
	case size > 0:
		hashes := workload.MulDiv(s.Stats.Hashrate, (s.At - w.last.At).Milliseconds(), 1_000_000, workload.Down)
		return hashes / size
	case !s.Connected: // The miner hashes without our pool's jobs, so its messages are another pool's shares.
		return s.Elsewhere * 1000
	}
	return 0
}
