package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/test/expect"
)

func TestACrashLoopEndsOnceTheMinerHasRunForHalfAnHour(t *testing.T) {
	s, m := newBookedGPU(t)
	s.every(judgeEvery, func() bool {
		s.checkIncidents()
		s.dropSettledDoubts()
		return true
	})
	for s.cover["incident: "+string(incident.CrashLoop)] == 0 {
		if s.now > time.Hour {
			t.Fatal("got an hour of crashes without an incident, want a crash loop")
		}
		if m.busy() {
			s.note(processFault)
			m.proc.end(1, reconcile.CauseSelf)
		}
		s.playFor(time.Second)
	}
	s.playFor(retryTime + 10*time.Minute)
	expect.Equal(t, "open incidents", len(s.leader.operator.Incidents(asAdmin)), 0)
}

func TestAFailedMinerKeepsItsNewOrderWhileItWaitsForTheRamp(t *testing.T) {
	s := newScenario(t, 1)
	s.write(realMiners)
	s.write("{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.02 USD/kWh}], charges: [{price: 0.01 USD/kW, peak: 5m}]}")
	m := s.addNode("n1", s.north("cap: 1MW, ramp: 600W/min"), "", a1).machines[0]
	s.start()
	for m.record().Failures < 2 {
		if s.now > time.Hour {
			t.Fatalf("got %d failures in an hour, with the reason %s; want 2", m.record().Failures, m.record().Reason.Code)
		}
		if m.busy() {
			m.proc.end(1, reconcile.CauseSelf)
		}
		s.playFor(time.Second)
	}
	for end := s.now + time.Hour; !m.busy(); s.playFor(time.Second) {
		if s.now > end {
			t.Fatalf("got no new try in an hour, with the reason %s; want one", m.record().Reason.Code)
		}
	}
}
