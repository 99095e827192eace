package state

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func raisedCluster(t *testing.T) *cluster {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: SchemaVersion}})
	c.register("n1", 2)
	return c
}

// longer returns the change that lets a job run for 100 hours, as admitted at a log index.
func (c *cluster) longer(id workload.JobID, basis uint64) Command {
	j := c.s.Jobs.At(id)
	j.Spec.Limits.Time = 100 * time.Hour
	return Command{Changed: &JobChanged{Job: id, Over: j.Changes, Spec: j.Spec, BudgetBasis: basis}}
}

func TestTwoChangesDoNotShareOneCheckOfTheBudget(t *testing.T) {
	c := raisedCluster(t)
	first, second := c.submit("a", 1), c.submit("b", 1)
	c.run(first, "n1/0")
	c.run(second, "n1/1")
	basis := c.s.Index
	c.do(c.longer(first, basis))
	if r := c.try(c.longer(second, basis)); r.Kind != workload.Conflict {
		t.Errorf("got %+v, want a conflict", r)
	}
	c.do(c.longer(second, c.s.Index))
}

func TestAPlanDoesNotStartAJobWhoseCostHasChanged(t *testing.T) {
	c := raisedCluster(t)
	id := c.submit("a", 1)
	plan := Plan{Basis: c.s.Index, Starts: []Start{{Job: id, Devices: c.seats("n1/0")}}}
	c.do(c.longer(id, 0))
	if r := c.try(Command{Plan: &plan}); len(r.Refused) != 1 {
		t.Errorf("got %+v, want the start refused", r)
	}
}

func TestTheLimitOnWaitingJobsHoldsWhenTheCommandApplies(t *testing.T) {
	c := raisedCluster(t)
	spec := c.s.Jobs.At(c.submit("a", 1)).Spec
	c.submit("other", 1, func(s *workload.Spec) { s.Tenant = "blue" })
	submit := Command{Submit: &JobSubmitted{Spec: spec, MaxWaiting: 2}}
	c.do(submit)
	if r := c.try(submit); r.Kind != workload.Exhausted {
		t.Errorf("got %+v, want it exhausted", r)
	}
}

// The owner's release may have been admitted before the operator's hold applied.
func TestAHoldOutlastsALowerRank(t *testing.T) {
	c := raisedCluster(t)
	id := c.submit("a", 1)
	c.do(Command{Actor: "olga", Steer: &JobSteered{Job: id, Hold: true, Rank: RankOperator}})
	c.do(Command{Actor: "ann", Steer: &JobSteered{Job: id, Hold: true}})
	if r := c.try(Command{Steer: &JobSteered{Job: id, Release: true, Rank: RankLead}}); r.Kind != workload.Denied || c.s.Jobs.At(id).HeldBy != "olga" {
		t.Errorf("got %+v and a hold by %q, want it denied and olga's", r, c.s.Jobs.At(id).HeldBy)
	}
}

func TestALogOfAnEarlierVersionKeepsTheFirstPrice(t *testing.T) {
	c := newCluster(t)
	c.do(Command{Raise: &SchemaRaised{To: Version11}})
	c.do(Command{Policy: &PolicyChanged{Revision: 1, Documents: policy()}})
	c.register("n1", 1)
	id := c.submit("a", 1)
	c.run(id, "n1/0")
	before, spec := c.s.Devices.At("n1/0").Work, c.s.Jobs.At(id).Spec
	spec.Value.Bid = 900_000_000
	c.do(Command{Changed: &JobChanged{Job: id, Spec: spec}})
	if got := c.s.Devices.At("n1/0").Work; got != before || c.s.Jobs.At(id).CostChanged != 0 {
		t.Errorf("got %+v and the mark %d, want %+v and none", got, c.s.Jobs.At(id).CostChanged, before)
	}
}

func TestRunningJobsDoNotCountAsWaiting(t *testing.T) {
	c := founded(t)
	c.running(onA)
	expect.Equal(t, "refusal", c.s.CheckWaiting("default", 1, 1), nil)
}

func TestWhichChangesAlterAJobsCost(t *testing.T) {
	for name, tc := range map[string]struct {
		edit func(*workload.Spec)
		want bool
	}{
		"tenant":   {ofRed, true},
		"bid":      {func(s *workload.Spec) { s.Value.Bid = 1 }, true},
		"gang":     {func(s *workload.Spec) { s.Gang.GPUs = 2 }, true},
		"attempts": {manyAttempts, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := founded(t)
			job := c.submit("j", 1)
			c.do(c.changeOf(job, tc.edit))
			expect.Equal(t, "cost changed", c.job(job).CostChanged == c.s.Index, tc.want)
		})
	}
}

func TestOnlyTheTenantsOwnRunningJobsOutdateABudgetCheck(t *testing.T) {
	c := founded(t)
	job, queued := c.running(onA), c.submit("j", 1)
	basis := uint64(c.newest(job).Epoch)
	c.run(c.submit("j", 1, ofRed), "b/0")
	c.do(c.longer(queued, 1))
	c.do(c.longer(job, basis))
	basis = c.s.Index
	c.do(c.longer(job, basis))
	c.start(queued, "c/0")
	c.refuses("budget", c.longer(job, basis))
}
