package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A falling ceiling needs one of two jobs to stop, and the cheap one has started later.
func TestATargetWaitsForANewJobInsteadOfStoppingAHigherRank(t *testing.T) {
	for name, c := range map[string]struct {
		newBid  string
		age     time.Duration
		stopped []workload.JobID
	}{
		"a new job of a lower rank":  {"1", time.Minute, nil},
		"that job after its dwell":   {"1", 11 * time.Minute, []workload.JobID{2}},
		"a new job of a higher rank": {"9", time.Minute, []workload.JobID{1}},
	} {
		w := worldOfG1(t, 2)
		w.startNow(1, "5", savesOften)
		w.pass(time.Hour)
		w.startNow(1, c.newBid, savesOften)
		w.pass(c.age)
		w.set(targetHaving("use: training, measure: devices, max: 1 GPUs"))
		var stopped []workload.JobID
		for _, stop := range w.run().Stops {
			stopped = append(stopped, stop.Job)
		}
		expect.Equal(t, name, stopped, c.stopped)
	}
}

func TestACapDoesNotWaitForANewJob(t *testing.T) {
	w := worldOfG1(t, 2)
	w.startNow(1, "5", savesOften)
	w.pass(time.Hour)
	w.startNow(1, "1", savesOften)
	w.pass(time.Minute)
	w.set(curtail("400W"))
	expect.Equal(t, "stops", len(w.run().Stops), 1)
}
