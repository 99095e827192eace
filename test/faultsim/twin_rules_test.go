package faultsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// These scenarios each hold one rule by which a hall does no worse than its twin.

// runningHall returns a hall whose takeover is over.
func runningHall(t *testing.T, spec hallSpec, documents ...string) miningHall {
	t.Helper()
	h := newMiningHall(t, 1, spec)
	for _, text := range documents {
		h.write(text)
	}
	h.start()
	h.playFor(6 * time.Minute)
	return h
}

func twoASICs(spares bool) hallSpec {
	return hallSpec{asics: stockASIC.times(2), power: 0.05, spares: spares}
}

func (h miningHall) next(d time.Duration) span { return span{h.now, h.now + d} }

// await plays until a condition holds, and returns how long that took.
func (h miningHall) await(what string, within time.Duration, holds func() bool) time.Duration {
	h.t.Helper()
	from := h.now
	h.run(from+within, holds)
	h.check()
	if !holds() {
		d := h.asics.machines[0].record()
		h.t.Fatalf("got %s for the reason %s after %s, want that %s", d.Use, d.Reason.Code, within, what)
	}
	return h.now - from
}

func (h miningHall) incidentKinds() (kinds []incident.Kind) {
	for _, i := range h.leader.operator.Incidents(asAdmin) {
		kinds = append(kinds, i.Kind)
	}
	return kinds
}

func (m *machine) hashes() bool { return m.does().rate > 0 }
func (m *machine) sleeps() bool { return m.order() == nil }

func TestAShortOutageOfPoolsRestartsNothing(t *testing.T) {
	for variant := range testenv.Size(2, 16) {
		spares, mute, terse, resumes := variant&1 > 0, variant&2 > 0, variant&4 > 0, variant&8 > 0
		t.Run(fmt.Sprintf("spares %t, mute %t, terse %t, resumes %t", spares, mute, terse, resumes), func(t *testing.T) {
			h := runningHall(t, twoASICs(spares))
			for _, m := range h.machines() {
				m.terse, m.resumes = terse, resumes
			}
			before := h.starts()
			for _, p := range []*pool{h.pools["btc"], h.pools["kas"]} {
				h.set(valueIf(mute, &p.mute, &p.dead), h.next(90*time.Second))
			}
			h.playFor(10 * time.Minute)
			expect.Equal(t, "restarts", h.starts()-before, 0)
			expect.Equal(t, "miners", h.miners(), 3)
			expect.Equal(t, "incidents", h.incidentKinds(), nil)
		})
	}
}

func TestASICsWorkForTheSpareInTheirSlots(t *testing.T) {
	h := runningHall(t, twoASICs(true))
	m, before := h.asics.machines[0], h.starts()
	h.set(&h.pools["btc"].dead, h.next(40*time.Minute))
	h.playFor(39 * time.Minute)
	expect.Equal(t, "the pool in the books", new(m.record()).PayingPool(), "btc-spare")
	expect.Equal(t, "incidents", h.incidentKinds(), []incident.Kind{incident.PoolDown})
	h.playFor(2 * time.Minute)
	expect.Equal(t, "the pool afterwards", new(m.record()).PayingPool(), "btc")
	expect.Equal(t, "incidents afterwards", h.incidentKinds(), nil)
	expect.Equal(t, "restarts", h.starts()-before, 0)
}

// A takeover without a restart writes no slots, so only an order brings such a machine to its backup pool.
func TestAnASICWithoutTheBackupsSlotMovesAfterTwoMinutesAtAnyMargin(t *testing.T) {
	for _, power := range []float64{0.02, 0.045, 0.064} {
		t.Run(fmt.Sprint(power), func(t *testing.T) {
			h := newMiningHall(t, 1, hallSpec{asics: stockASIC.times(2), power: power, spares: true})
			h.write(siteWith("control: full, workerNames: keep"))
			policy := h.store.Set()
			for _, m := range h.asics.machines {
				m.install("steer", "btc")
				m.firmware.slots[0].Wallet = policy.Wallet(policy.Pool("btc").Wallet).Address
			}
			h.start()
			h.playFor(15 * time.Minute)
			m := h.asics.machines[0]
			expect.Equal(t, "slots after the takeover", len(m.firmware.slots), 1)
			h.pools["btc"].dead = true
			moved := func() bool { return m.order() != nil && m.order().Pool == "btc-spare" }
			if took := h.await("it takes the backup pool", 150*time.Second, moved); took < 2*time.Minute {
				t.Errorf("got a move after %s, want none within 2 minutes", took)
			}
		})
	}
}

