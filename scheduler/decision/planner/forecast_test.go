package planner

import (
	"testing"
	"time"

	"github.com/sluice-project/sluice/scheduler/model/state"
	"github.com/sluice-project/sluice/test/expect"
	"github.com/sluice-project/sluice/workload"
)

// TestForecast: two jobs run to their limits, one waits for both, one for the one that waits,
// and what lies behind a job without a limit has no date.
func TestForecast(t *testing.T) {
	w := newWorld(t)
	w.node("n1", "north/air", "g1", 4)
	limit := func(d time.Duration) func(*workload.Spec) {
		return func(s *workload.Spec) { s.Limits.Time, s.Limits.Protected = d, 100*time.Hour }
	}
	short, long := w.submit("short", 2, "2", limit(time.Hour)), w.submit("long", 2, "2", limit(3*time.Hour))
	w.run()
	w.run()
	wide, next, open, last := w.submit("wide", 4, "2", limit(2*time.Hour)), w.submit("next", 4, "1.5", limit(time.Hour)), w.submit("open", 4, "1.2", limit(0)), w.submit("last", 4, "1.1", limit(time.Hour))
	w.run()
	w.decide()
	got := w.round.Forecast()
	at := func(d time.Duration) workload.Instant { return start.Add(d) }
	grace := workload.DefaultGrace
	if e := got[short]; e != (Expected{End: at(time.Hour + grace)}) {
		t.Errorf("short: %+v", e)
	}
	starts := at(3*time.Hour + grace)
	if e := got[wide]; e != (Expected{Start: starts, End: starts.Add(2 * time.Hour), Before: 2}) {
		t.Errorf("wide: %+v, want its start at %d", e, starts)
	}
	after := starts.Add(2*time.Hour + grace + time.Minute)
	if e := got[next]; e != (Expected{Start: after, End: after.Add(time.Hour), Before: 1}) {
		t.Errorf("next: %+v, want its start at %d", e, after)
	}
	if e := got[open]; e.Start != after.Add(time.Hour+grace+time.Minute) || e.End != 0 {
		t.Errorf("open: %+v", e)
	}
	if e, known := got[last]; known {
		t.Errorf("behind a job without a limit: %+v", e)
	}
	if e := got[long]; e.End != at(3*time.Hour+grace) {
		t.Errorf("long: %+v", e)
	}
}

func TestAForecastServesTheStrongestJobOnTheFirstSuitableGPU(t *testing.T) {
	w := newWorld(t)
	w.nodeBusyFor("n1", "g1", 2, 2, 3)
	w.nodeBusyFor("n2", "g2", 1, 1)
	long := limit(10 * time.Hour)
	third, second := w.submit("third", 1, "1", long), w.submit("second", 1, "2", long)
	first := w.submit("first", 1, "3", long, gangOfModel("g1"))
	bound, capped := w.submitBound(1, "4", "n1"), w.submit("capped", 1, "5", long)
	w.patchJob(capped, func(j *state.Job) { j.Reason = workload.Why(workload.CodeCap) })
	got := w.decidedRound().Forecast()
	for id, want := range map[workload.JobID]workload.Instant{
		first: freeAfterHours(2), second: freeAfterHours(1), third: freeAfterHours(3), bound: 0, capped: 0,
	} {
		expect.Equal(t, w.s.Jobs.At(id).Spec.Name, got[id].Start, want)
	}
}

func TestAForecastCountsTheFreeGPUsOfANode(t *testing.T) {
	w := newWorld(t)
	w.nodeBusyFor("n1", "g1", 2, 0, 0)
	w.nodeBusyFor("n2", "g1", 2, 1)
	gang := w.submit("gang", 2, "1", gangPerNode(2))
	expect.Equal(t, "forecast", w.decidedRound().Forecast(),
		map[workload.JobID]Expected{3: {End: freeAfterHours(1)}, gang: {Start: freeAfterHours(1), Before: 1}})
}
