package faultsim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/test/expect"
)

// stockS21 has no profile, and the catalogue's figures.
var stockS21 = model{name: "Antminer S21", kind: a1.kind, idle: 25, warmUp: time.Minute, resumes: true, unmetered: true, precise: true,
	modes: map[string]mode{"sha256d": {200e12, 3500}}}

// modesHall returns a running hall with one ASIC for each level. The judge of caps watches it.
func modesHall(t *testing.T, asic model, price float64, levels ...float64) miningHall {
	h := newMiningHall(t, 1, hallSpec{asics: asic.times(len(levels)), power: price})
	for i, m := range h.asics.machines {
		m.level, m.namesMode = levels[i], i%2 == 0
	}
	h.start()
	h.every(judgeEvery, func() bool {
		h.checkSiteDraws()
		h.dropSettledDoubts()
		return true
	})
	return h
}

// curtail caps the hall after some time.
func (h miningHall) curtail(watts int64, after time.Duration) {
	h.order("call", &config.Override{Scope: &config.Scope{Site: "north"}, From: h.wall().Add(after), Power: &config.PowerTo{To: watts}})
	h.addLimit(capLimit, watts)
	h.limits[len(h.limits)-1].from = h.now + after
}

// checkCountedDraws holds the plan and the books against the true draw of each ASIC that has hashed for a while.
func (h miningHall) checkCountedDraws() {
	h.t.Helper()
	for _, m := range h.asics.machines {
		if !m.hashes() || !m.unmetered || h.now-m.started < 5*time.Minute {
			continue
		}
		d, want := m.record(), m.does().watts
		booked, _ := h.state.Rate(h.state.Policy, &d).Booked()
		if float64(min(booked, d.Work.Watts)) < want*0.99 || float64(max(booked, d.Work.Watts)) > want*1.06 {
			h.t.Errorf("%s at%s: got %d W in the plan and %d W in the books, want %.0f W", d.ID, stamp(h.now), d.Work.Watts, booked, want)
		}
	}
}

// TestPowerModes draws halls whose ASICs change their modes under a cap, with or without a restart.
func TestPowerModes(t *testing.T) {
	for seed := range uint64(valueIf(testing.Short(), 4, 20)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r := rand.New(rand.NewPCG(seed, 2))
			level := func() float64 { return []float64{0.55, 0.7, 0.7, 1, 1, 1.2}[r.IntN(6)] }
			asic := stockS21
			if seed%2 == 1 {
				asic.name, asic.modes = a1.name, a1.modes
			}
			h := modesHall(t, asic, 0.04, level(), level(), level(), level(), level(), level())
			for _, m := range h.asics.machines {
				m.unmetered = seed%4 < 2 || r.IntN(2) == 0
			}
			h.playFor(7 * time.Minute)
			h.checkCountedDraws()
			h.curtail(7000+r.Int64N(7000), 0)
			h.playFor(time.Minute)
			for range 3 {
				for _, m := range h.asics.machines {
					m.level = level()
					if r.IntN(3) == 0 {
						m.restart()
					}
				}
				h.playFor(7 * time.Minute)
				h.checkCountedDraws()
			}
		})
	}
}

func TestMixedModesKeepACurtailment(t *testing.T) {
	for _, alone := range []bool{false, true} {
		t.Run(fmt.Sprint("alone ", alone), func(t *testing.T) {
			h := modesHall(t, stockS21, 0.04, slices.Repeat([]float64{1}, 10)...)
			h.playFor(4 * time.Minute)
			for _, m := range h.asics.machines[3:] {
				m.level = 0.7
			}
			h.playFor(4 * time.Minute)
			h.checkCountedDraws()
			h.curtail(9000, 10*time.Minute)
			h.playFor(30 * time.Second)
			if alone {
				h.lose()
			}
			h.playFor(12 * time.Minute)
			if got := h.drawOf(h.sites[0], ""); got > 9000 || got < 6000 {
				t.Errorf("got %.0f W, want 6,000 to 9,000 W", got)
			}
		})
	}
}

