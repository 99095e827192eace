package planner

import (
	"fmt"
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// pastRun is a job of ann's that has run for some hours, and has ended some hours ago.
type pastRun struct {
	id, width  int
	hours, ago time.Duration
}

// lastDayAfter returns the last day of a lab with four GPUs, in which job 5 of ann's waits for two of them. Bob has run for so
// many GPU hours.
func lastDayAfter(t *testing.T, runs []pastRun, bobsHours time.Duration) (*lastDay, member) {
	const waiting, bobs = 5, 9
	w := worldOfG1(t, 4)
	w.submitAs("ann", bobs-1, 2)
	w.submitAs("bob", 1, 1)
	w.pass(2 * turnAfter)
	for id := workload.JobID(1); id <= bobs; id++ {
		if id != waiting {
			w.patchJob(id, func(j *state.Job) { j.Phase = workload.Succeeded })
		}
	}
	if bobsHours > 0 {
		runs = append(runs, pastRun{bobs, 4, bobsHours / 4, 0})
	}
	for _, r := range runs {
		ended := w.at.Add(-r.ago * time.Hour)
		w.patchJob(workload.JobID(r.id), func(j *state.Job) {
			j.Spec.Gang.GPUs = r.width
			j.Attempts = []state.Attempt{{Phase: workload.Exited, Created: ended.Add(-r.hours * time.Hour), Ended: ended, Devices: w.s.DeviceIDs()[:r.width]}}
		})
	}
	q := w.composed().queue
	return q.lastDay(), q.memberOf(waiting)
}

func TestABacklogIsServedByAFifthOfItsUsersShare(t *testing.T) {
	for name, c := range map[string]struct {
		runs []pastRun
		bob  time.Duration
		want bool
	}{
		"4 GPU hours of a share of 20":        {[]pastRun{{1, 2, 2, 0}}, 36, true},
		"4 GPU hours of a share of 22":        {[]pastRun{{1, 2, 2, 0}}, 40, false},
		"its own earlier attempt":             {[]pastRun{{5, 2, 2, 0}}, 36, true},
		"only narrower jobs":                  {[]pastRun{{1, 1, 20, 0}}, 36, false},
		"only before the last day":            {[]pastRun{{1, 2, 20, 24}}, 36, false},
		"younger jobs had a fifth":            {[]pastRun{{1, 2, 4, 0}, {6, 2, 1, 0}}, 12, true},
		"younger jobs had more":               {[]pastRun{{1, 2, 4, 0}, {6, 1, 3, 0}}, 12, false},
		"they had more, at exactly the share": {[]pastRun{{1, 2, 4, 0}, {6, 2, 2, 0}}, 12, false},
		"they had more, beyond the share":     {[]pastRun{{1, 2, 4, 0}, {6, 2, 3, 0}}, 12, true},
	} {
		day, m := lastDayAfter(t, c.runs, c.bob)
		expect.Equal(t, name, day.serves(m), c.want)
	}
}

func TestABacklogWasLastServedByItsOwnOrAnOlderJobThatIsAsWide(t *testing.T) {
	for name, c := range map[string]struct {
		runs []pastRun
		ago  time.Duration
	}{
		"the latest of three":     {[]pastRun{{1, 2, 1, 7}, {2, 3, 1, 3}, {3, 2, 1, 5}}, 3},
		"its own earlier attempt": {[]pastRun{{1, 2, 1, 7}, {5, 2, 1, 2}}, 2},
		"not a younger job":       {[]pastRun{{1, 2, 1, 7}, {6, 2, 1, 2}}, 7},
		"not a narrower job":      {[]pastRun{{1, 2, 1, 7}, {2, 1, 1, 2}}, 7},
	} {
		day, m := lastDayAfter(t, c.runs, 0)
		expect.Equal(t, name, day.Now.Sub(day.lastServed(m)), c.ago*time.Hour)
	}
}

func TestOnlyAYoungerJobOvertakes(t *testing.T) {
	for id, want := range map[int]bool{1: false, 5: false, 6: true} {
		day, m := lastDayAfter(t, []pastRun{{id, 2, 0, 1}}, 0)
		expect.Equal(t, fmt.Sprint("job ", id, " overtook job 5"), day.overtook(m.entry), want)
	}
}

func TestTheLastDayCountsRunningJobsAsHeldAndWaitingUsersAsSharers(t *testing.T) {
	w := worldOfG1(t, 2)
	id := w.submitAs("ann", 1, 2)
	w.run()
	w.submitAs("bob", 1, 1)
	w.pass(3 * time.Hour)
	got := w.composed().queue.lastDay().shareOfSuitableGPUs(&w.s.Jobs.Ref(id).Spec)
	expect.Equal(t, "one user's half of two GPUs", time.Duration(got)*time.Millisecond, 3*time.Hour+heldGPUTime)
}

func TestOnlyAPlainJobThatHasWaitedForADayMayStarve(t *testing.T) {
	w := newWorld(t)
	w.nodeBusyFor("n1", "g1", 1, 0)
	oldest := w.submit("oldest", 1, "0.5")
	w.queueModel(model{name: "chat", gpus: 1, min: 1, replicas: 1, value: bidOf(1e5)})
	w.submit("critical", 1, "0.5", w.due(turnAfter+time.Hour), limit(time.Hour))
	w.submit("as-old", 1, "0.5")
	w.pass(time.Millisecond)
	w.submit("younger", 1, "0.6")
	w.pass(turnAfter - time.Millisecond)
	var got []workload.JobID
	for _, m := range w.composed().queue.longestWaits()["default"] {
		got = append(got, m.id)
	}
	expect.Equal(t, "candidates", got, []workload.JobID{oldest})
}

// The gang waits for a job without a time limit, and may therefore never start.
func TestAStarvingJobWithoutAKnownStartLeavesTheTurnToOneThatEnds(t *testing.T) {
	for hours, wantGang := range map[time.Duration]bool{1: false, 0: true} {
		w := worldOfG1(t, 2)
		w.startNow(1, "5")
		gang := w.submit("gang", 2, "1")
		single := w.submit("single", 1, "1", limit(hours*time.Hour))
		w.overtake(1)
		w.pass(turnAfter)
		want := map[bool]workload.JobID{true: gang, false: single}[wantGang]
		expect.Equal(t, fmt.Sprintf("the turn if the single job has a limit of %d h", hours), w.turns(), []workload.JobID{want})
	}
}

func TestATurnPassesOnWhileATargetForbidsItsJob(t *testing.T) {
	for forbidden, want := range map[int]bool{0: true, 1: true, maxTurnTrials - 1: true, maxTurnTrials: false} {
		w := worldOfG1(t, 8)
		for n := range forbidden {
			w.submit("wide", 2+n, "1")
		}
		narrow := w.submit("narrow", 1, "1")
		w.overtake(8)
		w.set(targetHaving("use: training, measure: devices, max: 1 GPUs"))
		w.pass(turnAfter)
		var turns []workload.JobID
		if want {
			turns = append(turns, narrow)
		}
		expect.Equal(t, fmt.Sprint("turns behind ", forbidden, " forbidden jobs"), w.turns(), turns)
	}
}
