package faultsim

import (
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
)

// fencedUnderCap has two nodes under a cap for one miner. The node that mined is off and fenced.
func fencedUnderCap(t *testing.T) (s scenario, fenced *node) {
	s = newScenario(t, 1)
	site := s.north("cap: 350W")
	fenced = s.addNode("n1", site, "", g1.simulated())
	s.addNode("n2", site, "", g1.simulated())
	s.start()
	s.playFor(3 * time.Minute)
	if !fenced.machines[0].busy() {
		fenced = s.nodes[1]
	}
	expect.Equal(t, "miners at first", s.miners(), 1)
	s.turnOff(fenced)
	s.playFor(time.Minute)
	fenced.fence()
	s.playFor(3 * time.Minute)
	return s, fenced
}

func TestAFencedNodeThatBootsWithoutALeaderKeepsTheCap(t *testing.T) {
	s, fenced := fencedUnderCap(t)
	s.lose()
	fenced.powerUp()
	s.playFor(3 * time.Minute)
	expect.Equal(t, "the fenced node mines", fenced.machines[0].busy(), true)
	expect.Equal(t, "miners", s.miners(), 1)
}

func TestAFencedNodeFreesItsPowerWhenItsPlanHasExpired(t *testing.T) {
	s, _ := fencedUnderCap(t)
	s.leapTo(s.wall().Add(24 * time.Hour))
	s.playFor(5 * time.Minute)
	expect.Equal(t, "miners a day later", s.miners(), 1)
}

// waitingUnderCap has two nodes under a cap for one miner. The miner of n1 waits for the ramp.
func waitingUnderCap(t *testing.T) (s scenario, waiting *node) {
	s = newScenario(t, 1)
	site := s.north("cap: 350W, ramp: 100W/min")
	waiting = s.addNode("n1", site, "", g1.simulated())
	s.addNode("n2", site, "", g1.simulated())
	s.start()
	s.playUntilTrue("n1 waits for the ramp", waiting.machines[0].waitsForRamp)
	return s, waiting
}

func (s scenario) park(n *node) {
	s.order("off", &config.Override{Use: config.OverridePark, Scope: &config.Scope{Node: n.id}, Reason: "a test"})
}

func TestASilentNodeKeepsThePowerOfAMinerThatWaitedForTheRamp(t *testing.T) {
	s, silent := waitingUnderCap(t)
	silent.isolate(time.Hour)
	s.park(silent)
	s.playFor(15 * time.Minute)
	expect.Equal(t, "the silent node mines", silent.machines[0].busy(), true)
	expect.Equal(t, "miners", s.miners(), 1)
}

func TestANodeThatHasHeardOfAStopKeepsNoPowerWhenItFallsSilent(t *testing.T) {
	s, silent := waitingUnderCap(t)
	s.park(silent)
	s.playFor(5 * time.Second)
	silent.isolate(time.Hour)
	s.playFor(15 * time.Minute)
	expect.Equal(t, "the silent node mines", silent.machines[0].busy(), false)
	expect.Equal(t, "miners", s.miners(), 1)
}

// The GPUs have no profile. A job draws 320 W on them, and a miner 220 W.
func TestAJobThatASilentNodeHasNotStoppedKeepsItsWholeDraw(t *testing.T) {
	s := newScenario(t, 1)
	s.write(realMiners)
	site := s.north("cap: 1MW")
	s.addNode("n1", site, "", g3)
	s.addNode("n2", site, "", g3)
	s.start()
	s.playFor(20 * time.Minute)
	spec, job := endlessJobOf("default", 1, payingBid), s.state.NextJob
	spec.Limits.Lease = time.Hour
	s.submit(spec)
	s.playFor(3 * time.Minute)
	s.setPower("cap: 525W")
	s.playFor(time.Minute)
	trainer := s.machines()[slices.IndexFunc(s.machines(), (*machine).trains)]
	trainer.n.isolate(time.Hour)
	s.playFor(time.Minute)
	s.do(state.Command{Cancel: &state.JobCancelled{Job: job}})
	s.playFor(20 * time.Minute)
	expect.Equal(t, "the silent node trains", trainer.trains(), true)
	expect.Equal(t, "miners", s.miners(), 0)
}
