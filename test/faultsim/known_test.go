package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/workload"
)

// knownScenarios set up each known failure. The cluster has the site north, and no node yet.
var knownScenarios = map[string]func(s scenario, north *site){
	"a job stops for a bid that a foreign process keeps from its GPU": func(s scenario, north *site) {
		m := s.addNode("n1", north, "", g1).machines[0]
		s.addEndless("default", 1, payingBid)
		s.playFor(time.Minute)
		m.rented = true
		s.addEndless("default", 1, 3*payingBid)
		s.playFor(time.Minute)
		m.rented = false
	},
	"a hung canary keeps the place that a replica has left to it": func(base scenario, north *site) {
		s := served{base, &service{name: "chat", gpus: 1, min: 2, max: 2, demand: 1}}
		s.addNode("n1", north, "", g1.simulated().times(2)...)
		s.services = append(s.services, s.chat)
		for range 2 {
			s.playFor(time.Minute)
			s.apply("serve")
		}
		s.playFor(time.Minute)
		for _, p := range s.serving(s.chat) {
			if p.run.Train.Spec.Replica.Revision == 2 {
				p.hung = s.now
			}
		}
	},
}

func TestKnownFailuresStillOccur(t *testing.T) {
	for _, known := range knownFailures {
		t.Run(known.name, func(t *testing.T) {
			setUp := knownScenarios[known.name]
			if setUp == nil {
				t.Fatal("got no scenario, want one in knownScenarios")
			}
			if playJudged(t, *strict, setUp).cover["known failure: "+known.name] == 0 {
				t.Error("got no violation; if Sluice is repaired, remove the entry from knownFailures and move its scenario to conflicts")
			}
		})
	}
}

// A job of low priority runs on after a bid has taken its cover, and a narrower one gets the rest of the guarantee.
func TestLowPriorityJobsWithoutBidsCanStillExceedAGuarantee(t *testing.T) {
	s := newScenario(t, 1)
	s.addNode("n1", s.north("cap: 1MW"), "", g1.times(4)...)
	s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.04 USD/kWh}]}")
	s.write("{kind: Calendar, name: heat, site: north, floor: {power: 1200W}}")
	s.write("{kind: Tenant, name: lab, guarantee: 2 GPU, borrow: 2 GPU}")
	s.start()
	for _, gpus := range []int{2, 1} {
		spec := endlessJobOf("lab", gpus, 0)
		spec.Value.Priority = workload.Low
		s.submitLater(spec)
	}
	s.addEndless("lab", 1, payingBid)
	s.runUntil(s.now + time.Minute)
	if s.failed == nil || s.failed.Rule != ruleNeedsBid {
		t.Errorf("got %v, want a violation of %q; if Sluice is repaired, move the scenario to conflicts", s.failed, ruleNeedsBid)
	}
}
