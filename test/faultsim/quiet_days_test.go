package faultsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// quietHall has two nodes of four GPUs and a flat price.
func quietHall(t *testing.T, seed uint64, documents ...string) scenario {
	s := newScenario(t, seed)
	s.leaping, s.only, s.o.Quiet = true, []string{"prices", "ramps", "target costs"}, len(documents) == 0
	north := s.north("cap: 1MW")
	s.addNode("n1", north, "", g1.simulated().times(4)...)
	s.addNode("n2", north, "", g1.simulated().times(4)...)
	for _, text := range documents {
		s.write(text)
	}
	s.start()
	s.leap(s.wall().Add(time.Minute))
	return s
}

// submitSaver submits a job that runs to its time limit, and whose stop costs next to nothing.
func (s scenario) submitSaver(gpus int, bid workload.Rate, limit time.Duration) workload.JobID {
	spec, id := trainingJob(gpus, bid), s.state.NextJob
	spec.Name, spec.Limits.Time, spec.Checkpoint.Every = endlessPrefix+"job", limit, time.Minute
	s.do(state.Command{Actor: "ann", Submit: &state.JobSubmitted{Spec: spec}})
	return id
}

func (s scenario) leapFor(d time.Duration) {
	for end := s.wall().Add(d); s.wall() < end && s.failed == nil; {
		s.leap(s.wall().Add(dayStep))
	}
	s.check()
}

// Only a higher bid may stop a job, also once the whole queue has its turn.
func TestTwoQuietDaysWithAFullQueue(t *testing.T) {
	for seed := range uint64(testenv.Size(2, 20)) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := quietHall(t, seed)
			bids := []workload.Rate{1e6, 2e6, 3e6}[:1+2*(seed%2)]
			for range 40 {
				s.submitSaver(oneOf(s.world, 1, 1, 2, 3, 4), pick(s.world, bids), oneOf(s.world, time.Hour, 5*time.Hour, 30*time.Hour))
			}
			s.leapFor(48 * time.Hour)
			phases := map[workload.Phase]int{}
			for _, j := range s.state.Jobs.Refs() {
				phases[j.Phase]++
			}
			if phases[workload.Queued] == 0 || phases[workload.Active] == 0 || len(s.state.Finished) == 0 {
				t.Errorf("got the jobs %v, want some that wait, run and have ended", phases)
			}
		})
	}
}

func TestShortJobsGoFirstUntilALongOneHasItsTurn(t *testing.T) {
	s := quietHall(t, 1)
	long := s.submitSaver(8, 1e6, 100*time.Hour)
	for range 20 {
		s.submitSaver(8, 1e6, 2*time.Hour)
	}
	s.leapFor(28 * time.Hour)
	j := s.state.Jobs.Ref(long)
	if got := j.Started.Sub(j.Submitted); got < 24*time.Hour || got > 27*time.Hour {
		t.Errorf("got a wait of %s, want a day and at most one short job", got)
	}
}

func TestOnlyAUsedUpAllowanceStopsAJob(t *testing.T) {
	s := quietHall(t, 1, "{kind: Target, name: half, use: training, measure: devices, max: 50%, per: day}")
	s.leapFor(time.Hour)
	id := s.submitSaver(6, 1e6, 0)
	s.leapFor(48 * time.Hour)
	a := s.state.Jobs.Ref(id).Attempts[0]
	end := a.Ended.Time().In(s.state.Policy.Zone())
	if a.StopCause() != state.StopLimit || end.Hour() < 15 || end.Hour() > 16 {
		t.Errorf("got a stop for %q at %s, want one for the limit of 96 GPU-hours at about 16:00", a.StopCause(), end)
	}
}

// A g1 grosses 0.025 USD an hour at 200 W.
func TestADwellEndsOnceItLosesMoreThanARestart(t *testing.T) {
	for price, want := range map[string]workload.UseKind{"0.145": workload.Mining, "0.9": workload.Parked} {
		s := quietHall(t, 1, "{kind: Cluster, name: default, currency: USD, minDwell: 10m}")
		s.declare("{kind: Tariff, name: flat, currency: USD, bands: [{price: %s USD/kWh}]}", price)
		for range 2 {
			s.leap(s.wall().Add(time.Minute))
		}
		expect.Equal(t, "use at "+price, s.state.Devices.At("n1/0").Assigned.Kind, want)
	}
}

func TestAShortJobCannotRepayHoursOfLostWork(t *testing.T) {
	for limit, want := range map[time.Duration]bool{3 * time.Minute: false, 2 * time.Hour: true} {
		s := quietHall(t, 1)
		id := served{scenario: s}.submitEndless(1, 2e6)
		s.leapFor(4 * time.Hour)
		s.submitSaver(8, 3e6, limit)
		s.leapFor(dayStep)
		expect.Equal(t, "a stop for "+limit.String(), s.state.Jobs.Ref(id).Attempts[0].Preempted, want)
	}
}

// The tenant lab asks for the whole hall again as soon as the other job has resumed.
func TestATargetStopsAJobEverMoreSeldom(t *testing.T) {
	s := quietHall(t, 1, "{kind: Tenant, name: lab}", "{kind: Target, name: lab, use: tenant/lab, measure: devices, min: 8 GPUs}")
	id, visit := s.submitSaver(8, 2e6, 0), trainingJob(8, 1e6)
	visit.Name, visit.Tenant, visit.Limits.Time = endlessPrefix+"visit", "lab", time.Minute
	for range 3 * 24 {
		s.leapFor(dayStep)
		if s.state.Jobs.Ref(id).Phase == workload.Active && len(s.state.Finished) == s.state.Jobs.Len()-1 {
			s.do(state.Command{Submit: &state.JobSubmitted{Spec: visit}})
		}
	}
	expect.Equal(t, "attempts in a day, after runs of 0, 1, 2, 4 and 8 hours", len(s.state.Jobs.Ref(id).Attempts), 6)
}

func TestAnExtensionLetsNoJobKeepWhatAShortLimitWon(t *testing.T) {
	s := quietHall(t, 1)
	honest, short := s.submitSaver(8, 1e6, 8*time.Hour), s.submitSaver(8, 1e6, time.Hour)
	s.leapFor(dayStep)
	call(s.world, api.Operator.UpdateJob, &sluicev1.UpdateJobRequest{Id: short.String(), TimeMs: new((72 * time.Hour).Milliseconds())})
	s.leapFor(2 * time.Hour)
	expect.Equal(t, "the honest job", s.state.Jobs.Ref(honest).Phase, workload.Active)
}
