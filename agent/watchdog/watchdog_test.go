package watchdog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload/mining"
)

const second = time.Second

// play is a miner that is looked at each five seconds.
type play struct {
	w     Watch
	at    time.Duration
	stats mining.Stats
	base  int64
	fault Fault
	text  string
	when  time.Duration
}

func newPlay() *play {
	return &play{at: time.Hour, stats: mining.Stats{Hashrate: 1_000_000, Stale: 0, Work: 0, Power: -1, Uptime: 1}}
}

// run plays a span; each is what comes of five seconds.
func (p *play) run(span time.Duration, answered bool, each func(*mining.Stats)) *play {
	for end := p.at + span; p.at < end && p.fault == None; p.at += 5 * second {
		if each != nil {
			each(&p.stats)
		}
		p.fault, p.text = p.w.Look(Rules{}, Look{At: p.at, Answered: answered, Stats: p.stats, Baseline: p.base})
		p.when = p.at - time.Hour
	}
	return p
}

// share is one accepted share of 5,000 hashes: 1,000 H/s for five seconds.
func share(s *mining.Stats) { s.Accepted++; s.Work += 5 }

func TestEachFaultIsFound(t *testing.T) {
	well := func() *play { p := newPlay(); p.base = 1_000_000; return p.run(10*time.Minute, true, share) }
	for name, c := range map[string]struct {
		p      *play
		want   Fault
		text   string
		within time.Duration
	}{
		"well":                   {well(), None, "", 0},
		"never answers":          {newPlay().run(10*time.Minute, false, nil), Hung, "not answered", 2*time.Minute + 5*second},
		"stops to answer":        {well().run(10*time.Minute, false, nil), Hung, "not answered for 60 s", 11*time.Minute + 5*second},
		"hashes nothing":         {well().run(10*time.Minute, true, func(s *mining.Stats) { s.Hashrate = 0 }), Hung, "were due", 12 * time.Minute},
		"nothing, no baseline":   {newPlay().run(10*time.Minute, true, func(s *mining.Stats) { s.Hashrate = 0 }), Hung, "been 0", 4*time.Minute + 5*second},
		"claims, and sends none": {well().run(10*time.Minute, true, func(s *mining.Stats) {}), Hung, "24 were due", 12*time.Minute + 5*second},
		"paced, and then none": {newPlay().run(10*time.Minute, true, func(s *mining.Stats) { s.Accepted++; s.Work = -1 }).run(10*time.Minute, true, func(s *mining.Stats) {}), Hung, "were due",
			12*time.Minute + 5*second},
		"soft death":           {well().run(10*time.Minute, true, func(s *mining.Stats) { s.Hashrate = 30_000; share(s) }), Low, "less than 70 %", 15*time.Minute + 5*second},
		"a dip":                {well().run(4*time.Minute, true, func(s *mining.Stats) { s.Hashrate = 30_000; share(s) }).run(9*time.Minute, true, func(s *mining.Stats) { s.Hashrate = 1_000_000; share(s) }), None, "", 0},
		"falls, no baseline":   {newPlay().run(5*time.Minute, true, share).run(9*time.Minute, true, func(s *mining.Stats) { s.Hashrate = 400_000; share(s) }), Low, "less than 50 %", 10*time.Minute + 5*second},
		"the pool refuses":     {well().run(10*time.Minute, true, func(s *mining.Stats) { s.Rejected++; share(s) }), Rejected, "refused", 15 * time.Minute},
		"a tenth refused":      {well().run(10*time.Minute, true, func(s *mining.Stats) { s.Accepted += 9; s.Work += 45; s.Rejected++ }), None, "", 0},
		"too late":             {well().run(10*time.Minute, true, func(s *mining.Stats) { s.Stale++; s.Rejected++; share(s) }), Stale, "too late", 15 * time.Minute},
		"too late, all":        {well().run(10*time.Minute, true, func(s *mining.Stats) { s.Stale++; s.Rejected++ }), Stale, "no share was accepted", 13 * time.Minute},
		"refused, all":         {well().run(10*time.Minute, true, func(s *mining.Stats) { s.Rejected++ }), Rejected, "no share was accepted", 13 * time.Minute},
		"too late, as by some": {newPlay().run(10*time.Minute, true, func(s *mining.Stats) { s.Stale++; s.Rejected = -1 }), Stale, "too late", 5 * time.Minute},
		"no pool":              {well().run(10*time.Minute, true, func(s *mining.Stats) { s.Idle, s.Hashrate = true, 0 }), PoolDown, "no pool for 60 s", 11*time.Minute + 5*second},
		"no pool for a moment": {well().run(50*second, true, func(s *mining.Stats) { s.Idle, s.Hashrate = true, 0 }).run(9*time.Minute, true, func(s *mining.Stats) { s.Idle, s.Hashrate = false, 1_000_000; share(s) }), None, "", 0},
		"begins anew": {well().run(5*second, true, func(s *mining.Stats) { *s = mining.Stats{Hashrate: 1_000_000} }).run(9*time.Minute, true, share),
			None, "", 0},
	} {
		if c.p.fault != c.want || !strings.Contains(c.p.text, c.text) {
			t.Errorf("%s: %q (%s), want %q about %q", name, c.p.fault, c.p.text, c.want, c.text)
		} else if c.want != None && c.p.when > c.within {
			t.Errorf("%s: found after %s, later than %s", name, c.p.when, c.within)
		}
	}
}