func TestNoASICLeavesForAnotherDeadPool(t *testing.T) {
	h := runningHall(t, twoASICs(true))
	m := h.asics.machines[0]
	h.pools["btc"].dead, h.pools["btc-spare"].dead = true, true
	h.playFor(time.Hour)
	expect.Equal(t, "starts and sleep", []any{m.starts, m.sleeps()}, []any{1, false})
}

func TestASICsThatBurnPowerWithoutAPoolSleepAndReturn(t *testing.T) {
	for _, mute := range []bool{false, true} {
		hungry := stockASIC
		hungry.unmetered, hungry.idle = false, 600 // Without a pool it draws four times that.
		h := runningHall(t, hallSpec{asics: hungry.times(4), power: 0.05})
		fails, last := valueIf(mute, &h.pools["btc"].mute, &h.pools["btc"].dead), h.asics.machines[3]
		*fails = true
		if took := h.await("it sleeps", 32*time.Minute, last.sleeps); took < 30*time.Minute {
			t.Errorf("got a sleep after %s, want none within 30 minutes", took)
		}
		h.playFor(25 * time.Minute)
		expect.Equal(t, "a scout and the GPU", h.miners(), 2)
		*fails = false
		h.await("it hashes", 4*time.Minute, last.hashes)
	}
}

func TestAGPUReturnsToItsPoolOnlyIfThatRepays(t *testing.T) {
	for fee, want := range map[int]workload.PoolName{2: "kas", 1: "kas-spare"} {
		h := runningHall(t, twoASICs(true))
		h.addPool("kas-spare", "KAS", fee)
		gpu := h.gpus.machines[0]
		h.set(&h.pools["kas"].dead, h.next(4*time.Minute))
		h.playFor(3 * time.Minute)
		expect.Equal(t, "in the outage", gpu.order().Pool, "kas-spare")
		h.playFor(5 * time.Minute)
		expect.Equal(t, "after it", gpu.order().Pool, want)
		expect.Equal(t, "incidents", h.incidentKinds(), nil)
		h.do(state.Command{Release: &state.DeviceReleased{Device: gpu.device.ID}})
		h.playFor(time.Minute)
		expect.Equal(t, "after a release", gpu.order().Pool, "kas")
	}
}

func TestMinersFollowThePriorityOfPools(t *testing.T) {
	for _, coin := range []workload.CoinName{"KAS", "BTC"} {
		h := runningHall(t, twoASICs(true))
		m := valueIf(coin == "KAS", h.gpus, h.asics).machines[0]
		usesIt := func() bool { return m.hashes() && m.order().Pool == "dear" }
		h.addPool("dear", coin, 4)
		h.putFirst("dear")
		h.await("it moves to the first pool", 15*time.Minute, usesIt)
		h.playFor(trialTimeout) // An outage during the pool's trial would fail that.
		h.pools["dear"].dead = true
		h.note(poolFault)
		h.await("it takes a spare", 20*time.Minute, func() bool { return m.hashes() && !usesIt() })
		h.pools["dear"].dead = false
		h.await("it returns, although the spare is cheaper", 20*time.Minute, usesIt)
	}
}

func TestAHallWithoutPricesWorksAsFound(t *testing.T) {
	h := newMiningHall(t, 1, twoASICs(false))
	h.losePrices(h.next(10 * time.Minute))
	h.start()
	m := h.asics.machines[0]
	h.playFor(9 * time.Minute)
	expect.Equal(t, "without a price", []any{m.starts, m.hashes(), m.record().Reason.Code}, []any{0, true, workload.CodeNoPrice})
	expect.Equal(t, "incidents", h.incidentKinds(), []incident.Kind{incident.FeedUnreadable})
	h.await("it is taken over", 10*time.Minute, func() bool { return m.busy() || m.sleeps() })
	expect.Equal(t, "asleep", m.sleeps(), false)
}

