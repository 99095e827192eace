package faultsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/proto/sluicev1"
	"github.com/sluice-project/sluice/scheduler/api"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestOwnWorkOutlastsAPriceSpikeAndGivesItsGPUsBack(t *testing.T) {
	s := quietHall(t, 1)
	id := s.submitSaver(8, 0, 3*time.Hour)
	for _, price := range []string{"0.05", "9", "0.05"} {
		s.declare("{kind: Tariff, name: flat, currency: USD, bands: [{price: %s USD/kWh}]}", price)
		s.leapFor(40 * time.Minute)
		expect.Equal(t, "phase at "+price, s.state.Jobs.Ref(id).Phase, workload.Active)
	}
	s.leapFor(2 * time.Hour)
	expect.Equal(t, "attempts", len(s.state.Jobs.Ref(id).Attempts), 1)
	expect.Equal(t, "use afterwards", s.state.Devices.At("n1/0").Assigned.Kind, workload.Mining)
}

func TestARunningJobKeepsItsBid(t *testing.T) {
	s := quietHall(t, 1)
	running, queued := s.submitSaver(8, 2e6, 0), s.submitSaver(8, 1e6, 0)
	s.leapFor(dayStep)
	for _, id := range []workload.JobID{running, queued} {
		call(s.world, api.Operator.UpdateJob, &sluicev1.UpdateJobRequest{Id: id.String(), BidMicroPerHour: new(int64(0))})
		s.leapFor(dayStep)
	}
	expect.Equal(t, "the running job's bid", s.state.Jobs.Ref(running).Spec.Value.Bid, 2e6)
	expect.Equal(t, "the queued job's bid", s.state.Jobs.Ref(queued).Spec.Value.Bid, 0)
}

func TestAShortJobPassesASweepOnEachOfItsDays(t *testing.T) {
	for _, bid := range []workload.Rate{0, 2e6} {
		t.Run(fmt.Sprint(bid), func(t *testing.T) {
			s := quietHall(t, 1)
			for range 50 {
				s.submitSaver(4, bid, 3*time.Hour)
			}
			for _, pause := range []time.Duration{12 * time.Hour, 14 * time.Hour, 20 * time.Hour} {
				s.leapFor(pause)
				id := s.submitSaver(4, bid, time.Minute)
				s.leapFor(4 * time.Hour)
				if j := s.state.Jobs.Ref(id); j.Started == 0 {
					t.Errorf("after %s: got a job that waits (%s), want it to follow the sweep's running jobs", s.now, j.Reason.Code)
				}
			}
		})
	}
}
