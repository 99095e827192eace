package faultsim

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

var twinDays = flag.Int("twins", 4, "how many seeded days TestTwinDays plays")

// hallFault is a kind of trouble with the range of its length. It strikes a hall and its twin alike.
type hallFault struct {
	name     string
	min, max time.Duration
	inject   func(h miningHall, asic *machine, part span)
}

var hallFaults = []hallFault{
	{"pool dies", 30 * time.Second, 2 * time.Hour, func(h miningHall, _ *machine, part span) { h.set(&h.pools["btc"].dead, part) }},
	{"pool is mute", 30 * time.Second, time.Hour, func(h miningHall, _ *machine, part span) { h.set(&h.pools["btc"].mute, part) }},
	{"GPUs' pool dies", 30 * time.Second, 2 * time.Hour, func(h miningHall, _ *machine, part span) { h.set(&h.pools["kas"].dead, part) }},
	{"internet fails", 30 * time.Second, 2 * time.Hour, func(h miningHall, _ *machine, part span) {
		for _, name := range sorted(h.pools) {
			h.set(&h.pools[name].dead, part)
		}
	}},
	{"prices fail", 10 * time.Minute, 8 * time.Hour, func(h miningHall, _ *machine, part span) { h.losePrices(part) }},
	{"servers fail", time.Minute, 4 * time.Hour, func(h miningHall, _ *machine, part span) {
		if !h.alone {
			h.during(part, h.lose, h.replace)
		}
	}},
	{"agent dies", 10 * time.Second, time.Hour, func(h miningHall, _ *machine, part span) { h.during(part, h.asics.kill, h.asics.begin) }},
	{"power fails", 10 * time.Second, time.Hour, func(h miningHall, _ *machine, part span) {
		for _, n := range h.nodes {
			h.during(part, n.crash, n.powerUp)
		}
	}},
	{"machine is unheard", time.Minute, time.Hour, func(h miningHall, m *machine, part span) { h.set(&m.unheard, part) }},
	{"machine is hot", 2 * time.Minute, time.Hour, func(h miningHall, m *machine, part span) { h.set(&m.hot, part) }},
	{"machine hangs", time.Hour, 8 * time.Hour, func(h miningHall, m *machine, part span) { h.hangs(m, part) }},
	{"card hangs", time.Hour, 8 * time.Hour, func(h miningHall, _ *machine, part span) { h.hangs(h.gpus.machines[0], part) }},
	{"board dies", time.Hour, 8 * time.Hour, func(h miningHall, m *machine, part span) { h.breaks(m, &m.lacksBoard, part) }},
	{"board weakens", time.Hour, 8 * time.Hour, func(h miningHall, m *machine, part span) { h.breaks(m, &m.weak, part) }},
	{"technician works", 5 * time.Minute, 4 * time.Hour, miningHall.lulls},
	{"second manager", 10 * time.Minute, 8 * time.Hour, miningHall.contests},
	{"typo", time.Minute, 2 * time.Hour, miningHall.mistypes},
}

// drawMiningHall draws twelve ASICs, two of which start slowly, and a rig.
func drawMiningHall(seed uint64) hallSpec {
	r := rand.New(rand.NewPCG(seed, 0))
	asic := stockASIC
	asic.resumes, asic.unmetered, asic.bootsWithoutPool = r.IntN(2) == 0, r.IntN(2) == 0, r.IntN(2) == 0
	spec := hallSpec{asics: asic.times(12), gpus: 2, power: float64(40+5*r.IntN(4)) / 1000, spares: true}
	spec.untyped = !asic.unmetered && r.IntN(3) == 0
	spec.asics[0].warmUp = 11 * time.Minute
	spec.asics[1].tuned, spec.asics[1].tuningPace = 20*time.Minute, 0.5
	return spec
}

// drawFaults draws four to eight faults, which end two hours before the day does. Short ones are the likelier.
func (h miningHall) drawFaults() (story []string) {
	for range 4 + h.draws.IntN(5) {
		f := hallFaults[h.draws.IntN(len(hallFaults))]
		m := h.asics.machines[h.draws.IntN(len(h.asics.machines))]
		length := time.Duration(float64(f.min) * math.Pow(float64(f.max)/float64(f.min), h.draws.Float64())).Round(time.Second)
		from := takeover + time.Duration(h.draws.Int64N(int64(22*time.Hour-length))).Round(time.Second)
		f.inject(h, m, span{from, from + length})
		story = append(story, fmt.Sprintf("%s %s for %s (%s)", stamp(from), f.name, length, m.device.ID))
	}
	return story
}

// playDay returns the net of the day after the takeover.
func (h miningHall) playDay() float64 {
	h.start()
	h.playUntil(takeover)
	before := h.net()
	h.playFor(24 * time.Hour)
	return h.net() - before
}

// weekendEvery is how many seeds share one weekend without servers.
const weekendEvery = 10

// playWeekend returns the net of 60 hours without servers. The rig is off, as a GPU's lease lasts only a day.
func (h miningHall) playWeekend() float64 {
	h.gpus.crash()
	if !h.alone {
		h.lose()
	}
	before := h.net()
	h.playFor(60 * time.Hour)
	return h.net() - before
}

// TestTwinDays plays each day twice with the same faults: under Sluice, and left alone.
func TestTwinDays(t *testing.T) {
	testenv.LongOnly(t, "it plays whole days")
	var mu sync.Mutex
	var sum, twinSum float64
	t.Cleanup(func() {
		t.Logf("%d days: %.2f %% of the twin's net", *twinDays, 100*sum/twinSum)
		if *twinDays > 1 && !(sum > twinSum) {
			t.Errorf("all days: got %.3f USD, want more than the twin's %.3f", sum, twinSum)
		}
	})
	for day := range uint64(*twinDays) {
		seed := *first + day
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			net, twinNet := playTwins(t, seed)
			mu.Lock()
			defer mu.Unlock()
			sum, twinSum = sum+net, twinSum+twinNet
		})
	}
}

func playTwins(t *testing.T, seed uint64) (net, twinNet float64) {
	spec := drawMiningHall(seed)
	h := newMiningHall(t, seed, spec)
	spec.alone = true
	twin := newMiningHall(t, seed, spec)
	story := h.drawFaults()
	twin.drawFaults()
	net, twinNet = h.playDay(), twin.playDay()
	t.Logf("seed %d: %.3f USD, %.2f %% of the twin's", seed, net, 100*net/twinNet)
	if net < 0.998*twinNet {
		t.Errorf("got %.3f USD, want 99.8 %% of the twin's %.3f", net, twinNet)
	}
	for _, m := range h.machines() {
		if m.verdict != workload.VerdictDelivers {
			t.Errorf("%s at the end: got the verdict %q and the reason %s, want it to deliver", m.device.ID, m.verdict, m.record().Reason.Code)
		}
	}
	if open := h.leader.operator.Incidents(asAdmin); len(open) > 0 {
		t.Errorf("at the end: got the incident %q, want none", open[0].Text)
	}
	if seed%weekendEvery == 0 {
		if got, want := h.playWeekend(), twin.playWeekend(); got < 0.998*want {
			t.Errorf("the weekend: got %.3f USD, want 99.8 %% of the twin's %.3f", got, want)
		}
	}
	if t.Failed() {
		t.Logf("power at %g USD/kWh\n%s\nrepeat: go test ./test/faultsim -run TestTwinDays -twins 1 -seed %d -trace", spec.power, strings.Join(story, "\n"), seed)
	}
	return net, twinNet
}
