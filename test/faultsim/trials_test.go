package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/market"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// The model must keep the mean of all cards, as gangs and new cards count by it.
func TestATrialMeasuresEachCard(t *testing.T) {
	s, north := newDay(t, 0, wavingPrices, "BTC", "RVN", "ETC")
	card := func(watts float64) model { return gpuModel("gpu", mode{20e6, watts}, mode{20e6, watts}) }
	s.addNode("gpus", north, "", card(200), card(500), card(500))
	s.start()
	for _, until := range []time.Duration{5 * time.Minute, time.Hour} {
		s.playUntil(until)
		for slot, m := range s.machines() {
			if got, want := m.busy(), slot == 0; got != want {
				t.Errorf("after %s: card %d mines: got %t, want %t", until, slot, got, want)
			}
		}
	}
	if got, _ := s.state.Readings["gpu"].Find(market.Setting{Algorithm: "kawpow", Miner: "rex"}); got.Watts < 390 || got.Watts > 410 {
		t.Errorf("the model's draw: got %d W, want about 400", got.Watts)
	}
}

// A g3 draws 220 W in its first trial, and 280 W in its second.
func TestASecondTrialKeepsTheCap(t *testing.T) {
	s := newScenario(t, 1)
	s.write(realMiners)
	north := s.north("cap: 1250W")
	s.addNode("n1", north, "", g3.times(5)...)
	s.start()
	s.keepCapFor(north, 1250, 10*time.Minute)
	if got := s.miners(); got < 4 {
		t.Errorf("after the trials: got %d miners, want at least 4", got)
	}
}

func TestATrialThatWaitsNamesTheDemandCharge(t *testing.T) {
	s := newScenario(t, 1)
	s.write(realMiners + "---\n{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.04 USD/kWh}], charges: [{price: 15 USD/kW}]}")
	gpu := s.addNode("n1", s.north("cap: 1MW"), "", g3).machines[0]
	s.start()
	s.playUntil(time.Minute)
	if got := gpu.record().Reason; got.Code != workload.CodePeak {
		t.Errorf("got %s: %s; want %s", got.Code, got.Sentence("USD"), workload.CodePeak)
	}
}

// The GPUs have never rested, so nobody knows their draw at rest when the call comes.
func TestAFirstCallLeavesRoomForRestingDevices(t *testing.T) {
	for _, frozen := range []bool{false, true} {
		s := newScenario(t, 1)
		s.write(realMiners)
		north := s.north("cap: 1MW")
		s.addNode("n1", north, "", g3.times(8)...)
		s.start()
		s.playUntil(10 * time.Minute)
		if frozen {
			s.order(freeze, &config.Override{Freeze: true, Reason: "an inspection"})
		}
		s.order("call", &config.Override{Scope: &config.Scope{Site: "north"}, Power: &config.PowerTo{To: 880}, Reason: "a call"})
		s.playFor(notice)
		if got := s.drawOf(north, ""); got > 880 || s.miners() == 0 {
			t.Errorf("frozen %t: got %.0f W and %d miners, want some miners within 880 W", frozen, got, s.miners())
		}
	}
}

// The job fits the cap only if the miners that it stops draw nothing at rest.
func TestAJobStartsOnlyIfTheCapHasRoomForTheDevicesThatItParks(t *testing.T) {
	s := newScenario(t, 1)
	s.write(realMiners)
	north := s.north("cap: 1MW")
	s.addNode("n1", north, "", g3.times(4)...)
	s.addNode("n2", north, "", g1.simulated().times(4)...)
	s.start()
	s.playUntil(10 * time.Minute)
	s.order("call", &config.Override{Scope: &config.Scope{Site: "north"}, Power: &config.PowerTo{To: 1250}, Reason: "a call"})
	spec := trainingJob(4, payingBid)
	spec.Gang.Models = []workload.ModelName{g1.name}
	s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
	s.playFor(5 * time.Minute)
	if got := s.state.Jobs.At(1).Attempts; len(got) > 0 {
		t.Errorf("got the attempts %+v, want none", got)
	}
}

// An upgraded cluster logs no power limits.
func TestASecondTrialKeepsTheCapAfterAnUpgrade(t *testing.T) {
	s := newScenario(t, 1)
	s.version = state.Version15
	s.write(realMiners)
	north := s.north("cap: 800W")
	s.addNode("n1", north, "", g3.times(3)...)
	s.start()
	s.keepCapFor(north, 800, 10*time.Minute)
	if got := s.miners(); got < 2 {
		t.Errorf("after the trials: got %d miners, want at least 2", got)
	}
}

func (s scenario) keepCapFor(at *site, watts float64, d time.Duration) {
	s.t.Helper()
	for end := s.now + d; s.now < end; {
		s.playFor(time.Second)
		if got := s.drawOf(at, ""); got > watts {
			s.t.Fatalf("at %s: got %.0f W, want at most %.0f", s.now, got, watts)
		}
	}
}

// The cap has room for the measured coin, which loses money, but not for the next one.
func TestATrialThatWaitsNamesTheCap(t *testing.T) {
	s := newScenario(t, 1)
	s.write("{kind: Cluster, name: default, currency: USD, minDwell: 5s}")
	s.write(realMiners)
	m := s.addNode("n1", s.north("cap: 1MW"), "", g3).machines[0]
	s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.3 USD/kWh}]}")
	s.start()
	s.run(10*time.Minute, func() bool { return m.record().Work.Coin == "RVN" })
	s.setPower("cap: 250W")
	s.playFor(5 * time.Minute)
	if got := m.record().Reason; got.Code != workload.CodeCap {
		t.Errorf("got the reason %s (%s), want POWER_CAP", got.Code, got.Sentence("USD"))
	}
}
