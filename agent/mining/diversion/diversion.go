// Package diversion finds a miner that sends more of its shares elsewhere than its declared fee allows, and
// decides what follows. It is pure.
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
	// cleanSigmas is by how many standard deviations traffic must stay within the allowance to clear a miner.
	cleanSigmas = 2
	// maxShares bounds the shares of one sample, so that no miner's answer overflows a sum.
	maxShares = 1_000_000
)

// Traffic is what a miner has sent since the previous sample, by the kernel's count.
type Traffic struct {
	ToPool, Elsewhere int64 // messages
	Doubtful          int64 // These messages of Elsewhere went to an address that may be the pool's.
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

// Verdict is what a miner's traffic shows.
type Verdict string

const (
	Undecided Verdict = ""
	Clean     Verdict = "clean"
	Doubtful  Verdict = "doubtful" // The shares go to an address that may be the pool's.
	Diverts   Verdict = "diverts"
)

// Watch is the state of one run of a miner. The zero value is ready.
type Watch struct {
	started   bool
	last      Sample
	shareWork int64  // shareWork is the size of the newest accepted shares, in thousands of hashes.
	against   window // It collects the evidence of a loss.
	recent    window // It collects the evidence of clean traffic.
}

// window holds the sums over some samples.
type window struct {
	samples, samplesElsewhere   int64
	accepted                    int64 // shares, by the miner's count
	dueMilli                    int64 // thousandths of shares
	toPool, elsewhere, doubtful int64 // messages
}

// Observe adds a sample. Each verdict needs new evidence, so most samples leave it Undecided.
func (w *Watch) Observe(s Sample, fee workload.PPM) (Loss, Verdict) {
	if w.started && !s.Incomplete {
		w.add(s)
	}
	w.started, w.last = true, s

	sum := w.against
	if sum.provesLoss(fee) {
		w.against, w.recent = window{}, window{}
		certain := sum
		certain.elsewhere -= sum.doubtful
		if !certain.provesLoss(fee) {
			return sum.loss(), Doubtful
		}
		return sum.loss(), Diverts
	}
	if sum.samples >= windowSamples && sum.excess(fee) <= 0 {
		w.against = window{}
	}
	switch {
	case w.recent.samples < windowSamples:
	case w.recent.excess(fee) > 0:
		w.recent = window{}
	case w.recent.provesClean(fee):
		w.recent = window{}
		return Loss{}, Clean
	}
	return Loss{}, Undecided
}

func (w *Watch) add(s Sample) {
	before, accepted := w.last.Stats, int64(0)
	if before.Accepted >= 0 && s.Stats.Accepted > before.Accepted {
		accepted = s.Stats.Accepted - before.Accepted
		w.shareWork = (s.Stats.Work - before.Work) / accepted
	}
	for _, sum := range []*window{&w.against, &w.recent} {
		sum.accepted += min(accepted, maxShares)
		sum.dueMilli += min(w.dueMilli(s), maxShares*1000)
		sum.toPool += s.ToPool
		sum.elsewhere += s.Elsewhere
		sum.doubtful += s.Doubtful
		sum.samples++
		if s.Elsewhere > 0 {
			sum.samplesElsewhere++
		}
	}
}

func (w window) loss() Loss {
	found := max(w.accepted, w.dueMilli/1000)
	return Loss{Found: found, Diverted: min(found-w.toPool, w.elsewhere)}
}

// excess returns the diverted shares beyond the fee and the tolerance.
func (w window) excess(fee workload.PPM) int64 {
	loss := w.loss()
	return loss.Diverted - (fee+tolerance).Of(loss.Found, workload.Up)
}

func (w window) provesLoss(fee workload.PPM) bool {
	grace := lagSamples + fee.Of(feeCycleSamples, workload.Up)
	if w.samplesElsewhere <= grace {
		return false
	}
	found := w.loss().Found
	excess := w.excess(fee) - found*grace/w.samples
	return excess > 0 && excess*excess > sigmas*sigmas*found
}

// provesClean needs messages to the pool, because a silent miner shows nothing.
func (w window) provesClean(fee workload.PPM) bool {
	found := max(w.loss().Found, w.toPool)
	allowed := (fee + tolerance).Of(found, workload.Down)
	margin := allowed - (found - w.toPool)
	return w.toPool > 0 && (w.elsewhere <= allowed || (margin > 0 && margin*margin > cleanSigmas*cleanSigmas*found))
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
