package planner

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/workload"
)

const poorTenant = "\nkind: Tenant\nname: lab\nbudget: 100 USD/month\n"

func ofLab(limit time.Duration) func(*workload.Spec) {
	return func(s *workload.Spec) { s.Tenant, s.Limits.Time = "lab", limit }
}

// A GPU at 0.1 costs 39.5 in what is left of the month, but 74.5 in the longest: a
// second job waits, unless its time limit says that it costs less.
func TestABudgetIsNotPassed(t *testing.T) {
	w := newWorld(t, poorTenant)
	w.node("n1", "north", "g1", 4)
	first, second, short := w.submit("a", 1, "0.1", ofLab(0)), w.submit("b", 1, "0.1", ofLab(0)), w.submit("c", 1, "0.1", ofLab(10*time.Hour))
	w.run()
	w.run()
	w.wantJob(first, workload.Active, workload.CodeJob)
	w.wantJob(second, workload.Queued, workload.CodeBudget)
	w.wantJob(short, workload.Active, workload.CodeJob)
	w.settled()
	w.pass(5 * time.Hour)
	u := w.round.Board.budgets.byTenant["lab"]
	w.decide()
	if w.round.Board.budgets.byTenant["lab"].Spent != 1_000_000 || w.round.Board.budgets.byTenant["lab"].Committed() != 390*100_000+500_000 {
		t.Errorf("the board knows %+v, before %+v", w.round.Board.budgets.byTenant["lab"], u)
	}
	if x := w.round.ExplainJob(second); len(x.Reasons) == 0 || x.Reasons[0].Code != workload.CodeBudget || x.Reasons[0].Figures[0].Value != 745*100_000 {
		t.Errorf("explained as %+v", x)
	}
	w.do(state.Command{Cancel: &state.JobCancelled{Job: first}})
	w.run()
	w.wantJob(second, workload.Active, workload.CodeJob)
}

// Whatever comes, a tenant never pays more than its budget in a month.
func TestNoMonthCostsMoreThanItsBudget(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, poorTenant)
		w.node("n1", "north", "g1", 4)
		w.node("n2", "north", "g2", 2)
		for range rapid.IntRange(1, 3).Draw(t, "steps") {
			for range rapid.IntRange(0, 3).Draw(t, "jobs") {
				limit := time.Duration(rapid.IntRange(0, 8).Draw(t, "days")) * 24 * time.Hour
				w.submit("j", rapid.IntRange(1, 3).Draw(t, "gpus"), rapid.SampledFrom([]string{"0.1", "0.3", "0.9"}).Draw(t, "bid"), ofLab(limit))
			}
			for range rapid.IntRange(1, 8).Draw(t, "pass") {
				w.run()
				w.pass(24 * time.Hour)
			}
			paid := map[string]workload.Money{}
			for _, h := range w.s.Book.HoursSince(-1 << 62) {
				for _, l := range h.Lines {
					if l.Tenant == "lab" {
						from, _ := w.docs.Month(h.At)
						paid[from.Time().Format(time.DateOnly)] += l.Revenue
					}
				}
			}
			for month, sum := range paid {
				if sum > 100_000_000 {
					t.Fatalf("%s cost %d", month, sum)
				}
			}
		}
	})
}

func TestAJobBeyondItsBudgetSaysSoAlthoughItsTenantIsFull(t *testing.T) {
	w := worldOfG1(t, 2, "{kind: Tenant, name: lab, budget: 100 USD/month, guarantee: 0 GPU, borrow: 1 GPU}")
	w.startNow(1, "1", ofLab(time.Hour))
	dear, modest := w.submit("dear", 1, "1", ofLab(0)), w.submit("modest", 1, "1", ofLab(time.Hour))
	w.run()
	w.wantJob(dear, workload.Queued, workload.CodeBudget)
	w.wantJob(modest, workload.Queued, workload.CodeQuota)
}
