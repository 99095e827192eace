package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// grow adds a replica to the service of another, and returns it.
func (w *world) grow(sibling workload.JobID) workload.JobID {
	id, added := w.s.Jobs.At(sibling).Spec.Service(), w.s.NextJob
	svc := w.s.Services[id]
	w.do(state.Command{Scaled: &state.ServiceScaled{Service: id, Over: svc.Index, Wanted: svc.Wanted + 1, Start: 1}})
	return added
}

// serveMinimum adds a service at 2 USD that can grow, and returns its only replica.
func (w *world) serveMinimum(gpus int) workload.JobID {
	spec := workload.ServiceSpec{Replicas: workload.Scaling{Min: 1, Max: 4, Each: 1}, Serve: &workload.Serve{Load: []string{"requests"}},
		Job: workload.Spec{Name: "chat", Gang: workload.Gang{GPUs: gpus}, Run: workload.Run{Command: []string{"serve"}}, Value: workload.Value{Bid: 2_000_000}}}
	w.do(state.Command{Service: &state.ServiceApplied{Spec: spec}})
	w.do(state.Command{Scaled: &state.ServiceScaled{Service: spec.ID(), Over: w.s.Services[spec.ID()].Index, Wanted: 1, Start: 1}})
	return w.s.Services[spec.ID()].Replicas[0]
}

func TestAReplicaTakesTheJobThatLosesLeast(t *testing.T) {
	for _, wait := range []time.Duration{0, 20 * time.Hour, 100 * time.Hour} {
		t.Run(wait.String(), func(t *testing.T) {
			w := worldOfG1(t, 6)
			small := w.submit("small", 1, "2", savesOften)
			w.pass(wait)
			wide, unsaved := w.submit("wide", 4, "2", savesOften), w.submit("unsaved", 1, "2")
			w.run()
			w.pass(30 * time.Minute)
			replica := w.serveMinimum(1)
			w.run()
			w.settled()
			w.wantPhase(workload.Active, replica, wide, unsaved)
			w.wantPhase(workload.Queued, small)
		})
	}
}

func TestHoursOfUnsavedWorkAreSafeFromAnExtraReplica(t *testing.T) {
	for _, c := range []struct {
		bid  string
		ran  time.Duration
		gpus int // of a replica
		want workload.Phase
	}{
		{"2", 2 * time.Hour, 1, workload.Active},
		{"2", 2 * time.Hour, 8, workload.Active},
		{"2", 50 * time.Minute, 1, workload.Queued},
		{"1.9", 2 * time.Hour, 1, workload.Queued},
	} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			w := worldOfG1(t, 2*c.gpus)
			first, job := w.serveMinimum(c.gpus), w.submit("unsaved", 1, c.bid)
			w.run()
			w.wantPhase(workload.Active, first, job)
			w.pass(c.ran)
			w.grow(first)
			w.run()
			w.settled()
			w.wantPhase(c.want, job)
		})
	}
}

func TestOnlyTheMinimumTakesHoursOfUnsavedWork(t *testing.T) {
	w := worldOfG1(t, 4)
	w.submit("a", 2, "2")
	w.submit("b", 2, "2")
	w.run()
	w.pass(5 * time.Hour)
	replicas := w.serve(3, 2_000_000)
	w.run()
	w.settled()
	w.wantPhase(workload.Active, replicas[:2]...) // The second gets the rest of the first one's victim.
	w.wantPhase(workload.Queued, replicas[2])
}

func TestAReplicasVictimStopsNoEqualJob(t *testing.T) {
	w := worldOfG1(t, 2)
	a, b := w.submit("a", 1, "2", savesOften), w.submit("b", 1, "2", savesOften)
	w.run()
	w.pass(time.Hour)
	w.serveMinimum(1)
	stops := func() int { return preemptions(w.s.Jobs.Ref(a)) + preemptions(w.s.Jobs.Ref(b)) }
	for range 24 {
		w.run()
		w.pass(time.Hour)
	}
	expect.Equal(t, "stops within a day", stops(), 1)
	w.pass(time.Hour)
	w.run()
	expect.Equal(t, "stops after a day", stops(), 1)
}

func TestAnUpgradedClusterPreemptsOnlyForTheMinimum(t *testing.T) {
	w := worldOfG1(t, 2)
	w.s.Upgrade.From = state.Version13
	w.submit("a", 1, "2", savesOften)
	w.submit("b", 1, "2", savesOften)
	w.run()
	w.pass(time.Hour)
	replicas := w.serve(2, 2_000_000)
	w.run()
	w.settled()
	w.wantPhase(workload.Active, replicas[0])
	w.wantPhase(workload.Queued, replicas[1])
	w.set("{kind: Cluster, name: default, retire: [patient-replicas]}")
	w.run()
	w.wantPhase(workload.Active, replicas...)
}
