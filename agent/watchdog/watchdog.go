// Package watchdog judges a miner by what it says and by what its pool accepts
// of it, against what its own device has been seen to do. It is pure: what is to
// be done about a fault is the agent's.
//
// A figure counts for a fault only over a span, and every span is that of the
// device at hand: shares come by chance, so that none at all means something
// only when two dozen were due. The chance of that is e^-24, and a large hall
// waits for a hundred million shares a day.
package watchdog

import (
	"fmt"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// Fault is what is wrong with a miner; each has a reaction of its own.
type Fault string

const (
	None     Fault = ""
	Hung     Fault = "miner-hung"      // does not answer, does nothing, or no share comes
	Low      Fault = "miner-low"       // does far less than its device used to
	Rejected Fault = "shares-rejected" // the pool refuses what it is sent
	Stale    Fault = "shares-stale"    // it comes too late
	PoolDown Fault = "pool-down"       // it has no pool
)

// Rules are the bounds; those left zero take the defaults named.
type Rules struct {
	WarmUp  time.Duration // nothing is asked of a miner before; 2 min
	Silence time.Duration // without an answer; 1 min
	Nothing time.Duration // at a hashrate of 0; 2 min
	Pool    time.Duration // without a pool; 1 min
	Window  time.Duration // of low; 5 min
	// Shares is how many verdicts of the pool a share of refused ones needs; 50.
	Shares int64
	// LowAt is the share of the baseline below which it is low; 70 %. RejectedAt
	// and StaleAt are the shares of all verdicts that are too many; 30 % and 20 %.
	LowAt, RejectedAt, StaleAt workload.PPM
}

func (r Rules) defaults() Rules {
	for d, standard := range map[*time.Duration]time.Duration{&r.WarmUp: 2 * time.Minute, &r.Silence: time.Minute, &r.Nothing: 2 * time.Minute, &r.Pool: time.Minute, &r.Window: 5 * time.Minute} {
		if *d <= 0 {
			*d = standard
		}
	}
	for p, standard := range map[*workload.PPM]workload.PPM{&r.LowAt: 700_000, &r.RejectedAt: 300_000, &r.StaleAt: 200_000} {
		if *p <= 0 {
			*p = standard
		}
	}
	if r.Shares <= 0 {
		r.Shares = 50
	}
	return r
}

// due is how many shares must be due for none to mean a fault.
const due = 24

// misses is how many looks in a row have to fail: on a busy node a minute may pass between
// two, and a miner is no more silent for that.
const misses = 4

// bootWarmUps is the number of warm-ups that a booting machine may go without a hashrate. A restart would only
// begin its boot again, and the leader watches its pool meanwhile.
const bootWarmUps = 5

// Look is one asking of a miner.
type Look struct {
	At       time.Duration // monotonic
	Answered bool
	Boots    bool // Boots says that the miner is a machine which restarts its boards for new work.
	Stats    mining.Stats
	// Baseline is what the device does with this miner, in milli-hashes a
	// second; 0 = not known.
	Baseline int64
}

// Watch is what is remembered of one run of a miner. The zero Watch is ready.
type Watch struct {
	began   time.Duration
	started bool
	answer  time.Duration // the newest
	missed  int           // looks without an answer since
	nothing since         // at a hashrate of 0
	idle    since
	low     since
	first   mining.Stats // of the window in which verdicts are counted
	have    bool
	last    mining.Stats
	share   time.Duration // when the newest accepted share was seen
	mark    mining.Stats  // as of then
	paced   time.Duration // since when accepted shares are counted
	pace    int64         // how many
	peak    int64         // steady hashrate by its own word, where no baseline is known
}

// since is when something began to hold; it has not while unset.
type since struct {
	at time.Duration
	is bool
}

// held notes whether something holds and for how long it has.
func (s *since) held(now time.Duration, holds bool) time.Duration {
	if !holds {
		*s = since{}
		return 0
	}
	if !s.is {
		*s = since{now, true}
	}
	return now - s.at
}

// Look takes one look and returns what is wrong, in words too.
func (w *Watch) Look(r Rules, l Look) (Fault, string) {
	r = r.defaults()
	if !w.started {
		w.started, w.began, w.answer = true, l.At, l.At
	}
	warm := l.At-w.began >= r.WarmUp
	if !l.Answered {
		w.missed++
		if silent := l.At - w.answer; warm && silent >= r.Silence && w.missed >= misses {
			return Hung, "it has not answered for " + workload.FormatSpan(silent)
		}
		return None, ""
	}
	w.answer, w.missed = l.At, 0
	s := l.Stats
	if l.Boots && s.Hashrate <= 0 && l.At-w.began < bootWarmUps*r.WarmUp {
		return None, ""
	}
	if d := w.idle.held(l.At, s.Idle); d >= r.Pool {
		return PoolDown, "it has had no pool for " + workload.FormatSpan(d)
	}
	if s.Idle { // without a pool nothing else is asked of it
		w.nothing, w.low, w.have, w.pace = since{}, since{}, false, 0
		return None, ""
	}
	fault, text := w.verdicts(r, l)
	if fault != None || !warm {
		return fault, text
	}
	if d := w.nothing.held(l.At, s.Hashrate == 0); d >= r.Nothing {
		return Hung, "its hashrate has been 0 for " + workload.FormatSpan(d)
	}
	if text := w.overdue(r, l); text != "" {
		// Where shares came and were refused, it is not the miner that stands still.
		d := s.Minus(w.mark)
		switch refused := max(d.Rejected, d.Stale, 0); {
		case refused >= due/2 && 2*d.Stale >= refused:
			return Stale, text
		case refused >= due/2:
			return Rejected, text
		}
		return Hung, text
	}
	return w.lowness(r, l)
}

// verdicts judges what the pool says, of the newest shares alone: each time
// twice as many as are needed have come it begins anew.
func (w *Watch) verdicts(r Rules, l Look) (Fault, string) {
	s := l.Stats
	if !w.have || s.Accepted < w.last.Accepted || s.Rejected < w.last.Rejected || s.Stale < w.last.Stale {
		w.first, w.mark, w.have, w.share, w.paced, w.pace = s, s, true, l.At, l.At, 0
	}
	if s.Accepted > w.last.Accepted && s.Accepted > w.first.Accepted {
		w.pace, w.share = w.pace+s.Accepted-max(w.last.Accepted, w.first.Accepted), l.At
		w.mark = s
	}
	w.last = s
	d := s.Minus(w.first)
	accepted, stale, refused := max(d.Accepted, 0), max(d.Stale, 0), max(d.Rejected, 0)
	rejected := max(refused-stale, 0)
	all := accepted + max(refused, stale)
	if all < r.Shares {
		return None, ""
	}
	defer func() {
		if all >= 2*r.Shares {
			w.first = s
		}
	}()
	if n := r.RejectedAt.Of(all, workload.Up); rejected >= n {
		return Rejected, fmt.Sprintf("the pool refused %d of its newest %d shares", rejected, all)
	}
	if n := r.StaleAt.Of(all, workload.Up); stale >= n {
		return Stale, fmt.Sprintf("%d of its newest %d shares came too late", stale, all)
	}
	return None, ""
}

// overdue tells that no share was accepted while two dozen were due: by the size
// of its shares and what the device does, or else by the pace they came at.
func (w *Watch) overdue(r Rules, l Look) string {
	waited := l.At - w.share
	if !w.have || waited < r.Silence { // some bring their counters up to date now and then
		return ""
	}
	var n int64
	if s := l.Stats; l.Baseline > 0 && s.Work > 0 && s.Accepted > 0 {
		size := max(s.Work/s.Accepted, 1) // thousands of hashes
		n = workload.MulDiv(l.Baseline, waited.Milliseconds(), 1_000_000_000, workload.Down) / size
	} else if span := w.share - w.paced; w.pace >= due && span > 0 {
		n = workload.MulDiv(w.pace, int64(waited/time.Millisecond), int64(span/time.Millisecond)+1, workload.Down)
	}
	if n < due {
		return ""
	}
	return fmt.Sprintf("no share was accepted for %s, in which %d were due", workload.FormatSpan(waited), n)
}

// lowness compares its own word with the device's baseline. Without one, the
// most that it has said counts: what falls to a half is ill by any measure.
func (w *Watch) lowness(r Rules, l Look) (Fault, string) {
	h := l.Stats.Hashrate
	if h <= 0 {
		return None, ""
	}
	base, at := l.Baseline, r.LowAt
	if base <= 0 {
		w.peak = max(w.peak, h)
		base, at = w.peak, workload.One/2
	}
	d := w.low.held(l.At, h < at.Of(base, workload.Down))
	if d < r.Window {
		return None, ""
	}
	return Low, fmt.Sprintf("it has done less than %s %% of its device's %s for %s, now %s", workload.Decimal(int64(at)*100, 0), workload.FormatHashrate(base), workload.FormatSpan(d), workload.FormatHashrate(h))
}

// Well is since when nothing has been wrong, by the same clock as looks: the
// start of its run.
func (w *Watch) Well() time.Duration { return w.began }
