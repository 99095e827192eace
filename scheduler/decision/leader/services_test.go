package leader

import (
	"errors"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/scaling"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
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

func TestWhyReplicasMoveWhileTheirNumberStays(t *testing.T) {
	demand, failure := workload.Why(workload.CodeDemand), workload.Why(workload.CodeUpdateFailed)
	update := workload.Why(workload.CodeUpdate, workload.FigRevision.Of(2))
	replaced := func(fault string) workload.Reason {
		return workload.Why(workload.CodeReplaced, workload.FigJob.Of(0), workload.FigFault.Of(fault))
	}
	type replica = scaling.Replica
	for name, c := range map[string]struct {
		replica      replica
		moves        scaling.Moves
		failed, want workload.Reason
	}{
		"a surplus":       {replica: replica{Stage: scaling.Ready}, failed: failure, want: demand},
		"one has ended":   {replica: replica{Stage: scaling.Ready, Canary: true}, moves: scaling.Moves{Start: 1}, want: workload.Why(workload.CodeReplaced)},
		"a failed canary": {replica: replica{Stage: scaling.Hung, Canary: true}, failed: failure, want: failure},
		"an old canary":   {replica: replica{Stage: scaling.Ready, Canary: true, Outdated: true}, failed: failure, want: update},
		"a silent node":   {replica: replica{Stage: scaling.Silent}, want: replaced("whose node is silent")},
		"a drain":         {replica: replica{Stage: scaling.Ready, Leaving: true}, want: replaced("which must leave its node")},
		"a new canary":    {replica: replica{Stage: scaling.Hung}, moves: scaling.Moves{Canary: true}, want: update},
		"making room":     {replica: replica{Stage: scaling.Hung}, moves: scaling.Moves{MakesRoom: true}, want: update},
	} {
		expect.Equal(t, name, whyMoves(state.Service{Revision: 2, Failed: c.failed}, []replica{c.replica}, c.moves, demand), c.want)
	}
}

func TestAnUpdateStartsACanaryAndPassesOnceItHasServed(t *testing.T) {
	spec := workload.ServiceSpec{Job: workload.Spec{Name: "chat"}, Replicas: workload.Scaling{Min: 1, Max: 1}, Serve: &workload.Serve{}}
	v, j, a := runningJob(t, spec.ReplicaSpec(1))
	id := spec.ID()
	v.Services = map[workload.ServiceID]state.Service{
		id: {Spec: spec, Revision: 2, Stable: &state.Revision{Number: 1}, Wanted: 1, Replicas: []workload.JobID{1}},
	}
	j.Standing.Spare = true
	var s Services
	commands := s.Due(v, replicaLoads{1: 0}, at(0))
	update := workload.Why(workload.CodeUpdate, workload.FigRevision.Of(2))
	expect.Equal(t, "the start", *commands[0].Scaled, state.ServiceScaled{Service: id, Wanted: 1, Canary: true, Reason: update})
	expect.Equal(t, "the old replica", *commands[1].Readiness, state.ReadinessChanged{
		Replicas:  []state.ReplicaReadiness{{AttemptID: workload.AttemptID{Job: 1, Attempt: 1}, Ready: true}},
		Standings: []state.ReplicaStanding{{Job: 1}},
	})
	j.Spec, a.Readiness.Ready = spec.ReplicaSpec(2), true
	s.Due(v, replicaLoads{1: 0}, at(0))
	expect.Equal(t, "the result", s.Due(v, replicaLoads{1: 0}, at(workload.DefaultMinReady))[0].Scaled.Result, state.TrialPassed)
	v.Services, j.Phase = nil, workload.Cancelled
	expect.Equal(t, "commands after its deletion", s.Due(v, replicaLoads{}, at(time.Hour)), nil)
	expect.Equal(t, "records after its deletion", len(s.scalers)+len(s.stages), 0)
}
