package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// Each test here joins two features that work alone.

func TestAWaitingJobNamesTheRuleThatHoldsItBack(t *testing.T) {
	for document, want := range map[string]workload.Code{
		"{kind: Target, name: t, use: training, measure: devices, of: owned, max: 25%}": workload.CodeTarget,
		"{kind: Target, name: t, use: mining, measure: devices, of: owned, min: 75%}":   workload.CodeTarget,
		"{kind: Site, name: north, zone: UTC, tariff: flat, power: {cap: 600W}}":        workload.CodeCap,
	} {
		s := newScenario(t, 1)
		s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated().times(4)...)
		s.write(document)
		s.start()
		for range 2 {
			s.playFor(15 * time.Minute)
			s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, payingBid)}})
		}
		s.playFor(time.Minute)
		if got := s.state.Jobs.At(2).Reason; got.Code != want {
			t.Errorf("under %s: got %s: %s; want %s", document, got.Code, got.Sentence("USD"), want)
		}
	}
}

func TestAnElasticJobGoesOnWithoutTheNodeThatFailedIt(t *testing.T) {
	s := newScenario(t, 1)
	north := s.north("cap: 1MW")
	good, bad := s.addNode("n1", north, "", g1.simulated().times(2)...), s.addNode("n2", north, "", g1.simulated().times(2)...)
	s.start()
	s.playFor(time.Minute)
	spec := trainingJob(2, payingBid)
	spec.Gang.Elastic = &workload.Elastic{Min: 1, Max: 4, Step: 1}
	s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
	s.playFor(time.Minute)
	if !good.machines[0].trains() || !bad.machines[0].trains() {
		t.Fatalf("got %+v, want an attempt on both nodes", s.state.Jobs.At(1).Attempts)
	}
	bad.machines[0].proc.end(1, reconcile.CauseSelf)
	s.playFor(2 * time.Minute)
	if j := s.state.Jobs.At(1); !good.machines[0].trains() || len(j.Attempts) != 2 {
		t.Errorf("got %d attempts and %q, want a second one on n1", len(j.Attempts), j.Reason.Sentence("USD"))
	}
}

// The first node alone is below the cap, so its first plan has no share of it.
func TestNodesKeepACallWithoutALeader(t *testing.T) {
	s := newScenario(t, 1)
	north := s.north("cap: 1MW")
	s.write(`{kind: Calendar, name: call, site: north, reduce: {to: 900W}, window: {hours: "12:30-13:00"}}`)
	s.addNode("n1", north, "", g1.simulated().times(4)...)
	s.start()
	s.playUntil(time.Minute)
	s.addNode("n2", north, "", g1.simulated().times(4)...)
	s.playUntil(2 * time.Minute)
	s.lose()
	s.playUntil(31 * time.Minute)
	if got := s.drawOf(north, ""); got > 900 || s.miners() == 0 {
		t.Errorf("got %.0f W and %d miners, want some miners within 900 W", got, s.miners())
	}
}

func TestACallStopsAJobOnADrainingNode(t *testing.T) {
	s := newScenario(t, 1)
	north := s.north("cap: 1MW")
	s.write(`{kind: Calendar, name: call, site: north, reduce: {to: 400W}, window: {hours: "12:05-13:00"}}`)
	s.addNode("n1", north, "", g1.simulated().times(2)...)
	s.start()
	s.playFor(time.Minute)
	for _, bid := range []workload.Rate{2 * payingBid, payingBid} {
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, bid)}})
	}
	s.playFor(time.Minute)
	s.do(state.Command{Drain: &state.NodesDrained{Nodes: []workload.NodeID{"n1"}, Reason: "fans"}})
	s.wantFirstAttemptAfter(3 * time.Minute)
	if got := s.drawOf(north, ""); got > 400 {
		t.Errorf("as the call begins: got %.0f W, want at most 400", got)
	}
}

func TestAGangTakesGPUsOnWhichAPoolFails(t *testing.T) {
	s := newScenario(t, 1)
	north := s.north("cap: 1MW")
	s.addNode("n1", north, "", g1.simulated().times(2)...)
	offline := s.addNode("n2", north, "", g1.simulated().times(2)...).machines
	offline[0].offline, offline[1].offline = true, true
	s.start()
	s.playFor(5 * time.Minute)
	if got := offline[0].record().Avoids; len(got) == 0 {
		t.Fatal("got no avoided pool on n2, want some")
	}
	s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(4, payingBid)}})
	s.wantFirstAttemptAfter(10 * time.Minute)
}