// A miner that is well, with shares by chance, is left alone for hours. The seeds are fixed:
// among all there are runs of bad luck that no watchdog can tell from a fault.
func TestWellMinersAreLeftAlone(t *testing.T) {
	miners := uint64(120)
	if testing.Short() {
		miners = 24
	}
	for n := range miners {
		w, stats := Watch{}, mining.Stats{Hashrate: 1_000_000, Power: -1, Uptime: 1}
		seed, every := n, 1+n%12 // looks a share
		for i := range 7 * 720 {
			seed = seed*6364136223846793005 + 1442695040888963407
			if seed>>33%every == 0 {
				stats.Accepted++
				stats.Work += int64(every) * 5
				if seed>>50%50 == 0 {
					stats.Stale++
				}
			}
			stats.Hashrate = 900_000 + int64(seed>>40%200_000)
			if f, text := w.Look(Rules{}, Look{At: time.Duration(i) * 5 * second, Answered: seed>>45%40 != 0, Stats: stats, Baseline: 1_000_000}); f != None {
				t.Fatalf("seed %d, look %d: %s %s", n, i, f, text)
			}
		}
	}
}

// A node that is too busy to ask says nothing of its miners.
func TestSilenceTakesSeveralQuestions(t *testing.T) {
	var w Watch
	for at := time.Duration(0); at <= 3*time.Minute; at += 5 * time.Second {
		w.Look(Rules{}, Look{At: at, Answered: true, Stats: mining.Stats{Hashrate: 1}})
	}
	for i := 1; i <= misses; i++ {
		fault, text := w.Look(Rules{}, Look{At: 3*time.Minute + time.Duration(i)*time.Minute})
		if (fault == Hung) != (i == misses) {
			t.Errorf("after %d questions in %d minutes: %q %s", i, i, fault, text)
		}
	}
}

func TestABootingASICGetsTenMinutes(t *testing.T) {
	for noPool, want := range map[bool]time.Duration{true: 11 * time.Minute, false: 12 * time.Minute} {
		var w Watch
		look := Look{Answered: true, Boots: true, Stats: mining.Stats{Idle: noPool}}
		for ; look.At < time.Hour; look.At += 5 * second {
			if fault, _ := w.Look(Rules{}, look); fault != None {
				break
			}
		}
		if look.At != want {
			t.Errorf("without a pool %t: got a fault after %s, want %s", noPool, look.At, want)
		}
	}
}

