package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/agent/reconcile"
	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAnUpdatedJobStaysQueuedAfterItsPredecessorIsRequeued(t *testing.T) {
	s := served{scenario: newScenario(t, 1)}
	m := s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated()).machines[0]
	s.start()
	s.playFor(time.Minute)
	first := s.submitEndless(1, payingBid)
	finishFirst := func() {
		s.playFor(time.Minute)
		m.proc.end(0, reconcile.CauseSelf)
		s.playFor(10 * time.Second)
	}
	spec := trainingJob(1, 1) // Mining pays more, so the job stays in the queue.
	spec.After = []workload.After{{Job: first.String(), On: workload.OnSuccess}}
	second := s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}}).Job
	finishFirst()
	expect.Equal(t, "after the first run", s.state.Jobs.At(second).Phase, workload.Queued)

	s.do(state.Command{Steer: &state.JobSteered{Job: first, Requeue: true, Ended: true}})
	spec.Value.Bid++
	s.do(state.Command{Changed: &state.JobChanged{Job: second, Spec: spec}})
	expect.Equal(t, "after the update", s.state.Jobs.At(second).Phase, workload.Queued)
	finishFirst()
	expect.Equal(t, "after the second run", s.state.Jobs.At(second).Phase, workload.Queued)
}
