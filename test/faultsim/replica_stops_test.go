package faultsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// submitGuaranteed submits a job for one node. Its bid is low, but its tenant's guarantee lets it stop replicas.
func (s served) submitGuaranteed(gpus int) workload.JobID {
	s.declare("{kind: Tenant, name: lab, guarantee: %d GPU}", gpus)
	s.playFor(10 * time.Second)
	spec := trainingJob(gpus, bids[0])
	spec.Name, spec.Tenant, spec.Gang.PerNode = endlessPrefix+"job", "lab", gpus
	return s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}}).Job
}

func TestAGuaranteedJobWaitsForTheSuccessorsOfReplicas(t *testing.T) {
	s := servedOnN1(t, 2)
	job := s.submitGuaranteed(8)
	s.keepServing(2, 2*time.Minute)
	expect.Equal(t, "the job", s.state.Jobs.At(job).Phase, workload.Active)
}

// growingOntoN2 returns a scenario in which one replica serves on n1, while two new ones fill n2 and still load.
func growingOntoN2(t *testing.T) served {
	s := servedOnN1(t, 1)
	s.chat.demand = 3
	s.playUntilTrue("two replicas on n2", func() bool { return s.nodes[1].machines[0].trains() && s.nodes[1].machines[1].trains() })
	return s
}

// stallLoadingOnN2 keeps the replicas on n2 from getting ready for a while.
func (s served) stallLoadingOnN2(d time.Duration) {
	end := s.now + d
	s.every(time.Second, func() bool {
		for _, m := range s.nodes[1].machines {
			if m.trains() {
				m.proc.hung = valueIf(s.now < end, m.proc.began, 0)
			}
		}
		return s.now < end
	})
}

func TestAnOutbidReplicaServesUntilTheOthersHaveLoaded(t *testing.T) {
	for _, loading := range []time.Duration{loadingTime, 3 * state.SuccessorTimeout} {
		t.Run(loading.String(), func(t *testing.T) {
			s := growingOntoN2(t)
			s.stallLoadingOnN2(loading)
			job := s.submitEndless(8, 9e6)
			s.keepServing(1, loading+time.Minute)
			s.wantServing(2)
			expect.Equal(t, "the job", s.state.Jobs.At(job).Phase, workload.Active)
		})
	}
}

func TestAnOutbidReplicaAwaitsTheOthersForOneStartTimeoutAtMost(t *testing.T) {
	s := growingOntoN2(t)
	s.stallLoadingOnN2(time.Hour)
	job := s.submitEndless(8, 9e6)
	s.playFor(state.SuccessorTimeout + workload.DefaultStartTimeout + 10*time.Second)
	expect.Equal(t, "the job", s.state.Jobs.At(job).Phase, workload.Active)
}

func TestGPUsThatBackOffAreNoRoomForASuccessor(t *testing.T) {
	s := newServed(t, 1, 2)
	other := s.addNode("n2", s.sites[0], "", g1.simulated())
	other.broken = true
	s.playFor(2 * time.Minute)
	s.playUntilTrue("a long back-off", func() bool { return other.machines[0].record().NotBefore > s.wall().Add(time.Minute) })
	other.broken = false
	job := s.submitGuaranteed(2)
	s.playFor(20 * time.Second)
	expect.Equal(t, "the job", s.state.Jobs.At(job).Phase, workload.Active)
	s.playFor(4 * time.Minute)
	s.wantServing(1)
}

// The job and the replica together draw 960 W with the three idle GPUs.
func TestAGuaranteedJobStopsAReplicaOnlyIfTheCapCannotSupplyBoth(t *testing.T) {
	for watts, replicas := range map[int64]int{900: 0, 1000: 1} {
		t.Run(fmt.Sprint(watts), func(t *testing.T) {
			s := newServed(t, 1, 3, 3)
			s.write("{kind: Calendar, name: ban, site: north, forbids: [mine]}")
			s.setPower(fmt.Sprintf("cap: %dW", watts))
			s.addLimit(capLimit, watts)
			job := s.submitGuaranteed(2)
			s.keepServing(replicas, time.Minute)
			s.wantServing(replicas)
			expect.Equal(t, "the job", s.state.Jobs.At(job).Phase, workload.Active)
		})
	}
}

// The job's bid outranks a spare replica, but not a needed one.
func TestAPlanStopsNoReplicaThatGotWorkDuringItsRound(t *testing.T) {
	s := newServed(t, 1, 2)
	s.chat.demand = 2
	s.playFor(2 * time.Minute)
	s.wantServing(2)
	s.chat.demand = 0
	var spare workload.JobID
	s.playUntilTrue("a spare replica", func() bool {
		for _, j := range s.jobsWhere(func(j *state.Job) bool { return j.Standing.Spare }) {
			spare = j.ID
		}
		return spare != 0
	})
	s.chat.demand = 2
	s.log.last = s.now + 10*time.Second // A slow disk holds up the new standing, so the round does not see it.
	s.playFor(7 * time.Second)
	job := s.submitEndless(1, 2e6)
	s.playUntilTrue("a round that stops it", func() bool { return s.leader.lastRound.Stops(spare) })
	s.keepServing(2, time.Minute)
	expect.Equal(t, "the job", s.state.Jobs.At(job).Phase, workload.Queued)
}
