package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/decision/baseline"
	"github.com/sluice-project/sluice/test/expect"
)

func TestTheOperatorAveragesJobsSinceTheFirstOfTheWeek(t *testing.T) {
	w := twoMiningNodes(t)
	w.submit("job", 2, "1")
	w.run()
	w.pass(time.Hour)
	expect.Equal(t, "load", w.composed().operator().JobMean(baseline.GPUGroup{Site: "north", Model: "g1"}), baseline.JobMean{MicroGPUs: 2e6, Bids: 2e6})
}

func TestTheOperatorCountsTheJobsOfAModelOnce(t *testing.T) {
	w := worldOfG1(t, 1, southSite)
	w.node("n2", "north", "g1", 2)
	w.node("n3", "north", "g2", 1)
	w.node("s1", "south", "g1", 1)
	for gpus, want := range map[int64]baseline.JobTotals{
		1: {FullWatts: 3 * 280, MeanWatts: 280, Net: 1e6 - 280*50},
		4: {FullWatts: 3 * 280, MeanWatts: 3 * 280, Net: 1e6 - 4*280*50},
	} {
		rule := Rule{Jobs: map[baseline.GPUGroup]baseline.JobMean{{Site: "north", Model: "g1"}: {MicroGPUs: gpus * 1e6, Bids: 1e6}}}
		_, got := w.boardByRule(rule).operator().GPUsWithJobs("north")
		expect.Equal(t, fmt.Sprint(gpus, " busy GPUs"), got, want)
	}
}
