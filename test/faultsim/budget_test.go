package faultsim

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// Few seeds last until a budget is used up, so these scenarios bring the judges there.

// newBudgeted has four GPUs, all judges, and 1 USD for the month that ends after an hour.
func newBudgeted(t *testing.T) scenario {
	s := newScenario(t, 1)
	s.began = workload.InstantOf(time.Date(2026, 1, 31, 23, 0, 0, 0, time.UTC))
	s.addNode("n1", s.north("cap: 1MW"), "", g1.simulated().times(4)...)
	s.write("{kind: Tenant, name: default}")
	s.setBudget("default", 1)
	s.start()
	s.judgeThroughout()
	s.playFor(time.Minute)
	return s
}

func TestABudgetCountsWhatRunningJobsMayYetCost(t *testing.T) {
	s := newBudgeted(t)
	spec := trainingJob(1, 2*payingBid)
	spec.Limits.Time = 20 * time.Minute
	for range 2 {
		s.do(state.Command{Submit: &state.JobSubmitted{Spec: spec}})
		s.playFor(time.Minute)
	}
	s.playUntil(30 * time.Minute)
	expect.Equal(t, "the first job's end", s.state.Jobs.At(1).Reason.Code, workload.CodeTimeLimit)
	expect.Equal(t, "the second job's wait", s.state.Jobs.At(2).Reason.Code, workload.CodeBudget)
	s.playUntil(61 * time.Minute)
	expect.Equal(t, "the second job in the next month", s.state.Jobs.At(2).Phase, workload.Active)
}

func TestAServiceRestsFromItsBudgetsEndUntilTheNextMonth(t *testing.T) {
	s := newBudgeted(t)
	chat := &service{name: "chat", gpus: 1, min: 1, max: 1, demand: 1}
	s.services = append(s.services, chat)
	s.client.apply(chat)
	for _, step := range []struct {
		at   time.Duration
		want int
	}{{15 * time.Minute, 1}, {59 * time.Minute, 0}, {62 * time.Minute, 1}} {
		s.playUntil(step.at)
		expect.Equal(t, "replicas after "+step.at.String(), len(s.serving(chat)), step.want)
	}
}
