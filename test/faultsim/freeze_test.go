package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
)

// Frozen before the grid calls, a fleet meets the call and the ban after it all the same,
// starts nothing for as long as it is frozen, and mines again once it has thawed.
func TestAGridCallInAFreeze(t *testing.T) {
	s := newScenario(t, 1)
	north := s.north("cap: 20kW")
	s.write(`{kind: Cluster, name: default, currency: USD, minDwell: 5s, maxGrace: 10s}
---
{kind: Calendar, name: call, site: north, reduce: {to: 900W}, window: {hours: "12:01-12:02"}}
---
{kind: Calendar, name: ban, site: north, forbids: [mine], window: {hours: "12:02-12:03"}}`)
	s.addNode("n1", north, "", g1.simulated().times(3)...)
	s.addNode("n2", north, "", g1.simulated().times(3)...)
	s.start()
	wantMiners := func(when string, at time.Duration, want int) {
		t.Helper()
		s.playUntil(at)
		if got := s.miners(); got != want {
			t.Errorf("%s: got %d miners, want %d", when, got, want)
		}
	}
	wantMiners("at first", 35*time.Second, 6)
	s.order(freeze, &config.Override{Freeze: true, Reason: "an inspection"})
	wantMiners("in the freeze", 44*time.Second, 6) // Miners stop 15 s ahead of the call.
	wantMiners("in the call", 80*time.Second, 4)
	wantMiners("in the ban", 150*time.Second, 0)
	wantMiners("after the ban", 230*time.Second, 0)
	s.order(freeze, nil)
	wantMiners("after the thaw", 400*time.Second, 6)
}

func TestAMissedFloorEndsInAFreeze(t *testing.T) {
	s := newScenario(t, 1)
	s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated())
	s.write(`{kind: Calendar, name: heat, site: north, floor: {power: 5kW}, window: {hours: "12:00-12:02"}}`)
	s.start()
	s.playUntil(30 * time.Second)
	s.order(freeze, &config.Override{Freeze: true, Reason: "an inspection"})
	for _, want := range []int{1, 0} {
		s.playFor(time.Minute)
		if got := s.leader.operator.Incidents(asAdmin); len(got) != want {
			t.Errorf("at %s: got the incidents %+v, want %d", s.now, got, want)
		}
	}
}
