package diversion

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
	"github.com/sluice-project/sluice/workload/mining"
)

// miner describes a miner's day. It also sends a message elsewhere every 5 s, as a busy fee connection might.
type miner struct {
	every     time.Duration // The mean time between shares defaults to 10 s.
	fee       workload.PPM
	diverts   func(at time.Duration) bool
	countsAll bool // Its counter includes the shares that went elsewhere.
	alter     func(*Sample)
}

// stopsAfter returns when a watch stops the miner, or 0 if the miner lasts a day.
func (m miner) stopsAfter(seed uint64) time.Duration { return m.first(Diverts, seed) }

// first returns when a watch first gives a verdict, or 0 if it does not within a day.
func (m miner) first(want Verdict, seed uint64) time.Duration {
	if m.every == 0 {
		m.every = 10 * time.Second
	}
	random := rand.New(rand.NewPCG(seed, 0))
	stats := mining.Unknown
	stats.Accepted, stats.Hashrate, stats.Difficulty = 0, 1e9, m.every.Milliseconds()
	var w Watch
	var next time.Duration
	for at := time.Duration(0); at < 24*time.Hour; at += 15 * time.Second {
		traffic := Traffic{Elsewhere: 3, Connected: true, PoolUp: true}
		for ; next < at; next += time.Duration(random.ExpFloat64() * float64(m.every)) {
			diverted := m.diverts != nil && m.diverts(next)
			if diverted {
				traffic.Elsewhere++
			} else {
				traffic.ToPool++
			}
			if !diverted || m.countsAll {
				stats.Accepted++
			}
		}
		sample := Sample{at, stats, traffic}
		if m.alter != nil {
			m.alter(&sample)
		}
		if _, got := w.Observe(sample, m.fee); got == want {
			return at
		}
	}
	return 0
}

func minutesOf(minutes, cycle time.Duration) func(time.Duration) bool {
	return func(at time.Duration) bool { return at%(cycle*time.Minute) < minutes*time.Minute }
}

func TestHonestMinersLastADay(t *testing.T) {
	for name, m := range map[string]miner{
		"no fee":                    {},
		"an undeclared fee of 1 %":  {diverts: minutesOf(1, 100), every: time.Second},
		"a fee of 20 % at once":     {fee: 200_000, diverts: minutesOf(20, 100), every: time.Second},
		"a counted fee":             {fee: 50_000, diverts: minutesOf(5, 100), countsAll: true},
		"a share in 20 minutes":     {every: 20 * time.Minute},
		"an overstated hashrate":    {alter: func(s *Sample) { s.Stats.Hashrate += s.Stats.Hashrate / 20 }},
		"no statistics":             {alter: func(s *Sample) { s.Stats = mining.Unknown }},
		"a pool outage":             {alter: func(s *Sample) { s.Stats.Accepted, s.Traffic = 0, Traffic{Elsewhere: 3} }},
		"a pool that never answers": {alter: func(s *Sample) { s.Stats.Accepted = 0 }},
		"a pool that hangs up":      {alter: func(s *Sample) { s.ToPool, s.Incomplete = 0, true }},
		"a broken card":             {alter: func(s *Sample) { s.Stats.Accepted, s.ToPool, s.Elsewhere = 0, 0, 0 }},
		"an absurd hashrate":        {alter: func(s *Sample) { s.Stats.Hashrate = math.MaxInt64 }},
	} {
		for seed := range uint64(20) {
			if got := m.stopsAfter(seed); got != 0 {
				t.Errorf("%s, seed %d: got a stop after %v, want none", name, seed, got)
			}
		}
	}
}

func TestThievesAreStopped(t *testing.T) {
	always := minutesOf(1, 1)
	for name, c := range map[string]struct {
		miner
		within time.Duration
	}{
		"all, counted":               {miner{diverts: always, countsAll: true, alter: func(s *Sample) { s.Stats.Difficulty = 0 }}, 20 * time.Minute},
		"all, uncounted":             {miner{diverts: always}, 20 * time.Minute},
		"all, without our pool":      {miner{diverts: always, alter: func(s *Sample) { s.Stats.Difficulty, s.Connected = 0, false }}, 20 * time.Minute},
		"half, uncounted":            {miner{diverts: minutesOf(1, 2)}, 90 * time.Minute},
		"half, by its accepted work": {miner{diverts: minutesOf(1, 2), alter: func(s *Sample) { s.Stats.Work, s.Stats.Difficulty = s.Stats.Accepted*s.Stats.Difficulty, 0 }}, 90 * time.Minute},
		"a quarter":                  {miner{diverts: minutesOf(1, 4)}, 10 * time.Hour},
		"after 12 honest hours":      {miner{diverts: func(at time.Duration) bool { return at > 12*time.Hour }}, 13 * time.Hour},
	} {
		c.fee = 10_000
		for seed := range uint64(20) {
			if got := c.stopsAfter(seed); got == 0 || got > c.within {
				t.Errorf("%s, seed %d: got a stop after %v (0 = none), want one within %v", name, seed, got, c.within)
			}
		}
	}
}

func TestOnlyCleanTrafficClearsAMiner(t *testing.T) {
	quiet := func(s *Sample) { s.Elsewhere -= 3 }
	for name, c := range map[string]struct {
		miner
		within time.Duration // 0 = never
	}{
		"honest":                     {miner{alter: quiet}, 10 * time.Minute},
		"with a busy fee connection": {miner{countsAll: true, alter: func(s *Sample) { s.Stats.Difficulty = 0 }}, 2 * time.Hour},
		"honest after an hour":       {miner{diverts: minutesOf(60, 24*60), alter: quiet}, 80 * time.Minute},
		"silent":                     {miner{alter: func(s *Sample) { s.Traffic = Traffic{} }}, 0},
		"unreadable":                 {miner{alter: func(s *Sample) { s.Incomplete = true }}, 0},
		"a thief of half":            {miner{diverts: minutesOf(1, 2), alter: quiet}, 0},
	} {
		for seed := range uint64(20) {
			if got := c.first(Clean, seed); got > c.within || (got == 0) != (c.within == 0) {
				t.Errorf("%s, seed %d: got clean after %v, want within %v (0 = never)", name, seed, got, c.within)
			}
		}
	}
}