func TestALowModeParksNoMachineThatPays(t *testing.T) {
	h := modesHall(t, stockS21, 0.1, 1, 1, 1) // An S21 breaks even near 0.113 USD/kWh.
	h.playFor(7 * time.Minute)
	m := h.asics.machines[0]
	for _, level := range []float64{0.68, 1} {
		m.level = level
		h.playFor(15 * time.Minute)
		expect.Equal(t, fmt.Sprint("starts and work at the level ", level), []any{m.starts, m.hashes()}, []any{1, true})
		h.checkCountedDraws()
	}
}

func TestReportsSayHowMuchIsEstimated(t *testing.T) {
	h := modesHall(t, stockS21, 0.04, 1, 0.7, 1)
	h.asics.machines[2].unmetered = false
	h.playFor(7 * time.Minute)
	status, err := h.leader.operator.GetStatus(asAdmin, &sluicev1.GetStatusRequest{})
	expect.Equal(t, "the status's error", err, nil)
	expect.Equal(t, "the site", status.GetSites()[0].GetEstimatedW(), 3500+2450)
	power, err := h.leader.operator.GetPower(asAdmin, &sluicev1.GetPowerRequest{})
	expect.Equal(t, "the power's error", err, nil)
	expect.Equal(t, "the zone", power.GetZones()[0].GetEstimatedW(), 3500+2450)
}

func TestMachinesThatSwitchTogetherCountTogether(t *testing.T) {
	h := modesHall(t, stockS21, 0.04, 1, 1)
	early, late := h.asics.machines[1], h.asics.machines[0]
	late.tuned, late.tuningPace = 100*time.Second, 0.95 // It switches before it has shown its full rate.
	h.await("it restarts", time.Minute, func() bool { return late.starts > 0 })
	h.playFor(80 * time.Second)
	early.level = 0.7
	h.playFor(20 * time.Second)
	late.level = 0.7
	h.await("the first counts lower", 90*time.Second, func() bool { return early.record().Work.Watts < 3500 })
	expect.Equal(t, "the second", late.record().Work.Watts, 2450)
}

// The rate stays below the profile's, so the machine's first steady reading waits for the end of the assumed warm-up.
func TestACapCountsAStartingASICsHigherDraw(t *testing.T) {
	hungry := a1
	hungry.precise, hungry.modes = true, map[string]mode{"sha256d": {96e12, 3140}}
	h := modesHall(t, hungry, 0.02, 1)
	h.curtail(3050, 0)
	h.playFor(3 * time.Minute)
	if got := h.drawOf(h.sites[0], ""); got > 3050 || h.starts() == 0 {
		t.Errorf("got %.0f W after %d starts, want at most 3,050 W after a start", got, h.starts())
	}
}

// The first correction holds only the draw. The rate must follow it, and not wait as if the machine were still tuning.
func TestAnASICThatIsFarWorseThanItsProfileSoonRests(t *testing.T) {
	worn := a1
	worn.modes = map[string]mode{"sha256d": {50e12, 3600}}
	h := modesHall(t, worn, 0.05, 1)
	h.playFor(15 * time.Minute)
	if m := h.asics.machines[0]; m.hashes() || m.starts != 1 {
		t.Errorf("got hashing = %t after %d starts, want rest after one start", m.hashes(), m.starts)
	}
}

// The reading is older than its lifetime by then, but samples have confirmed it until the restart.
func TestAnASICKeepsItsReadingThroughARestart(t *testing.T) {
	t.Parallel()
	hungry := a1
	hungry.precise, hungry.modes = true, map[string]mode{"sha256d": {100e12, 3200}}
	h := modesHall(t, hungry, 0.02, 1)
	h.playFor(7 * time.Hour)
	m := h.asics.machines[0]
	m.restart()
	h.playFor(40 * time.Second)
	if got := m.record().Work.Watts; got < 3150 {
		t.Errorf("got a counted draw of %d W, want the measured one of about 3,200 W", got)
	}
}
