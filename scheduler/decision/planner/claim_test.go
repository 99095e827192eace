package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestAClaimCountsPrioritySparenessAndWaiting(t *testing.T) {
	w := worldOfG1(t, 1)
	id := w.submit("low", 1, "1", low)
	w.patchJob(id, func(j *state.Job) { j.Standing.Spare = true })
	w.pass(6*time.Hour + 9*time.Minute)
	want := claim{bid: 1_000_000, factor: workload.One / 4, waited: 369 * minute}
	expect.Equal(t, "claim", w.composed().claimOf(w.s.Jobs.Ref(id)), want)
	expect.Equal(t, "bid that scales a deadline", w.composed().topBid(7), 7)
}

func TestTimeBeforeNotBeforeIsAWaitInAClusterOfOneTenant(t *testing.T) {
	w := worldOfG1(t, 1)
	id := w.submit("later", 1, "1", func(s *workload.Spec) { s.NotBefore = start.Add(time.Hour) })
	w.pass(2 * time.Hour)
	expect.Equal(t, "waited", w.composed().claimOf(w.s.Jobs.Ref(id)).waited, 120*minute)
}
