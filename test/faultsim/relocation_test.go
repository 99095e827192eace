package faultsim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/config"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/scheduler/report/incident"
	"github.com/sluice-project/sluice/workload"
)

// servedOnN1 returns a scenario whose replicas all run on n1 with eight GPUs, beside an empty n2 with two.
func servedOnN1(t *testing.T, replicas int) served {
	s := newServed(t, replicas, 8, 2)
	s.order("off", &config.Override{Use: config.OverridePark, Scope: &config.Scope{Node: "n2"}, Reason: "a test"})
	s.playFor(2 * time.Minute)
	s.order("off", nil)
	s.keepServing(replicas, time.Minute)
	return s
}

func (s served) submitEndless(gpus int, bid workload.Rate) workload.JobID {
	spec, id := trainingJob(gpus, bid), s.state.NextJob
	spec.Name, spec.Gang.PerNode = endlessPrefix+"job", gpus
	s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
	return id
}

func TestReplicasLeaveANodeToAJobWithoutAGap(t *testing.T) {
	const guarantee = "{kind: Tenant, name: default, guarantee: 2 GPU, borrow: 16 GPU}"
	for _, c := range []struct {
		replicas int
		bid      workload.Rate
		policy   string
		filled   bool // A cheap job has n2.
	}{{1, 1e6, "", false}, {2, 3e6, "", false}, {1, 9e6, "", false}, {2, 9e6, "", true}, {2, 1e6, guarantee, false}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			s := servedOnN1(t, c.replicas)
			if c.policy != "" {
				s.declare("%s", c.policy)
			}
			if c.filled {
				s.submitEndless(2, 1e6)
			}
			s.playFor(time.Minute)
			job := s.submitEndless(8, c.bid)
			s.keepServing(c.replicas, 2*time.Minute)
			s.wantServing(c.replicas)
			if got := s.state.Jobs.At(job); got.Phase != workload.Active {
				t.Errorf("got the job %s with %v, want it active", got.Phase, got.Reason)
			}
		})
	}
}

func TestAFirstLoadThatHangsRaisesAnIncident(t *testing.T) {
	s := newServed(t, 1, 2)
	s.chat.min, s.chat.revision = 2, 0
	s.apply("serve")
	s.playFor(loadingTime - 2*time.Second)
	for _, p := range s.nodes[0].procs {
		if p.service() != nil && !slices.Contains(s.serving(s.chat), p) {
			p.hung = s.now
		}
	}
	s.playFor(workload.DefaultStartTimeout - time.Minute)
	s.wantIncident(incident.ServiceDown, false)
	s.playFor(50 * time.Second)
	s.wantIncident(incident.ServiceDown, true)
}

func TestAFirstReplicaWithoutGPUsRaisesAnIncident(t *testing.T) {
	s := newServed(t, 1, 1)
	s.chat.min, s.chat.revision = 2, 0
	s.apply("serve")
	s.playFor(time.Minute)
	s.wantIncident(incident.ServiceDown, true)
}

func TestAnUpdateLendsNoEmptyNodeBesideABusyLoan(t *testing.T) {
	s, guest := newLent(t, 1, 2)
	s.playFor(time.Minute)
	busy := s.serving(guest)[0].n.id
	svc, _ := s.recordOf(guest)
	svc.Spec.Job.Checkpoint.Grace += time.Second
	s.do(state.Command{Actor: "ann", Service: &state.ServiceApplied{Spec: svc.Spec, Over: svc.Applied}})
	for range 12 {
		s.playFor(10 * time.Second)
		s.wantLent(guest, busy)
	}
}

// A successor preempts the gang on n2. The replica there must not move again, now that n1 is free.
func TestAJobTakesTheNodeThatAReplicaHasLeftForIt(t *testing.T) {
	s := served{newScenario(t, 1), &service{name: "chat", gpus: 1, memory: 40, min: 2, max: 2, demand: 1}}
	s.requests = newRequestDraw(1)
	s.write(realMiners)
	s.write("{kind: Cluster, name: default, currency: USD, minDwell: 2m, maxGrace: 10s}")
	s.write("{kind: Tenant, name: lab, guarantee: 1 GPU}")
	north := s.north("cap: 1MW")
	s.addNode("n1", north, "", g3).capacity = usualCapacity
	s.addNode("n2", north, "", g1.times(2)...).capacity = usualCapacity
	s.addNode("n3", north, "", g3).capacity = usualCapacity
	s.services = append(s.services, s.chat)
	s.start()
	s.playFor(time.Minute)
	s.apply("serve")
	s.playFor(5 * time.Minute)
	s.submitEndless(2, 40_000)
	spec := endlessJobOf("lab", 1, 2000) // It arrives before the same round.
	spec.Run.Memory.Amount = 54 << 30
	s.submit(spec)
	s.playFor(10 * time.Minute)
	if gpus, jobs := s.gpusOf("lab"), s.state.NextJob-1; gpus != 1 || jobs != 5 {
		t.Errorf("got %d GPUs for the guaranteed job and %d jobs, want 1 and 5 with one successor", gpus, jobs)
	}
}
