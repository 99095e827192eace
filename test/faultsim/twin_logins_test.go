package faultsim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// These scenarios hold that a new login proves itself on one device first.

func walletAt(coin workload.CoinName, address string) string {
	return fmt.Sprintf("{kind: Wallet, name: w-%s, coin: %s, address: %s}", feedOf(coin), coin, address)
}

func poolAt(name workload.PoolName, coin workload.CoinName, percent int, endpoint string) string {
	return fmt.Sprintf("{kind: Pool, name: %s, coin: %s, endpoints: [%q], scheme: FPPS, fee: %d%%, wallet: w-%s}", name, coin, endpoint, percent, feedOf(coin))
}

// typo is a mistyped document with its correction, and the number of devices that it may disturb.
type typo struct {
	wrong, right string
	disturbs     int
}

var typos = []typo{
	{walletAt("BTC", unknownAccount), walletAt("BTC", "practice"), 0},
	{walletAt("BTC", closedAccount), walletAt("BTC", "practice"), 1},
	{poolAt("btc", "BTC", 1, mistypedEndpoint), poolAt("btc", "BTC", 1, endpointOf("btc")), 0},
	{poolAt("btc-spare", "BTC", 2, mistypedEndpoint), poolAt("btc-spare", "BTC", 2, endpointOf("btc-spare")), 0},
	{walletAt("KAS", unknownAccount), walletAt("KAS", "practice"), 1},
	{walletAt("KAS", closedAccount), walletAt("KAS", "practice"), 1},
	{poolAt("kas", "KAS", 1, mistypedEndpoint), poolAt("kas", "KAS", 1, endpointOf("kas")), 0},
}

// mistypes lets a typo stand in the policy. A hall left alone has no policy.
func (h miningHall) mistypes(_ *machine, part span) {
	typo := typos[h.draws.IntN(len(typos))]
	if !h.alone {
		h.during(part, func() { h.write(typo.wrong) }, func() { h.write(typo.right) })
	}
}

var smallHall = hallSpec{asics: stockASIC.times(4), gpus: 3, power: 0.04, spares: true}

// measuredHall returns a small hall whose takeover is over, and whose warm-ups are known.
func measuredHall(t *testing.T) miningHall {
	h := runningHall(t, smallHall)
	h.playUntil(12 * time.Minute)
	return h
}

// countStarts returns a function that lists the further starts of each machine that has had any.
func countStarts(machines []*machine) func() []int {
	var before []int
	for _, m := range machines {
		before = append(before, m.starts)
	}
	return func() (starts []int) {
		for i, m := range machines {
			if m.starts > before[i] {
				starts = append(starts, m.starts-before[i])
			}
		}
		return starts
	}
}

func (h miningHall) wantAllAtWork(when string, incidents ...incident.Kind) {
	h.t.Helper()
	for _, m := range h.machines() {
		expect.Equal(h.t, fmt.Sprintf("%s: %s hashes", when, m.device.ID), m.hashes(), true)
	}
	expect.Equal(h.t, when+": incidents", slices.Compact(h.incidentKinds()), incidents)
}

func TestATypoDisturbsAtMostOneDevice(t *testing.T) {
	for _, typo := range typos {
		h := measuredHall(t)
		starts := countStarts(h.machines())
		h.write(typo.wrong)
		h.playFor(15 * time.Minute)
		h.wantAllAtWork(typo.wrong, incident.PoolUnproven)
		h.write(typo.right)
		h.playFor(time.Minute)
		h.wantAllAtWork(typo.right)
		expect.Equal(t, "devices disturbed by "+typo.wrong, len(starts()), typo.disturbs)
	}
}

