package faultsim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// newFilled returns a judged hall with the filled nodes n1 and n2, of four GPUs each. Sluice has the two of n3.
func newFilled(t *testing.T, seed uint64, capWatts int64) (scenario, *ownersBill) {
	s, bill := newScenario(t, seed), &ownersBill{price: 2}
	north, gpu := s.north(fmt.Sprintf("cap: %dW", capWatts)), g1
	gpu.precise = true
	s.addNode("n1", north, "", gpu.times(4)...).fill()
	s.addNode("n2", north, "", gpu.times(4)...).fill()
	s.addNode("n3", north, "", gpu.times(2)...)
	s.addLimit(capLimit, capWatts)
	s.write("{kind: Tenant, name: slurm, transferPrice: 2 USD/GPU-h}")
	s.write(realMiners)
	s.write("{kind: Cluster, name: default, currency: USD, minDwell: 1m}")
	s.write(aiTarget + "max: 100%")
	s.start()
	s.playFor(time.Minute)
	s.judgeThroughout()
	s.every(countEvery, func() bool {
		bill.count(s.world)
		return true
	})
	return s, bill
}

// TestFilling draws the owner's work, its cordons and silences, and Sluice's outages.
func TestFilling(t *testing.T) {
	for seed := range uint64(valueIf(testing.Short(), 3, 12)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, bill := newFilled(t, seed, []int64{10_000, 2000, 1200}[seed%3])
			w := s.world
			w.unrest = 20 * time.Minute
			for _, m := range w.machines()[:8] {
				for from := w.between(time.Minute, 8*time.Minute); from < w.unrest; from += w.between(9*time.Minute, 15*time.Minute) {
					watts := oneOf(w, 200.0, 260, 300)
					s.during(span{from, from + w.between(3*time.Minute, 8*time.Minute)}, func() { m.allocated = watts }, func() { m.allocated = 0 })
				}
			}
			for from := 3 * time.Minute; from < w.unrest; from += 5 * time.Minute {
				s.drawOutage(pick(w, w.nodes[:2]), span{from, from + w.between(30*time.Second, 4*time.Minute)})
			}
			for range valueIf(seed%3 == 0, 3, 0) { // The third finds room only on a filled node.
				s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, payingBid)}})
			}
			s.playUntil(31 * time.Minute)
			bill.check(w)
			s.check()
		})
	}
}

func (s scenario) drawOutage(n *node, part span) {
	switch s.rng.IntN(5) {
	case 0:
		s.set(&n.owner.cordoned, part)
	case 1:
		s.set(&n.owner.unreadable, part)
	case 2:
		s.during(part, n.kill, n.begin)
	case 3:
		s.during(part, s.lose, s.replace)
	case 4:
		s.after(part.from-s.now, func() { n.isolate(part.until - part.from) })
	}
}

// The cap has room for six miners beside the idle n2, but for fewer if its GPUs count at their limits.
func TestADrainedNodeMayGoAndReturn(t *testing.T) {
	for seed := range uint64(valueIf(testing.Short(), 2, 8)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s, _ := newFilled(t, seed, 2000)
			n := s.nodes[1]
			n.machines[0].allocated = valueIf(seed%2 == 0, 200.0, 0)
			s.playFor(time.Minute)
			n.owner.cordoned, n.machines[0].allocated = true, 0
			for !s.state.Vacated(s.state.Nodes.Ref(n.id)) && s.now < 5*time.Minute {
				s.playFor(50 * time.Millisecond)
			}
			s.playFor(valueIf(seed%2 == 0, s.between(time.Second, time.Minute), 0)) // The others die before their miners are parked.
			away := valueIf(seed%4 < 2, 10*time.Minute, 65*time.Minute)
			n.switchOff(away)
			s.playFor(away - time.Second)
			expect.Equal(t, "miners while n2 is away", s.miners(), 6)
			s.playFor(3 * time.Minute)
			expect.Equal(t, "the state of n2 after its return", s.state.Nodes.At(n.id).State(), "ready")
			expect.Equal(t, "its GPUs", len(s.state.Nodes.At(n.id).Devices), 4)
			s.check()
		})
	}
}

