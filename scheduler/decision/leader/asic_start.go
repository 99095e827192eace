package leader

import (
	"cmp"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const (
	// tuningTime is how long after a start a low rate must stay level before it counts. Firmware that tunes its
	// chips holds one for many minutes. A machine that was parked for it before gets twice as long.
	tuningTime = 30 * time.Minute
	// faultTime is the same for a machine that had reached its full rate.
	faultTime = 10 * time.Minute
	// fullRate is the share of the expected rate at which a start is over. Below it, a reading loses a step.
	fullRate workload.PPM = 975_000
	// smoothing is the number of samples over which the level of a noisy rate moves.
	smoothing = 6
)

// asicStart decides which samples of a mining ASIC are evidence. A start is no measurement: a reading taken from
// it would park the machine, and so prevent the reading that corrects it. Times are of the market clock.
type asicStart struct {
	option market.Option
	warmup time.Duration
	mode   asicMode

	began   workload.Instant // The machine last started then, by an order or by itself.
	changed workload.Instant // Its rate was last full, or rose, then.
	// rate is smoothed, and level is the lowest rate since changed.
	rate, level int64
	accepted    int64
	reachedFull bool
	boards      workload.PPM
}

// settled takes a sample, and reports whether it may enter a reading.
func (a *asicStart) settled(values *valuer, d *state.Device, s workload.Sample, tries int) bool {
	now := values.now
	if s.Hashrate < 0 {
		return true // The sample has no figures, and says nothing of a start.
	}
	restarted := s.Hashrate == 0 || s.NoPool || (s.Accepted >= 0 && s.Accepted < a.accepted)
	a.accepted, a.boards = s.Accepted, s.Boards
	if restarted {
		if a.rate > 0 {
			a.began = now
		}
		a.changed, a.rate, a.level, a.reachedFull = now, 0, 0, false
		return false
	}
	rated := market.ReadingOf(&s).Rated
	if rated < 0 && a.mode.rated > 0 && falls(s.Hashrate, a.rate) {
		a.reachedFull = true // It has slowed down to a low mode's rate, so its start is over.
	}
	a.follow(s.Hashrate, now)
	mode := a.option.Mode
	if rated > 0 {
		mode.Hashrate = min(mode.Hashrate, rated)
	}
	if mode.Hashrate > 0 && a.rate >= fullRate.Of(mode.Hashrate, workload.Down) && !falls(s.Hashrate, mode.Hashrate) {
		a.changed, a.level, a.reachedFull = now, a.rate, true
		return true
	}
	counted := a.option.Watts
	if a.mode.outdated && a.mode.profileRate {
		counted = mode.Power
	}
	wait := tuningTime << min(tries, 1)
	if a.reachedFull {
		wait = faultTime
	}
	switch {
	case rated < 0 && now > a.changed:
		return true // Its rate has stopped rising in a low mode. If it rises again, followModes raises its draw at once.
	case now.Sub(a.began) < a.warmup && !a.reachedFull:
		return false
	case rated < 0:
		return true // Its mode holds it lower, and its draw follows its rate.
	case now.Sub(a.changed) >= wait:
		return true
	case s.Watts > counted.Share(workload.One+jump, workload.Up):
		return true // Caps need a higher draw at once, and the rate that goes with it decides whether the machine pays.
	}
	// A figure that stops nothing may count early, unless it would rank a starting machine below its like.
	expected := min(a.option.Hashrate, cmp.Or(a.boards, workload.One).Of(mode.Hashrate, workload.Down))
	early := a.reachedFull || !falls(a.rate, expected)
	return early && a.pays(values, d, s)
}

// follow smooths the rate, and notes when it rises.
func (a *asicStart) follow(rate int64, now workload.Instant) {
	if differs(rate, a.rate, 2*jump) {
		a.rate = rate
	}
	a.rate += (rate - a.rate) / smoothing
	if falls(a.level, a.rate) {
		a.changed, a.level = now, a.rate
	}
	a.level = min(a.level, a.rate)
}

// falls reports whether a rate is clearly below another.
func falls(rate, base int64) bool { return rate < (workload.One-jump).Of(base, workload.Down) }

// pays reports whether the machine would go on mining by its present figures, even one step lower.
func (a *asicStart) pays(values *valuer, d *state.Device, s workload.Sample) bool {
	o := a.option
	o.Hash = market.AfterFees(values.view.Policy, o.Pool, o.Miner, (workload.One-jump/2).Of(a.rate, workload.Down))
	switch {
	case s.Watts > 0:
		o.Watts = s.Watts
	case o.Trial:
		return true // Its assumed draw will follow its rate, or no price will park it.
	case a.boards > 0:
		o.Watts = values.view.Rate(values.view.Policy, d).DrawAt(o, market.ReadingOf(&s))
	}
	return values.money(d, o).Net() > 0
}

// withAllBoards returns what the machine's figures say of its model.
func (a *asicStart) withAllBoards(f figures) figures {
	whole, working := int64(workload.One), int64(cmp.Or(a.boards, workload.One))
	return figures{workload.MulDiv(f.hashrate, whole, working, workload.Down), workload.MulDiv(f.watts, whole, working, workload.Down)}
}
