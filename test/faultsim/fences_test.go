package faultsim

import (
	"testing"
	"time"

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
