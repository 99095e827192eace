package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

func TestACostIsUnclearIfPlansAndBoundsDisagree(t *testing.T) {
	cheap, dear := twoMiningNodes(t).round, twoMiningNodes(t, price("0.06")).round
	for lead, want := range map[int64]bool{-1: false, 0: false, 1: true} {
		dear.Result.BoundMicroPerHour = cheap.Result.BoundMicroPerHour + lead
		expect.Equal(t, "a loss", CostOf(cheap, dear), Cost{Rate: 8000, Known: true, Unclear: want})
		expect.Equal(t, "a gain", CostOf(dear, cheap), Cost{Rate: -8000, Known: true, Unclear: want})
	}
}

func TestACostIsUnknownOnlyIfALostPriceMatters(t *testing.T) {
	w := twoMiningNodes(t)
	priced := w.round
	w.pass(time.Hour)
	w.set(lostPrice)
	w.decide()
	lost := w.round
	w.set(miningBan)
	w.decide()
	expect.Equal(t, "the same uses", CostOf(lost, lost).Known, true)
	expect.Equal(t, "other uses", CostOf(lost, w.round).Known, false)
	expect.Equal(t, "one plan has a price", CostOf(lost, priced).Known, false)
}

func TestAFrozenGangKeepsItsUseWithoutRanks(t *testing.T) {
	w := twoMiningNodes(t)
	id := w.submit("gang", 4, "1")
	w.run()
	w.set(halt)
	w.decide()
	expect.Equal(t, "use", w.round.PlannedUse("n2/1"), workload.Use{Kind: workload.Training, Job: id})
	expect.Equal(t, "stops", w.round.StoppedJobs(), []workload.JobID{})
}