// A node is not vacated while work has one of its GPUs, or once it takes work again.
func TestOnlyAnEmptyCordonedNodeMayGo(t *testing.T) {
	for name, prepare := range map[string]func(*node){
		"work is left": func(n *node) { n.machines[0].allocated = 200 },
		"uncordoned":   func(n *node) { n.owner.cordoned = false },
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := newFilled(t, 1, 2000)
			n := s.nodes[1]
			n.owner.cordoned = true
			s.playFor(time.Minute)
			prepare(n)
			s.playFor(time.Minute)
			n.kill()
			s.playFor(3 * time.Minute) // The judges ask for an incident, and for the cap.
			expect.Equal(t, "departed", s.state.Departed(s.state.Nodes.Ref(n.id)), false)
		})
	}
}

// The judge of caps sees each case.
func TestMinersMakeRoomForWorkThatNoLeaderSees(t *testing.T) {
	for name, hide := range map[string]func(scenario){
		"no leader":  func(s scenario) { s.lose() },
		"no agent":   func(s scenario) { s.nodes[0].kill() },
		"no reading": func(s scenario) { s.nodes[0].machines[0].unheard, s.nodes[0].machines[1].unheard = true, true },
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := newFilled(t, 1, 1600)
			for _, watts := range []float64{50, 300} {
				for _, m := range s.nodes[0].machines {
					m.allocated = watts
				}
				s.playFor(3 * time.Minute)
				hide(s)
			}
		})
	}
}

func TestOneSmallJobLeavesTheOtherGPUsMining(t *testing.T) {
	s, _ := newFilled(t, 1, 10_000)
	s.nodes[0].machines[0].allocated = 200
	s.playFor(time.Minute)
	expect.Equal(t, "miners", s.miners(), 9)
	e := orFatal(s.leader.operator.ExplainGpu(asAdmin, &sluicev1.ExplainGpuRequest{Id: "n1/0"}))(t)
	g := e.Gpu
	expect.Equal(t, "use, job, user and trouble", []string{g.Use, g.Job, g.Foreign, g.Trouble}, []string{"training", "", "job 0", ""})
	expect.Equal(t, "the verdict", e.Verdict, "n1/0 works for slurm and nets 1.99 USD/h. Its node belongs to slurm, and miners stay away: job 0.")

	expect.Equal(t, "a wide job", fmt.Sprint(s.state.CheckGang(trainingJob(4, payingBid))),
		"gang.gpus: the job needs 4 GPUs at once, the fleet has 2 that fit (of 2); 8 more belong to Kubernetes or Slurm, and Sluice only mines there")
	reboot := &state.NodesDrained{Nodes: []workload.NodeID{"n3", "n1"}, DrainTerms: state.DrainTerms{Reboot: true, Force: true}}
	expect.Equal(t, "a reboot", s.state.Apply(s.state.Index+1, state.Command{Drain: reboot}).Error,
		"node n1 belongs to slurm, so Sluice neither updates nor reboots it")
}

func TestAJobLeavesANodeThatBecomesFilled(t *testing.T) {
	s := newScenario(t, 1)
	n := s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated().times(2)...)
	s.start()
	s.playFor(time.Minute)
	s.do(state.Command{Submit: &state.JobSubmitted{Spec: trainingJob(1, payingBid)}})
	s.playFor(time.Minute)
	n.kill()
	n.fill()
	n.begin()
	s.playFor(2 * time.Minute)
	expect.Equal(t, "miners", s.miners(), 2)
	expect.Equal(t, "the reason", s.state.Jobs.At(1).Reason.Sentence("USD"), "The GPUs that fit it belong to slurm, and Sluice only mines there.")
}

func TestALoanOutlastsTheFaultOfOneGPU(t *testing.T) {
	s, guest := newLent(t, 2, 2)
	s.playFor(time.Minute)
	loans := s.serving(guest)
	for _, h := range []workload.Health{workload.InQuarantine, workload.OnProbation, workload.Failing, workload.Healthy} {
		s.health(s.nodes[0], h)
		s.playFor(time.Minute)
		if got := s.serving(guest); len(got) != 2 || !slices.Equal(got, loans) {
			t.Fatalf("a GPU is %s: got %d loans, want the same two as before", h, len(got))
		}
	}
}
