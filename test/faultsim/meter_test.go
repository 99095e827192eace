package faultsim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// A day beside an AI hall, second by second, through the controller, the state, the planner, the nodes'
// plans and the agents' reconcilers. The judge adds up the processes that the agents start and stop.

const (
	hour       = 3600
	limitW     = 240_000
	nodes      = 4
	perNode    = 12
	mineW      = 3000
	staleTime  = 30
	warmUp     = 20 // A miner reaches its draw within so many seconds.
	meterNoise = 500
)

const daySite = `kind: Site
name: north
zone: UTC
tariff: flat
power: {ramp: 120kW/min, halls: [{name: h0}, {name: h1}], transformers: [{name: t1, feeds: [h0, h1]}]}
---
kind: Signal
name: main
site: north
meter: {broker: "mqtt://broker.example", topic: grid, unit: W, measures: import, import: 240kW, %s}
`

// hourlyLoad is the AI hall's level in kW. Its peak comes before the first failure.
var hourlyLoad = [24]int64{110, 170, 105, 105, 105, 140, 140, 140, 140, 140, 120, 120, 120, 160, 100, 100, 130, 130, 130, 130, 150, 115, 115, 115}

func trainsIn(h int) bool { return (h >= 5 && h < 10) || (h >= 16 && h < 20) }

// An outage begins 20 minutes into its hour, and lasts ten.
var meterOutages, leaderOutages = []int{2, 9, 14, 19, 23}, []int{3, 8, 12, 19, 21}

// goneFor returns the seconds since an outage began, or -1.
func goneFor(hours []int, s int) int {
	if since := s%hour - 1200; slices.Contains(hours, s/hour) && since >= 0 && since < 600 {
		return since
	}
	return -1
}

// aiLoad is at its peak in every outage, from its first seconds or from the stale time on. A training
// job falls by 25 kW for 3 s in 20, and by 40 kW for a checkpoint every 15 minutes.
func aiLoad(s int) int64 {
	h, gone := s/hour, max(goneFor(meterOutages, s), goneFor(leaderOutages, s))
	watts := hourlyLoad[h] * 1000
	switch {
	case gone >= 3+h%2*(staleTime-3) && gone < 400:
		return 170_000
	case trainsIn(h) && s%900 >= 855:
		return watts - 40_000
	case trainsIn(h) && s%20 >= 17:
		return watts - 25_000
	}
	return watts
}

// maxAge is the age of the readings in an hour. In every third hour, each has an age of its own up to that.
func maxAge(h int) int { return []int{15, 0, 15, 7, 3, 15, 11, 0}[h%8] }

// sharedSite is a site whose miners share the connection with an AI hall.
type sharedSite struct {
	scenario
	draws  []int64 // It is the miners' draw in each second.
	starts [24]int // They count from the second half of each hour to the first half of the next.
}

func newSharedSite(t *testing.T, keys string) *sharedSite {
	d := &sharedSite{scenario: newScenario(t, 1)}
	d.began, d.only, d.slow["prices"] = midnightUTC, []string{"prices", "readings", "draw", "meters"}, time.Hour
	d.slow["idle rounds"] = time.Minute
	d.write(fmt.Sprintf(daySite, keys))
	north, miner := d.addSite("north"), a1.simulated()
	north.meter, miner.warmUp = &meter{read: d.reading}, warmUp*time.Second
	for i := range nodes {
		d.addNode(workload.NodeID(fmt.Sprint("n", i)), north, workload.HallName(fmt.Sprint("h", i%2)), miner.times(perNode)...)
	}
	for _, h := range meterOutages {
		d.set(&north.meter.silent, outageIn(h))
	}
	for _, h := range leaderOutages {
		d.during(outageIn(h), d.lose, d.replace)
	}
	d.start()
	return d
}

func outageIn(hour int) span {
	from := time.Duration(hour)*time.Hour + 20*time.Minute
	return span{from, from + 10*time.Minute}
}

// reading is late and noisy.
func (d *sharedSite) reading() float64 {
	s := len(d.draws) - 1
	age := maxAge(s / hour)
	if s/hour%3 == 2 {
		age = d.rng.IntN(age + 1)
	}
	then := max(s-age, 0)
	return float64(d.draws[then]+aiLoad(then)) + d.rng.NormFloat64()*meterNoise
}

func (d *sharedSite) play(hours int) {
	for s := range hours * hour {
		d.draws = append(d.draws, int64(d.drawOf(d.sites[0], "")))
		before := d.cover["processes"]
		d.playFor(time.Second)
		d.starts[max(s-hour/2, 0)/hour] += d.cover["processes"] - before
	}
}

func (d *sharedSite) judge() {
	var used, spare int64
	above, worst, unguarded := 0, -staleTime, 0
	for s, miners := range d.draws {
		used, spare = used+miners, spare+min(limitW-aiLoad(s), nodes*perNode*mineW)
		gone := max(goneFor(meterOutages, s), goneFor(leaderOutages, s))
		switch {
		case miners+aiLoad(s) <= limitW:
			above = 0
		case gone >= staleTime:
			unguarded++
		case gone < 0:
			above++
			worst = max(worst, above-maxAge(s/hour))
			if above == maxAge(s/hour)+11 {
				d.t.Errorf("at %d s the site has been above its limit for %d s, want at most the readings' age of %d s plus 10", s, above, maxAge(s/hour))
			}
		}
	}
	steady, restarts := 0, 0
	for h := 0; h+1 < len(d.draws)/hour; h++ {
		if hourlyLoad[h] == hourlyLoad[h+1] && !slices.ContainsFunc(slices.Concat(meterOutages, leaderOutages), func(o int) bool { return o == h || o == h+1 }) {
			steady, restarts = steady+1, restarts+d.starts[h]
		}
	}
	d.t.Logf("above the limit for at most the readings' age plus %d s, and for %d s after the stale time; %.1f %% of the spare energy used; %d restarts in %d steady hours; %d orders",
		worst, unguarded, 100*float64(used)/float64(spare), restarts, steady, d.cover["command: Orders"])
	if unguarded > 0 || restarts > 0 || steady == 0 || used < spare*9/10 {
		d.t.Errorf("got %d s above the limit after the stale time, %d restarts in %d steady hours (starts: %v) and %d %% of the spare energy; want 0, 0 and at least 90",
			unguarded, restarts, steady, d.starts, 100*used/spare)
	}
}

func TestADayBesideAnAIHall(t *testing.T) {
	testenv.LongOnly(t, "a whole day, second by second")
	t.Parallel()
	d := newSharedSite(t, "stale: 30s")
	d.play(24)
	d.judge()
}

func TestAMorningBehindATransformer(t *testing.T) {
	testenv.LongOnly(t, "seven hours, second by second")
	t.Parallel()
	d := newSharedSite(t, "transformer: t1, otherPeak: 170kW")
	d.play(7)
	d.judge()
}
