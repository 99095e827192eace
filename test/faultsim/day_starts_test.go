package faultsim

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/decision/leader"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// rallies are the only hours in which one coin of a pair leads by more than 1 %.
var rallies = map[workload.CoinName]float64{"BCH": 10, "ETC": 10, "BTC": 13, "RVN": 13}

// closePrices lets the lead within each pair of coins change every hour.
func closePrices(coin workload.CoinName, hour float64) float64 {
	price := map[workload.CoinName]float64{"BTC": 0.1, "BCH": 0.1, "RVN": 0.04, "ETC": 0.02}[coin]
	if coin == "BCH" || coin == "ETC" {
		price *= 1 + 0.01*math.Cos(hour*math.Pi)
	}
	if hour >= rallies[coin] && hour < rallies[coin]+3 {
		price *= 1.2
	}
	return price
}

// dayOfStarts has no profiles and no faults. Its ASICs start in about 180 s, and its GPU miners tune for 40 s. The
// third hour has a ban for one minute in every ten. The default dwell allows prices no more starts.
func dayOfStarts(t *testing.T, seed uint64) scenario {
	s, north := newDay(t, seed, closePrices, "BTC", "BCH", "RVN", "ETC")
	s.write(`{kind: Calendar, name: pause, forbids: [mine], window: {hours: ["02:00-02:01", "02:10-02:11", "02:20-02:21", "02:30-02:31", "02:40-02:41", "02:50-02:51"]}}`)
	gpu := gpuModel("gpu", mode{60e6, 300}, mode{120e6, 300})
	gpu.warmUp, gpu.tuned = 10*time.Second, 40*time.Second
	asics := asicModel("asic", 200e12, 3500).times(6)
	for i := range asics {
		asics[i].warmUp, asics[i].bootsWithoutPool = time.Duration(174+2*i)*time.Second, true
	}
	s.addNode("gpus", north, "", gpu.times(6)...)
	s.addNode("hall", north, "", asics...)
	s.start()
	return s
}

func TestADayOfStarts(t *testing.T) {
	testenv.LongOnly(t, "it plays a whole day")
	t.Parallel()
	for seed := range *daySeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { playStarts(dayOfStarts(t, seed)) })
	}
}

func playStarts(s scenario) {
	t, switches := s.t, switchAudit{world: s.world, latest: map[*machine]*coinSwitch{}}
	s.every(countEvery, switches.step)
	s.every(leader.DrawsEvery, func() bool {
		if found := s.leader.operator.Incidents(asAdmin); len(found) > 0 {
			t.Fatalf("at %s: got the incident %+v, want none", s.now, found[0])
		}
		return true
	})
	play := func(hour time.Duration) (starts int) {
		booked, counted, before := s.booked().mined, s.counted.mined, s.cover["processes"]
		s.playUntil(hour * time.Hour)
		s.wantWithinOnePercent(fmt.Sprint("income until ", s.now), s.booked().mined-booked, s.counted.mined-counted)
		return s.cover["processes"] - before
	}
	play(2)
	if got, want := play(3), 6*len(s.machines()); got != want {
		t.Errorf("the busy hour: got %d starts, want %d", got, want)
	}
	for key, want := range map[market.WarmupKey]time.Duration{
		{Model: "asic", Algorithm: "sha256d"}:              180 * time.Second,
		{Model: "gpu", Algorithm: "etchash", Miner: "rex"}: 40 * time.Second,
	} {
		if got, _ := s.state.Warmups.Find(key); (got - want).Abs() > 2*leader.DrawsEvery {
			t.Errorf("the warm-up of %v: got %s, want %s within two samples", key, got, want)
		}
	}
	play(24)
	t.Logf("%d switches", len(switches.all))
	if got, want := len(switches.all), len(s.machines()); got < want {
		t.Errorf("got %d switches, want each of the %d devices to follow a rally", got, want)
	}
	for _, c := range switches.all {
		if c.gain <= 0 {
			t.Errorf("%s from %s at %s: got a gain of %.5f USD, want it to repay its start", c.device, c.from.Coin, c.at, c.gain)
		}
	}
}

// coinSwitch compares a machine, until its next order, with one that stayed on the order before.
type coinSwitch struct {
	device   workload.DeviceID
	from, to state.Work
	at       time.Duration
	gain     float64 // USD
}

// switchAudit finds the changes from one kind of mining to another, other than those of trials.
type switchAudit struct {
	*world
	latest map[*machine]*coinSwitch
	all    []*coinSwitch
}

func (a *switchAudit) step() bool {
	for _, m := range a.machines() {
		d, last := a.state.Devices.Ref(m.device.ID), a.latest[m]
		switch {
		case d == nil || d.Assigned.Kind != workload.Mining || d.Reason.Code == workload.CodeMeasuring:
			delete(a.latest, m)
		case last == nil:
			a.latest[m] = &coinSwitch{from: d.Work, to: d.Work}
		case last.to.Coin != d.Work.Coin || last.to.Miner != d.Work.Miner:
			a.latest[m] = &coinSwitch{device: d.ID, from: last.to, to: d.Work, at: a.now}
			a.all = append(a.all, a.latest[m])
		default:
			now := m.hourly()
			last.gain += (now.mined - now.cost - a.steadyNet(m, last.from)) * countEvery.Hours()
		}
	}
	return true
}

func (a *switchAudit) steadyNet(m *machine, work state.Work) float64 {
	steady, miner := m.steady(a.coins[work.Coin].algorithm), a.programs[work.Miner]
	income := a.gross(work.Coin, steady.rate*miner.speed) * (1 - miner.fee) * (1 - a.pools[work.Pool].fee)
	return income - steady.watts*m.n.site.pue/1000*m.n.site.price(a.now)
}

func TestAStartThatNoLeaderSawGivesNoShortWarmup(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		s := newScenario(t, 1)
		s.write(realMiners)
		n := s.addNode("n1", s.north("cap: 1MW"), "", a2)
		s.start()
		s.playFor(30 * time.Second)
		n.cutFor(90 * time.Second)
		moveLeadership(s.world, n)
		if restarts { // The node reports that when it returns.
			n.machines[0].proc.end(1, reconcile.CauseSelf)
		}
		s.playFor(10 * time.Minute)
		got, known := s.state.Warmups.Find(market.WarmupKey{Model: a2.name, Algorithm: "sha256d"})
		if known && got < a2.warmUp-leader.DrawsEvery {
			t.Errorf("with a restart %t: got the warm-up %s, want none or %s", restarts, got, a2.warmUp)
		}
	}
}

func TestAMinerThatKeepsExitingLeavesTheRampsTurnsToOthers(t *testing.T) {
	s := newScenario(t, 1)
	s.write(realMiners)
	n := s.addNode("n1", s.north("cap: 1MW, ramp: 200W/min"), "", g1.times(2)...)
	s.start()
	first, second := n.machines[0], n.machines[1]
	farm{scenario: s, node: n}.crash(func(m *machine) bool { return m == first })
	s.playFor(4 * time.Minute)
	if !second.busy() {
		t.Errorf("got %s at rest after %d starts of %s, want it to mine", second.device.ID, first.starts, first.device.ID)
	}
}
