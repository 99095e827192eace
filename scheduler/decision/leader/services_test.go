package leader

import (
	"errors"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

// guestReports has a guest's demand, and no report of any replica. A negative demand is unknown.
type guestReports int64

func (guestReports) Replica(workload.AttemptID) (workload.ReplicaStatus, bool) {
	return workload.ReplicaStatus{}, false
}

func (g guestReports) GuestDemand(workload.ServiceSpec) (GuestNeeds, error) {
	if g < 0 {
		return GuestNeeds{}, errors.New("the guest is silent")
	}
	return GuestNeeds{GPUs: int64(g)}, nil
}

func TestReplicasFollowAGuest(t *testing.T) {
	s := state.New()
	apply := func(c state.Command) {
		t.Helper()
		if err := s.Apply(s.Index+1, c).Err(); err != nil {
			t.Fatal(err)
		}
	}
	spec := workload.ServiceSpec{Job: workload.Spec{Name: "pods", Gang: workload.Gang{GPUs: 8}}, Replicas: workload.Scaling{Max: 3}, Lend: &workload.Lend{To: workload.GuestSlurm}}
	apply(state.Command{Service: &state.ServiceApplied{Spec: spec}})

	var rules Services
	look := func(at time.Duration, gpus guestReports, want int, why workload.Code) {
		t.Helper()
		for _, c := range rules.Due(s.View(), gpus, Now{Steady: at}) {
			apply(c)
		}
		svc := s.Services[spec.ID()]
		if got, last := len(s.Replicas(svc)), svc.Changes[len(svc.Changes)-1].Reason.Code; got != want || last != why {
			t.Fatalf("at %s: got %d replicas for %s, want %d for %s", at, got, last, want, why)
		}
	}
	look(0, 9, 2, workload.CodeDemand)
	apply(state.Command{Cancel: &state.JobCancelled{Job: 1}})
	look(time.Second, 9, 2, workload.CodeReplaced)
	look(time.Hour, -1, 2, workload.CodeReplaced)

	rules = Services{} // A new leader waits a whole linger.
	look(2*time.Hour, 0, 2, workload.CodeReplaced)
	look(2*time.Hour+workload.DefaultLinger, 0, 0, workload.CodeDemand)
}
