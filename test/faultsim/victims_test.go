package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/testenv"
	"github.com/sluice-project/sluice/workload"
)

// wantStops checks how often some jobs have been preempted in all.
func (s served) wantStops(when string, want int, jobs ...workload.JobID) {
	s.t.Helper()
	got := 0
	for _, id := range jobs {
		for _, a := range s.state.Jobs.At(id).Attempts {
			got += valueIf(a.Preempted, 1, 0)
		}
	}
	if got != want {
		s.t.Errorf("%s: got %d stops of the jobs %v, want %d", when, got, jobs, want)
	}
}

// Three jobs at the service's bid fill the node. Job 3 never saves; see proc.saving.
func TestAGrowingServiceCostsEqualJobsTheLeastWork(t *testing.T) {
	testenv.LongOnly(t, "plays more than an hour")
	s := newServed(t, 1, 4)
	s.chat.max, s.chat.revision = 4, 0
	s.apply("serve")
	first, unsaved, last := s.submitEndless(1, 3e6), s.submitEndless(1, 3e6), s.submitEndless(1, 3e6)
	s.playFor(5 * time.Minute)

	s.chat.demand = 2
	s.playFor(2 * time.Minute)
	s.wantServing(2)
	s.wantStops("for the second replica", 0, unsaved)
	s.playFor(80 * time.Minute)
	s.wantStops("while the victim waits", 1, first, last)

	s.chat.demand = 4
	s.playFor(3 * time.Minute)
	s.wantStops("for an extra replica", 0, unsaved)
	s.wantServing(3)

	s.chat.min, s.chat.revision = 4, 0
	s.apply("serve")
	s.playFor(2 * time.Minute)
	s.wantServing(4)
}

func TestNoGapBesideAServiceStopsAnEqualJob(t *testing.T) {
	for _, gap := range []int{1, 3} {
		s := newServed(t, 11-gap, 12)
		small := s.submitEndless(1, 3e6)
		s.playFor(time.Minute)
		s.submitEndless(1+gap, 3e6)
		s.playFor(2 * time.Minute)
		s.wantStops("for a wider job", 0, small)
	}
}

func TestAHighBidStartsNoTurnsAmongEqualJobs(t *testing.T) {
	s := served{scenario: newScenario(t, 1)}
	s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated().times(4)...)
	s.start()
	s.playFor(time.Minute)
	var cheap []workload.JobID
	for range 8 {
		cheap = append(cheap, s.submitEndless(1, 1e6))
	}
	s.playFor(21 * time.Minute)
	s.submitEndless(1, 100e6)
	s.playFor(15 * time.Minute)
	s.wantStops("for one GPU", 1, cheap...)
}
