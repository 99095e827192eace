package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// A cheap job holds the memory of a node with two GPUs. The cap has no power for the second GPU while n2's work goes on.
func TestAJobThatPreemptsForMemoryTakesOnlyMinersPower(t *testing.T) {
	for name, c := range map[string]struct {
		otherJobs int
		want      map[string]int
	}{
		"beside miners": {0, map[string]int{"job 2": 2, "KAS": 1, "parked": 1}},
		"beside jobs":   {2, map[string]int{"job 1": 1, "job 2": 1, "job 3": 1, "parked": 1}},
	} {
		w := newWorld(t, "{kind: Site, name: north, zone: UTC, tariff: flat, power: {cap: 950W}}")
		w.sizedNode("n2", "north", "g1", 2, workload.Machine{Memory: 10 << 30, Processors: 16})
		for range c.otherJobs {
			w.startNow(1, "20")
		}
		w.run()
		w.machine("n1", "north", 2)
		w.startNow(1, "0.5", memory(60))
		w.pass(time.Hour)
		w.run()
		w.submit("wide", 2, "9", memory(70))
		w.run()
		w.run()
		expect.Equal(t, name, w.uses(), c.want)
		w.settled()
	}
}

func TestAJobWithARequestPreemptsIfItsOnlyRoomLacksPower(t *testing.T) {
	w := newWorld(t, "{kind: Site, name: north, zone: UTC, tariff: flat, power: {halls: [{name: a}, {name: b, cap: 500W}]}}")
	w.machine("n1", "north/a", 4)
	w.startNow(2, "20", memory(90))
	w.startNow(2, "0.05")
	w.machine("n2", "north/a", 4)
	cheap := w.startNow(4, "0.1", memory(90))
	w.machine("n3", "north/b", 2)
	w.pass(time.Hour)
	higher := w.submit("higher", 2, "9", memory(40))
	w.run()
	w.run()
	w.wantPhase(workload.Active, higher)
	w.wantPhase(workload.Queued, cheap)
	w.settled()
}

func TestATrialFindsTheVictimsOfAJobWhoseOnlyRoomLacksPower(t *testing.T) {
	w := newWorld(t, "{kind: Site, name: north, zone: UTC, tariff: flat, power: {halls: [{name: a}, {name: b, cap: 500W}]}}")
	w.machine("n1", "north/a", 4)
	cheap := w.startNow(2, "0.1", memory(90))
	w.machine("n2", "north/b", 2)
	w.pass(time.Hour)
	waiting := w.submit("waiting", 2, "0.01", memory(40))
	w.run()
	trial := w.round.TryUpdate(waiting, 0, func(s *workload.Spec) { s.Value.Bid = 9_000_000 })
	expect.Equal(t, "the job starts", trial.Starts(), true)
	expect.Equal(t, "its victims", trial.Settle().Stops, []workload.JobID{cheap})
}