func TestAGuaranteeOutranksADemandCharge(t *testing.T) {
	s := newScenario(t, 1)
	s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated().times(4)...)
	s.write(`{kind: Tariff, name: flat, currency: USD, bands: [{price: 0.04 USD/kWh}], charges: [{price: 100 USD/kW}]}
---
{kind: Tenant, name: default, guarantee: 1 GPU}`)
	s.start()
	s.playFor(time.Minute)
	s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, 2_000)}})
	s.wantFirstAttemptAfter(2 * time.Minute)
}

// The job needs one GPU, but the power of two miners.
func TestAJobNamesTheFloorWhosePowerItWouldTake(t *testing.T) {
	s := newScenario(t, 1)
	s.addNode("n1", s.north("cap: 1100W"), "", g2.simulated().times(3)...)
	s.write("{kind: Target, name: t, use: coin/KAS, measure: power, min: 600W}")
	s.start()
	s.playFor(15 * time.Minute)
	s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, payingBid)}})
	s.playFor(time.Minute)
	if got := s.state.Jobs.At(1).Reason; got.Code != workload.CodeTarget {
		t.Errorf("got %s: %s; want %s", got.Code, got.Sentence("USD"), workload.CodeTarget)
	}
}

func TestAnElasticJobThatIsOutbidRunsOnWithinItsGuarantee(t *testing.T) {
	t.Run("a rival that fits beside the guarantee", func(t *testing.T) { outbidElasticJob(t, 2, 2, 2) })
	t.Run("a rival that the guarantee would stop at once", func(t *testing.T) { outbidElasticJob(t, 4, 1, 4) })
}

func outbidElasticJob(t *testing.T, rivalGPUs, wantAttempt, wantGPUs int) {
	s := newScenario(t, 1)
	s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated().times(4)...)
	s.write("{kind: Tenant, name: lab, guarantee: 2 GPU, borrow: 2 GPU}\n---\n{kind: Tenant, name: default}")
	s.start()
	s.playFor(time.Minute)
	elastic := trainingJob(1, payingBid/2)
	elastic.Tenant, elastic.Gang.Elastic = "lab", &workload.Elastic{Min: 1, Max: 4, Step: 1}
	for _, spec := range []workload.Spec{elastic, trainingJob(rivalGPUs, 2*payingBid)} {
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
		s.playFor(10 * time.Minute)
	}
	j := s.state.Jobs.At(1)
	if a, _ := j.Current(); a.Number != wantAttempt || a.Phase != workload.Running || len(a.Devices) != wantGPUs {
		t.Errorf("got attempt %d %s on %v, want attempt %d running on %d GPUs", a.Number, a.Phase, a.Devices, wantAttempt, wantGPUs)
	}
}

// The floor leaves two GPUs to three jobs, and each job pays more on a fast GPU.
func TestAMonthlyFloorLetsNoJobStartThatItMustStop(t *testing.T) {
	s := newScenario(t, 1)
	north := s.north("cap: 1MW")
	s.addNode("n1", north, "", g1.simulated().times(4)...)
	s.addNode("n2", north, "", g2.simulated().times(2)...)
	s.write("{kind: Target, name: t, use: coin/KAS, measure: devices, of: owned, min: 60%, per: month}")
	s.start()
	s.playFor(time.Minute)
	for range 3 {
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, payingBid)}})
		s.playFor(time.Minute)
	}
	s.do(state.Command{Steer: &state.JobSteered{Job: 1, Requeue: true}})
	s.playFor(20 * time.Minute)
	for _, id := range s.state.JobIDs() {
		if got := len(s.state.Jobs.At(id).Attempts); got > 2 {
			t.Errorf("job %d: got %d attempts, want at most 2", id, got)
		}
	}
}

// The bid beats what the weak card mines, but not what its model does.
func TestACheapJobKeepsAWeakCard(t *testing.T) {
	s := playUntilItStands(t, true, func(s scenario, north *site) {
		s.addNode("n1", north, "", g1.times(4)...).machines[3].weak = true
		s.playFor(20 * time.Minute)
		s.addEndless(workload.DefaultTenant, 1, 25_000)
	})
	s.wantFirstAttemptAfter(time.Minute)
}

func (s scenario) wantFirstAttemptAfter(d time.Duration) {
	s.t.Helper()
	s.playFor(d)
	j := s.state.Jobs.At(1)
	if a, _ := j.Current(); a.Number != 1 || a.Phase != workload.Running {
		s.t.Errorf("got attempt %d %s and %q, want the first one running", a.Number, a.Phase, j.Reason.Sentence("USD"))
	}
}
