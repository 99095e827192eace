package faultsim

import (
	"cmp"
	"slices"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/ledger"
	"github.com/sluice-project/sluice/workload"
)

// The books trail the truth by some seconds. They get that leeway only in a second in which they show the older
// figure, so that unused leeway hides no other error. The sensors' noise and whole watts always count.

// These are the seconds that news may take to reach the books while nothing holds it up.
const (
	reportLag   = 3   // A node reports a start or an end. A command also bears the time of its proposal.
	settleLag   = 10  // The leader trusts the samples of a new use, or of a node that is back.
	priceLag    = 12  // The leader reads a price file.
	sampleLag   = 15  // A heartbeat and a round of samples bring a new figure.
	estimateLag = 70  // The mean of three rounds replaces an estimate, or a single sample.
	meanLag     = 240 // A step of some percent, as at the end of tuning, has left the means.
)

const (
	// maxHoldUp is the seconds after which the books must call a silent node's time unknown. A new leader counts anew.
	maxHoldUp = 30
	// reportSpan is the seconds over which a node averages its report of unseen work.
	reportSpan = 62
	// profileError is the share of a machine's figure by which its profile may be off.
	profileError = maxVariation / (1 - maxVariation)
)

// second is one second of a machine's tape, with what the books have for it.
type second struct {
	m    *machine
	tape []moment
	at   int
	do   *ledger.Interval
}

// window returns the moments that the books may show in this second. News may be held up on its way to the log, and
// so may an order to stop, which the books count at once.
func (s second) window(lag int) []moment {
	from, earliest := s.at, max(s.at-lag-maxHoldUp, 0)
	for ; from > earliest && lag > 0; from-- {
		if s.tape[from].heard {
			lag--
		}
	}
	until, latest := s.at, min(s.at+maxHoldUp, len(s.tape)-1)
	for ahead := reportLag; until < latest && ahead > 0; until++ {
		if s.tape[until].heard {
			ahead--
		}
	}
	return s.tape[from : until+1]
}

// wasAway reports whether the machine was out of sight within some seconds.
func (s second) wasAway(lag int) bool {
	return slices.ContainsFunc(s.window(lag), func(then moment) bool { return then.away })
}

// isNew reports whether the machine's use has changed, or it has come into sight, within some seconds.
func (s second) isNew(lag int) bool {
	return slices.ContainsFunc(s.window(lag), func(then moment) bool { return then.since != s.tape[s.at].since || then.away })
}

// sampled returns the moments whose samples the books may show in this second.
func (s second) sampled() []moment {
	if s.wasAway(0) {
		return s.tape[max(s.at-reportSpan, 0):min(s.at+reportSpan, len(s.tape))]
	}
	return s.window(sampleLag)
}

// pay returns what a job pays an hour.
func (s second) pay() band {
	b, window := exactly(s.tape[s.at].pay), s.window(reportLag)
	paidLately := slices.ContainsFunc(window, func(then moment) bool { return then.pay > 0 })
	for _, then := range window {
		b = b.including(then.pay)
		if now := s.tape[s.at]; now.pay > 0 && then.pay > 0 && then.pid != now.pid {
			b = b.including(0) // The pause between two jobs may lie wholly between two moments.
		}
		if then.cutPay > 0 {
			b = b.including(then.cutPay)
		}
		if paidLately && then.unheardPay > 0 {
			b = b.including(then.unheardPay)
		}
		if then.away {
			b = b.including(then.gracePay) // A node's report does not tell a grace from the run.
		}
	}
	booked := float64(s.do.Rate) / 1e6
	if s.do.To != 0 && s.do.To.Sub(s.do.From) < reportLag*time.Second { // The tape may have missed the whole run.
		b = b.including(booked)
	}
	return b.narrowedTo(booked)
}