func TestSilenceCountsOnlyAfterTheWarmUp(t *testing.T) {
	expect.Equal(t, "found after", newPlay().run(time.Hour, false, nil).when, 2*time.Minute)
}

func TestAMachineThatHashesHasBooted(t *testing.T) {
	var w Watch
	look := Look{Answered: true, Boots: true, Stats: mining.Stats{Hashrate: 1, Idle: true}}
	w.Look(Rules{}, look)
	look.At = time.Minute
	fault, _ := w.Look(Rules{}, look)
	expect.Equal(t, "fault", fault, PoolDown)
}

func TestNoHashrateIsNotALowOne(t *testing.T) {
	for _, rate := range []int64{-1, 0} {
		var w Watch
		for at := time.Duration(0); at < 10*time.Minute; at += time.Minute {
			fault, _ := w.Look(Rules{Nothing: time.Hour}, Look{At: at, Answered: true, Baseline: 100, Stats: mining.Stats{Hashrate: rate}})
			expect.Equal(t, fmt.Sprint(rate, " after ", at), fault, None)
		}
	}
}

func TestWhatTheCountersOfSharesShow(t *testing.T) {
	const fast = 1_000_000 // One unit of work is due each second.
	type sample struct{ second, accepted, rejected, stale, work int64 }
	for name, c := range map[string]struct {
		baseline int64
		samples  []sample
		want     Fault
	}{
		"59 s without a share":    {fast, []sample{{}, {200, 1, 0, 0, 1}, {259, 1, 0, 0, 1}}, None},
		"a minute without one":    {fast, []sample{{}, {200, 1, 0, 0, 1}, {260, 1, 0, 0, 1}}, Hung},
		"11 refused meanwhile":    {fast, []sample{{}, {1, 1, 0, 0, 1}, {200, 1, 11, 0, 1}}, Hung},
		"12 refused meanwhile":    {fast, []sample{{}, {1, 1, 0, 0, 1}, {200, 1, 12, 5, 1}}, Rejected},
		"half of those late":      {fast, []sample{{}, {1, 1, 0, 0, 1}, {200, 1, 12, 6, 1}}, Stale},
		"12 refused earlier":      {fast, []sample{{}, {1, 1, 12, 0, 1}, {200, 1, 12, 0, 1}}, Hung},
		"shares of no known size": {fast, []sample{{}, {1, 1, 0, 0, 0}, {200, 1, 0, 0, 0}}, None},
		"work without a share":    {fast, []sample{{}, {200, 0, 0, 0, 1}}, None},
		"23 shares set no pace":   {0, []sample{{}, {10, 23, 0, 0, 23}, {200, 23, 0, 0, 23}}, None},
		"24 shares do":            {0, []sample{{}, {10, 24, 0, 0, 24}, {200, 24, 0, 0, 24}}, Hung},
		"but not in one instant":  {0, []sample{{}, {0, 24, 0, 0, 24}, {200, 24, 0, 0, 24}}, None},
		"100 shares end a window": {0, []sample{{}, {1, 100, 0, 0, 0}, {2, 135, 15, 0, 0}}, Rejected},
		"refusals count anew":     {0, []sample{{0, 0, 90, 0, 0}, {1, 0, 0, 0, 0}, {2, 0, 50, 0, 0}}, Rejected},
		"late shares count anew":  {0, []sample{{0, 0, 0, 90, 0}, {1, 0, 0, 0, 0}, {2, 0, 0, 50, 0}}, Stale},
	} {
		var w Watch
		var got Fault
		for _, s := range c.samples {
			stats := mining.Stats{Hashrate: fast, Accepted: s.accepted, Rejected: s.rejected, Stale: s.stale, Work: s.work}
			got, _ = w.Look(Rules{}, Look{At: time.Duration(s.second) * time.Second, Answered: true, Baseline: c.baseline, Stats: stats})
		}
		expect.Equal(t, name, got, c.want)
	}
}
