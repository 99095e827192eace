package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// holdSummary is what people learn of a hold.
type holdSummary struct {
	free     int
	at       workload.Instant
	blockers []workload.JobID
}

func (w *world) holdSummaryOf(id workload.JobID) holdSummary {
	h, _ := w.composed().gangHolds.holdOf(id)
	return holdSummary{h.free, h.at, h.blockers}
}

func TestAGangWaitsForTheEndOfAJobThatStartsNow(t *testing.T) {
	for _, besideLowWork := range []bool{false, true} {
		w := newWorld(t)
		w.nodeBusyFor("n1", "g1", 3, 1)
		if besideLowWork {
			w.node("n2", "north", "g2", 1)
			w.startNow(1, "0", low, gangOfModel("g2"))
		}
		critical := w.submit("critical", 1, "1", w.due(2*time.Hour), limit(2*time.Hour), gangOfModel("g1"))
		wide := w.submit("wide", 3, "1")
		expect.Equal(t, "the critical job's hold", w.holdSummaryOf(critical), holdSummary{free: 1, at: w.at})
		expect.Equal(t, "the hold on all GPUs", w.holdSummaryOf(wide), holdSummary{1, freeAfterHours(2), []workload.JobID{critical}})
		narrow := w.submit("narrow", 2, "2")
		expect.Equal(t, "the hold on the other GPUs", w.holdSummaryOf(narrow), holdSummary{1, freeAfterHours(1), []workload.JobID{1}})
	}
}

func TestAGangBehindAJobWhoseTurnHasComeHoldsItsGPUFromItsEnd(t *testing.T) {
	for hours, want := range map[time.Duration]bool{48: true, 0: false} {
		w := worldOfG1(t, 2)
		old := w.submit("old", 1, "1", limit(time.Hour))
		w.submit("overtakes", 2, "9", limit(hours*time.Hour))
		w.run()
		w.pass(turnAfter)
		expect.Equal(t, "turns", w.turns(), []workload.JobID{old})
		var hold holdSummary
		if want {
			hold = holdSummary{0, freeAfterHours(hours + 1).Add(workload.DefaultGrace), []workload.JobID{old}}
		}
		expect.Equal(t, fmt.Sprintf("the hold behind a job of %d h", hours), w.holdSummaryOf(w.submit("gang", 2, "2")), hold)
	}
}

func TestAGangCountsOnTheGPUsOfLowPriorityWorkThatItMayPreempt(t *testing.T) {
	for name, c := range map[string]struct {
		gang  func(*workload.Spec)
		other time.Duration // It is the time limit of the job on the second GPU.
		want  func(afterSave time.Duration) holdSummary
	}{
		"after a known end": {normal, 1, func(d time.Duration) holdSummary {
			return holdSummary{0, freeAfterHours(1).Add(d), []workload.JobID{1}}
		}},
		"after an unknown end": {normal, 0, func(time.Duration) holdSummary { return holdSummary{0, never, []workload.JobID{1}} }},
		"at a low priority":    {low, 1, func(time.Duration) holdSummary { return holdSummary{0, never, []workload.JobID{2}} }},
	} {
		w := newWorld(t)
		w.nodeBusyFor("n1", "g1", 2, c.other)
		w.startNow(1, "0", low)
		expect.Equal(t, name, w.holdSummaryOf(w.submit("gang", 2, "0", c.gang)), c.want(w.composed().Cluster.MaxGrace+startMargin))
	}
}

func TestAHoldNamesTheLastJobsInItsWayOnceAndInOrder(t *testing.T) {
	w := worldOfG1(t, 4)
	first := w.startNow(2, "1", limit(time.Hour))
	second := w.startNow(2, "1", limit(time.Hour))
	w.finish(first)
	third := w.startNow(2, "1", limit(time.Hour))
	expect.Equal(t, "blockers", w.holdSummaryOf(w.submit("gang", 4, "1")).blockers, []workload.JobID{second, third})
}

func TestAGangWaitsForARestartingReplicaAsForARunningOne(t *testing.T) {
	w := worldOfG1(t, 2)
	replica := w.serveModel(model{name: "chat", gpus: 1, min: 1, replicas: 1})[0]
	w.crash(replica)
	expect.Equal(t, "hold", w.holdSummaryOf(w.submit("gang", 2, "0")), holdSummary{1, never, []workload.JobID{replica}})
}

func TestAJobWhoseHoldIsFreeIsNotSaidToWaitForIt(t *testing.T) {
	w := worldOfG1(t, 1)
	id := w.submit("critical", 1, "1", w.due(time.Hour), limit(time.Hour))
	holds := w.composed().gangHolds
	_, hasHold := holds.holdOf(id)
	_, waits := holds.whyHeld(id)
	expect.Equal(t, "has a hold, and waits", []bool{hasHold, waits}, []bool{true, false})
}