// hashes returns the rate for one coin.
func (s second) hashes(coin workload.CoinName) band {
	rate := func(then moment) float64 { return valueIf(then.coin == coin, then.hashes, 0) }
	b := exactly(rate(s.tape[s.at]))
	planned := s.do.Estimated && s.isNew(reportLag) // The plan's figure counts until the leader's first look.
	for _, then := range s.sampled() {
		b = b.including(rate(then))
		if then.coin == coin && (planned || then.misleads) {
			b = b.including(then.warm.rate * (1 + profileError))
		}
	}
	if planned && s.do.Coin == coin {
		b = b.including(s.m.bestSiblingsRate(coin))
	}
	if s.tape[s.at].tunes {
		b = b.including(b.want * cmp.Or(s.m.tuningPace, 0.86))
	}
	leaves := slices.ContainsFunc(s.window(reportLag), func(then moment) bool { return then.stopping || then.unbooked })
	if leaves || s.isNew(settleLag) {
		b = b.including(0)
	}
	booked := valueIf(s.do.Coin == coin, float64(s.do.Hash)/1000, 0)
	betweenMoments := s.do.Estimated && s.do.To != 0 && s.do.To.Sub(s.do.From) < time.Second
	if s.isBack() || betweenMoments {
		b = b.including(booked)
	}
	return b.pinnedTo(booked).scattered(s.m.rateNoise())
}

// bestSiblingsRate returns the highest rate that a plan may expect of a model without a profile, and 0 for any other. Such a
// machine counts with the reading of a sibling until it has its own.
func (m *machine) bestSiblingsRate(coin workload.CoinName) (rate float64) {
	w := m.n.w
	for _, sibling := range w.machines() {
		if sibling.name == m.name && w.state.Policy.Profile(m.name) == nil {
			rate = max(rate, sibling.steady(w.coins[coin].algorithm).rate*(1+sibling.rateNoise()))
		}
	}
	return rate
}

// kW returns the draw at the meter.
func (s second) kW() band {
	m, booked := s.m, float64(s.do.Watts)/1000
	watt := m.n.site.pue / 1000
	b := exactly(s.tape[s.at].kW)
	for _, then := range s.sampled() {
		b = b.including(then.kW)
		if then.misleads {
			b = b.including(then.warm.watts * watt)
		}
	}
	if s.isNew(reportLag + 1) { // A sample may fall between two processes, where the tape has no moment.
		b = b.including(m.idle * watt)
	}
	rise := float64(m.device.NodeDraw.Busy-m.device.NodeDraw.Idle) * watt
	if s.do.Use.Kind == workload.Draining { // The node's assumed draw follows the booked use.
		b.low -= rise
	}
	if s.do.Defies { // The books assume that such a device keeps its node busy.
		b.high += rise
	}
	estimated := s.do.Estimated && s.mayEstimate()
	if estimated {
		b = b.scattered(profileError)
	}
	if estimated && s.isGuess() || s.isBack() {
		b = b.including(booked)
	}
	b = b.pinnedTo(booked).scattered(m.drawNoise())
	b = b.widened(watt / 2) // A sample has whole watts.
	if m.n.site.pue > 1 {
		b.high += 0.001 // So has the draw at the meter, which is rounded up.
	}
	return b
}

// mayEstimate is true until the leader can have measured the draw. It does not measure a free GPU that awaits a job.
func (s second) mayEstimate() bool {
	return s.isNew(estimateLag) || s.tape[s.at].pid == 0 && s.do.Use.Kind == workload.Draining
}

// isGuess reports whether an estimate can be far off: there is no profile, or the machine starts, stops,
// does not answer, or may work for its former pool.
func (s second) isGuess() bool {
	return s.m.n.w.state.Policy.Profile(s.m.name) == nil || s.isNew(settleLag) || s.do.Defies || s.tape[s.at].asFound
}

// isBack reports whether the machine has just come into sight, which may be within this second. The leader may still have
// a sample from before. A new leader during that time counts anew.
func (s second) isBack() bool {
	next := s.tape[min(s.at+1, len(s.tape)-1)]
	again := slices.ContainsFunc(s.window(settleLag), func(then moment) bool { return then.registers })
	return (!s.tape[s.at].away || !next.away) && s.wasAway(valueIf(again, 2*settleLag, settleLag))
}

// price returns a price. The last one that was read holds, and a node's late report counts at its hour's mean.
func (s second) price(tape []pricePoint, bookedMean float64) band {
	now, ahead := tape[s.at], tape[min(s.at+reportLag, len(tape)-1)]
	read := now.read.including(ahead.value)
	b := read.narrowedTo(now.booked).including(read.nearest(ahead.booked))
	switch {
	case !s.wasAway(0):
		return b
	case s.do.From/workload.HourMillis != s.do.To/workload.HourMillis: // Its booked mean mixes two hours.
		return b.including(now.hour.low).including(now.hour.high)
	}
	return b.including(now.hour.nearest(bookedMean))
}