func TestAStartIsNoMeasurement(t *testing.T) {
	for _, untyped := range []bool{false, true} {
		tunes, slow := stockASIC, stockASIC
		tunes.unmetered, tunes.tuned, tunes.tuningPace = false, 25*time.Minute, 0.5
		slow.warmUp = 11 * time.Minute
		h := runningHall(t, hallSpec{asics: []model{tunes, slow}, power: 0.05, untyped: untyped})
		h.playFor(25 * time.Minute)
		h.set(&h.asics.machines[0].unplugged, h.next(20*time.Second)) // It also starts without an order.
		h.playFor(30 * time.Minute)
		for _, m := range h.asics.machines {
			expect.Equal(t, fmt.Sprint("starts and rate of ", m.device.ID, ", untyped ", untyped), []any{m.starts, m.does().rate}, []any{1, 100e12})
		}
	}
}

func TestADeadBoardLowersTheAssumedDraw(t *testing.T) {
	h := runningHall(t, twoASICs(false))
	m := h.asics.machines[0]
	m.lacksBoard = true
	h.playFor(20 * time.Minute)
	d := m.record()
	expect.Equal(t, "use, fault and draw", []any{d.Use.Kind, d.Code, d.Work.Watts}, []any{workload.Mining, workload.FaultBoard, int64(2050)})
}

// parkedWeak returns a hall whose first machine sleeps for its own figures.
func parkedWeak(t *testing.T) (miningHall, *machine) {
	h := runningHall(t, twoASICs(false))
	m := h.asics.machines[0]
	m.weak = true
	if took := h.await("it sleeps", 15*time.Minute, m.sleeps); took < 10*time.Minute {
		t.Errorf("got a sleep after %s, want evidence of 10 minutes", took)
	}
	h.playFor(time.Minute)
	return h, m
}

func TestAWeakMachineIsTriedAtGrowingIntervals(t *testing.T) {
	testenv.LongOnly(t, "plays more than an hour")
	h, m := parkedWeak(t)
	expect.Equal(t, "its fault in sleep", m.record().Code, workload.FaultLow)
	h.await("it gets a try", market.FirstRetry, m.busy)
	h.await("it sleeps again", 70*time.Minute, m.sleeps)
	m.weak = false
	expect.Equal(t, "the second rest", h.await("it gets a try", 3*time.Hour, m.busy).Round(10*time.Minute), 2*time.Hour)
}

func TestARepairedMachineReturnsAtOnce(t *testing.T) {
	for name, repair := range map[string]func(miningHall, *machine){
		"released": func(h miningHall, m *machine) {
			h.do(state.Command{Release: &state.DeviceReleased{Device: m.device.ID}})
		},
		"off the power": func(h miningHall, m *machine) { h.set(&m.unplugged, h.next(40*time.Second)) },
	} {
		t.Run(name, func(t *testing.T) {
			h, m := parkedWeak(t)
			m.weak = false
			repair(h, m)
			h.await("it starts", 90*time.Second, m.busy)
			h.playFor(6 * time.Minute)
			expect.Equal(t, "verdict and health", []any{m.verdict, m.record().Health}, []any{workload.VerdictDelivers, workload.Healthy})
		})
	}
}

func TestAHotMachineReturnsWithoutAReading(t *testing.T) {
	h := runningHall(t, twoASICs(false))
	m := h.asics.machines[0]
	h.set(&m.hot, h.next(time.Minute))
	h.await("it sleeps", 10*time.Second, m.sleeps)
	h.await("it hashes", 20*time.Minute, m.hashes)
}