func TestATypoAtTheTakeoverLeavesMachinesWithTheirOwner(t *testing.T) {
	for _, typo := range typos[:3] {
		h := newMiningHall(t, 1, smallHall)
		h.asics.blind = true // Only the canary can find the typo.
		starts := countStarts(h.asics.machines)
		h.write(typo.wrong)
		h.start()
		h.playFor(15 * time.Minute)
		h.wantAllAtWork(typo.wrong, incident.PoolUnproven)
		expect.Equal(t, "starts", starts(), []int{2})
		h.write(typo.right)
		h.playFor(10 * time.Minute)
		h.wantAllAtWork(typo.right)
		expect.Equal(t, "starts after the correction", starts(), []int{3, 1, 1, 1})
	}
}

func TestANewLoginCostsEachMachineOneStart(t *testing.T) {
	for want, change := range map[[2]string]func(miningHall){
		{"btc", "another"}:      func(h miningHall) { h.write(walletAt("BTC", "another")) },
		{"btc-new", "practice"}: func(h miningHall) { h.addPool("btc-new", "BTC", 0) },
	} {
		h := measuredHall(t)
		starts := countStarts(h.asics.machines)
		change(h)
		h.playFor(2 * time.Minute)
		expect.Equal(t, "starts before the first share", starts(), []int{1})
		h.lose()
		h.replace()
		h.playFor(10 * time.Minute)
		h.wantAllAtWork("afterwards")
		expect.Equal(t, "starts", starts(), []int{1, 1, 1, 1})
		for _, m := range h.asics.machines {
			expect.Equal(t, "pool and account", [2]string{string(m.order().Pool), m.order().Wallet}, want)
		}
	}
}

func TestANewSpareSendsNoCanaryBack(t *testing.T) {
	h := measuredHall(t)
	h.write(walletAt("BTC", "another"))
	h.await("the canary restarts", time.Minute, h.asics.machines[0].warming)
	starts := countStarts(h.asics.machines)
	h.addPool("btc-new", "BTC", 3)
	h.playFor(12 * time.Minute)
	h.wantAllAtWork("afterwards")
	expect.Equal(t, "starts", starts(), []int{1, 1, 1, 1})
}

func TestAFailedTrialIsRepeatedLaterOrOnRequest(t *testing.T) {
	for _, released := range []bool{true, false} {
		h := measuredHall(t)
		h.write(walletAt("BTC", "another"))
		canary, last := h.asics.machines[0], h.asics.machines[3]
		h.await("the canary restarts", time.Minute, canary.warming)
		h.set(&canary.offline, h.next(10*time.Minute))
		h.playFor(20 * time.Minute)
		h.wantAllAtWork("after the failure", incident.PoolUnproven)
		if released {
			h.do(state.Command{Release: &state.DeviceReleased{Device: canary.device.ID}})
		}
		h.await("all have the new account", valueIf(released, 5*time.Minute, time.Hour), func() bool { return last.order().Wallet == "another" })
	}
}

func TestASlowStartFailsNoTakeover(t *testing.T) {
	slow := stockASIC
	slow.warmUp, slow.bootsWithoutPool = 11*time.Minute, true
	h := runningHall(t, hallSpec{asics: slow.times(2), power: 0.04})
	h.playUntil(24 * time.Minute)
	for _, m := range h.asics.machines {
		expect.Equal(t, "starts, account and work", []any{m.starts, m.order().Wallet, m.hashes()}, []any{1, "practice", true})
	}
}

func TestARenterOfTheCanaryFailsNoTrial(t *testing.T) {
	s := newScenario(t, 1)
	s.write(realMiners)
	s.addNode("n1", s.north("cap: 1MW"), "", g1.times(2)...)
	s.start()
	s.playFor(2 * time.Minute)
	s.write(walletAt("KAS", "another"))
	s.run(s.now+time.Minute, func() bool { return s.state.Proofs["kas"].Trial.Phase == state.ProofCanary })
	canary, other := s.machines()[0], s.machines()[1]
	expect.Equal(t, "the canary", s.state.Proofs["kas"].Trial.Canary, canary.device.ID)
	canary.rented = true
	s.playFor(2 * time.Minute)
	expect.Equal(t, "the trial's error", s.state.Proofs["kas"].Trial.Error, "")
	expect.Equal(t, "the other GPU's account", other.order().Wallet, "another")
}