func TestAHungDeviceIsFoundAndRestarted(t *testing.T) {
	h := runningHall(t, twoASICs(false))
	for _, m := range []*machine{h.asics.machines[0], h.gpus.machines[0]} {
		m.hung = true
		took := h.await("the leader knows", 90*time.Second, func() bool { return m.record().Code == workload.FaultHung })
		t.Logf("%s: a verdict after %s", m.kind, took.Round(time.Second))
		h.await("it hashes", 20*time.Minute, m.hashes)
	}
}

func TestAnUnheardMachineKeepsItsOrder(t *testing.T) {
	h := runningHall(t, twoASICs(false))
	m := h.asics.machines[0]
	epoch := m.record().Epoch
	h.set(&m.unheard, h.next(10*time.Minute))
	h.playFor(15 * time.Minute)
	expect.Equal(t, "starts and epoch", []any{m.starts, m.record().Epoch}, []any{1, epoch})
}

func TestAThinMarginIsWorthATakeover(t *testing.T) {
	h := runningHall(t, hallSpec{asics: stockASIC.times(1), power: 0.065})
	h.playFor(time.Hour)
	expect.Equal(t, "hashes", h.asics.machines[0].hashes(), true)
}

func TestAStopForAPriceRepaysItsStart(t *testing.T) {
	for price, sleeps := range map[float64]bool{0.07: false, 0.2: true} {
		tariff := `{kind: Tariff, name: flat, currency: USD, bands: [{price: %g USD/kWh, hours: "00:15-00:30"}, {price: 0.05 USD/kWh}]}`
		h := runningHall(t, twoASICs(false), fmt.Sprintf(tariff, price))
		h.playUntil(20 * time.Minute)
		m := h.asics.machines[0]
		expect.Equal(t, fmt.Sprint("asleep at ", price), m.sleeps(), sleeps)
		expect.Equal(t, "reason", m.record().Reason.Code, valueIf(sleeps, workload.CodeUnprofit, workload.CodeStable))
	}
}

func TestALoneBrokenMachineDoesNotBecomeItsModel(t *testing.T) {
	h := newMiningHall(t, 1, hallSpec{asics: stockASIC.times(1), power: 0.05})
	m := h.asics.machines[0]
	m.device.Model, m.lacksBoard = "Antminer S19j Pro", true
	h.start()
	h.playFor(8 * time.Minute)
	d := m.record()
	expect.Equal(t, "use, intent and the draw of two boards", []any{d.Use.Kind, d.Intended, d.Work.Watts}, []any{workload.Mining, state.IntentPlain, int64(2085)})
}

func TestOrdersCarryWarmupAndTrial(t *testing.T) {
	h := newMiningHall(t, 1, hallSpec{asics: a1.times(1), power: 0.05, untyped: true})
	h.start()
	h.playFor(time.Minute)
	order := h.asics.plan.Assignments[0]
	expect.Equal(t, "at first", []any{order.Warmup, order.Trial}, []any{3 * time.Minute, true})
	h.playFor(8 * time.Minute)
	order = h.asics.plan.Assignments[0]
	expect.Equal(t, "once measured", []any{order.Warmup.Round(time.Minute), order.Trial}, []any{time.Minute, false})
}

func TestACollapsedCardIsRestartedBeforeItIsParked(t *testing.T) {
	h := runningHall(t, twoASICs(false))
	m := h.gpus.machines[0]
	m.crawls = true
	h.await("the leader knows", 3*time.Minute, func() bool { return m.record().Code == workload.FaultLow })
	h.await("it is restarted", 3*time.Minute, func() bool { return !m.crawls })
	h.playFor(3 * time.Minute)
	expect.Equal(t, "verdict and starts", []any{m.verdict, m.starts}, []any{workload.VerdictDelivers, 2})
}

func TestATakeoverBeginsNoDwell(t *testing.T) {
	tariff := `{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.5 USD/kWh, hours: "00:07-00:12"}, {price: 0.05 USD/kWh}]}`
	h := runningHall(t, twoASICs(false), tariff)
	expect.Equal(t, "asleep before the peak", h.asics.machines[0].sleeps(), false)
	h.playUntil(8 * time.Minute)
	expect.Equal(t, "asleep in the peak", h.asics.machines[0].sleeps(), true)
}
